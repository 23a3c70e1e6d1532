import type { Permission } from '../access/index.ts';
import { levelHold, type SessionRequest } from '../commands/index.ts';
import type { Query } from '../gateway/index.ts';
import type { ClientMessage } from '../protocol/index.ts';

/** A permission that a message needs. `name`: the lock; undefined if it needs the permission for all of them. */
export interface Need {
  readonly permission: Permission;
  readonly name: string | undefined;
}

const free: readonly Need[] = [];

/**
 * The permissions that a client needs for a message. Releases and cancels need none: rights that are taken away must
 * never keep a lock from being released. That of a lease does, because any client can name it.
 */
export function needsOf(message: ClientMessage): readonly Need[] {
  switch (message.kind) {
    case 'submit':
      return needsOfRequest(message.request).map(withLevelHold);
    case 'query':
      return needsOfQuery(message.query);
    case 'replace':
    case 'admin':
      return isOfEveryUser(message) ? free : [{ permission: 'admin', name: undefined }];
    case 'open':
    case 'attach':
    case 'forget':
    case 'beat':
    case 'end':
    case 'abandon':
    case 'ping':
    case 'watch-hold':
    case 'unwatch-hold':
      return free;
    default:
      return message satisfies never;
  }
}

/** Whether the message needs no particular permission, but one that allows a session. */
export const isOfEveryUser = (message: ClientMessage): boolean =>
  message.kind === 'open' || (message.kind === 'admin' && message.request.kind === 'need-level');

/** The semaphore `levelHold` keeps the feature level from rising, so only an administrator may lock or change it. */
const withLevelHold = (need: Need): Need =>
  need.name === levelHold.name ? { permission: 'admin', name: undefined } : need;

function needsOfRequest(request: SessionRequest): readonly Need[] {
  switch (request.kind) {
    case 'acquire':
    case 'upgrade':
    case 'take-over':
    case 'publish':
    case 'extend':
    case 'take-lease':
    case 'extend-lease':
    case 'release-lease':
      return [{ permission: 'acquire', name: request.name }];
    case 'acquire-all':
      return request.parts.map(({ name }) => ({ permission: 'acquire', name }));
    case 'steal':
      return [
        { permission: 'acquire', name: request.name },
        { permission: 'operate', name: request.name },
      ];
    case 'force-release':
    case 'request-revoke':
    case 'limit':
      return [{ permission: 'operate', name: request.name }];
    case 'end-session':
      return [{ permission: 'operate', name: undefined }];
    case 'guarded': {
      const { session, sequence, mark, guard } = request;
      const guarding: Need = { permission: 'acquire', name: guard.name };
      const inner = request.request;
      if (inner.kind === 'write') return [guarding, { permission: 'acquire', name: inner.register }];
      return [guarding, ...needsOfRequest({ ...inner, session, sequence, mark })];
    }
    // These concern only what the session holds or waits for.
    case 'release':
    case 'abandon':
    case 'cancel':
    case 'confirm':
    case 'downgrade':
    case 'begun':
    case 'proclaim':
      return free;
    default:
      return request satisfies never;
  }
}

function needsOfQuery(query: Query): readonly Need[] {
  switch (query.kind) {
    case 'inspect':
    case 'verify':
    case 'register':
    case 'result':
      return [{ permission: 'inspect', name: query.name }];
    case 'losses':
      return query.isExact ? [{ permission: 'inspect', name: query.prefix }] : free;
    case 'sessions':
    case 'session-page':
      return [{ permission: 'inspect', name: undefined }];
    // It contains the secrets of sticky holds.
    case 'backup':
      return [{ permission: 'admin', name: undefined }];
    // The answers are filtered; see `VisibleQueries`.
    case 'list':
    case 'events':
    // A place in a queue, without its lock, whether a session exists, and what every client learns when it connects.
    case 'position':
    case 'status':
      return free;
    default:
      return query satisfies never;
  }
}
