import {
  comparedPart,
  type HoldName,
  nodeIdCharsMax,
  type OperatorAction,
  parseCommand,
  type SessionEnd,
  type SessionRequest,
} from '../commands/index.ts';
import {
  adminRequestOf,
  changeFailureKinds,
  decodeFailure,
  failureCodes,
  type GeneralAdminRequest,
  type NodeStatus,
  type Query,
} from '../gateway/index.ts';
import { MessageReader, reading, refuse } from '../transport/codec/message-reader.ts';
import type { Value } from '../transport/index.ts';
import { readAnswer } from './answer-tuple.ts';
import { blockedId, type ClientMessage, type ClusterView, clientTuple, type ServerMessage } from './client-protocol.ts';
import { lossesOrList } from './losses-tuple.ts';

/** An invalid message. `bad` describes the mistake in one line for the log. */
export interface BadMessage {
  readonly kind: 'bad';
  readonly bad: string;
}

const nonceCharsMax = 64;
const backupIdCharsMax = 64;
const nameCharsMax = 600;
const addressCharsMax = 300;
const membersMax = 64;
const consistencies = ['linearizable', 'local'] as const;

/** Never throws for any input. */
export const parseClientMessage = (value: Value): ClientMessage | BadMessage => guarded(() => readClient(value));

/** Never throws for any input. */
export const parseServerMessage = (value: Value): ServerMessage | BadMessage => guarded(() => readServer(value));

/** Why a node would end the stream at this message; undefined if it is well-formed. */
export function whyMalformed(message: ClientMessage): string | undefined {
  const parsed = parseClientMessage(clientTuple(message));
  return parsed.kind === 'bad' ? parsed.bad : undefined;
}

const guarded = <T>(read: () => T): T | BadMessage => {
  const decoded = reading(read);
  return decoded.ok ? decoded.value : { kind: 'bad', bad: decoded.bad };
};

const clientKinds = [
  'open',
  'attach',
  'submit',
  'forget',
  'beat',
  'end',
  'abandon',
  'query',
  'replace',
  'admin',
  'ping',
  'watch-hold',
  'unwatch-hold',
] as const;

const readClient = (value: Value): ClientMessage => {
  const fields = new MessageReader(value, 'message');
  const kind = fields.oneOf('kind', clientKinds);
  const message = readClientBody(kind, fields);
  fields.end();
  return message;
};

const readClientBody = (kind: (typeof clientKinds)[number], fields: MessageReader): ClientMessage => {
  switch (kind) {
    case 'open': {
      const id = fields.count('id');
      const nonce = fields.text('nonce', nonceCharsMax);
      const ttlMs = fields.count('ttlMs');
      return { kind, id, nonce, ttlMs, label: fields.text('label', nameCharsMax) };
    }
    case 'attach': {
      const session = fields.count('session');
      return { kind, session, nonce: fields.text('nonce', nonceCharsMax) };
    }
    case 'submit': {
      const request = readRequest(fields.any());
      return fields.hasMore ? { kind, request, carriedBy: fields.count('carriedBy') } : { kind, request };
    }
    case 'forget': {
      const session = fields.count('session');
      return { kind, session, sequence: fields.count('sequence') };
    }
    case 'beat': {
      const session = fields.count('session');
      return { kind, session, counter: fields.count('counter') };
    }
    case 'end':
    case 'abandon':
      return { kind, session: fields.count('session') };
    case 'query':
      return readQueryMessage(fields);
    case 'replace': {
      const id = fields.count('id');
      return { kind, id, nodeId: fields.text('nodeId', nodeIdCharsMax) };
    }
    case 'admin': {
      const id = fields.count('id');
      return { kind, id, request: readAdmin(fields) };
    }
    case 'ping':
      return { kind, id: fields.count('id') };
    case 'watch-hold':
    case 'unwatch-hold': {
      const session = fields.count('session');
      return { kind, session, hold: readHold(fields) };
    }
    default:
      return kind satisfies never;
  }
};

const readAdmin = (fields: MessageReader): GeneralAdminRequest => {
  const cells = fields.any();
  const request = Array.isArray(cells) ? adminRequestOf(cells) : undefined;
  if (request === undefined) return refuse('the administrative request is unknown');
  return request;
};

/** Validates a request with the parser of the lock table. Clients may only send commands of sessions. */
const readRequest = (value: Value): SessionRequest => {
  const command = parseCommand(value);
  switch (command.kind) {
    case 'started':
    case 'open':
    case 'close':
    case 'abandon-session':
    case 'expire':
    case 'disconnected':
    case 'absent':
    case 'returned':
    case 'hosted':
    case 'overdue':
    case 'delay-over':
    case 'result-over':
    case 'time-passed':
    case 'raise-level':
    case 'raise-tokens':
    case 'member-settings':
    case 'begin-change':
    case 'complete-change':
    case 'seal':
    case 'unseal':
    case 'restore':
    case 'founders':
      return refuse(`a client does not send the command ${command.kind}`);
    case 'malformed':
      return refuse(command.reason);
    default:
      return command;
  }
};

const readQueryMessage = (fields: MessageReader): ClientMessage => {
  const message = { kind: 'query', id: fields.count('id'), query: readQuery(fields.any()) } as const;
  return fields.hasMore ? { ...message, answerBytesMax: fields.count('answerBytesMax') } : message;
};

const readQuery = (value: Value): Query => {
  const fields = new MessageReader(value, 'query');
  const kind = fields.oneOf('kind', [
    'inspect',
    'list',
    'sessions',
    'session-page',
    'verify',
    'register',
    'result',
    'events',
    'status',
    'position',
    'backup',
  ]);
  const query = readQueryBody(kind, fields);
  fields.end();
  return query;
};

const readQueryBody = (kind: Exclude<Query['kind'], 'losses'>, fields: MessageReader): Query => {
  switch (kind) {
    case 'inspect':
    case 'register':
    case 'result': {
      const name = fields.text('name', nameCharsMax);
      const consistency = fields.oneOf('consistency', consistencies);
      if (kind === 'result' && fields.hasMore) return { kind, name, consistency, isUrgent: fields.flag('isUrgent') };
      return { kind, name, consistency };
    }
    case 'list': {
      // Clients up to release 0.2.0 send texts of any length, and would repeat the query until they have lost their locks.
      const prefix = comparedPart(fields.text('prefix'));
      const limit = fields.count('limit');
      const given = fields.optionalText('after', Number.POSITIVE_INFINITY);
      const after = given && comparedPart(given);
      return lossesOrList({ kind, prefix, limit, after, consistency: fields.oneOf('consistency', consistencies) });
    }
    case 'sessions':
      return { kind, consistency: fields.oneOf('consistency', consistencies) };
    case 'session-page': {
      const after = fields.count('after');
      return { kind, after, consistency: fields.oneOf('consistency', consistencies) };
    }
    case 'verify': {
      const name = fields.text('name', nameCharsMax);
      const token = fields.count('token');
      return { kind, name, token, consistency: fields.oneOf('consistency', consistencies) };
    }
    case 'events': {
      const prefix = fields.text('prefix', nameCharsMax);
      const index = fields.optionalCount('index');
      const place = fields.count('place');
      const after = index === undefined ? undefined : { index, place };
      return fields.hasMore ? { kind, prefix, after, waitMs: fields.count('waitMs') } : { kind, prefix, after };
    }
    case 'status':
      return { kind };
    case 'backup': {
      const backup = fields.text('backup', backupIdCharsMax);
      const from = fields.count('from');
      return { kind, backup, from, consistency: fields.oneOf('consistency', consistencies) };
    }
    case 'position': {
      const session = fields.count('session');
      const sequence = fields.count('sequence');
      return { kind, session, sequence, consistency: fields.oneOf('consistency', consistencies) };
    }
    default:
      return kind satisfies never;
  }
};

const serverKinds = [
  'opened',
  'failed',
  'attached',
  'answer',
  'later',
  'beat',
  'taken',
  'revoke',
  'contended',
  'ended',
  'result',
  'replaced',
  'pong',
  'cluster',
] as const;

const readServer = (value: Value): ServerMessage => {
  const fields = new MessageReader(value, 'message');
  const kind = fields.oneOf('kind', serverKinds);
  const message = readServerBody(kind, fields);
  fields.end();
  return message;
};

const readServerBody = (kind: (typeof serverKinds)[number], fields: MessageReader): ServerMessage => {
  switch (kind) {
    case 'opened': {
      const id = fields.count('id');
      return { kind, id, session: fields.count('session') };
    }
    case 'failed': {
      const id = fields.count('id');
      const failure = decodeFailure(fields.oneOf('code', failureCodes), fields.text('text'));
      if (fields.hasMore)
        return { kind, id, failure: { ...failure, kind: fields.oneOf('detail', changeFailureKinds) } };
      return id === blockedId ? { kind: 'blocked', failure } : { kind, id, failure };
    }
    case 'attached':
      return { kind, session: fields.count('session') };
    case 'answer': {
      const session = fields.count('session');
      const sequence = fields.count('sequence');
      return { kind, session, sequence, answer: readAnswer(fields.any()) };
    }
    case 'later':
      return readLater(fields);
    case 'beat': {
      const session = fields.count('session');
      return { kind, session, counter: fields.count('counter') };
    }
    case 'taken':
    case 'revoke': {
      const session = fields.count('session');
      const name = fields.text('name', nameCharsMax);
      const token = fields.count('token');
      const by = readOperatorAction(fields);
      const isHandedOver = kind === 'taken' && fields.hasMore && fields.flag('isHandedOver');
      return { kind, session, taken: isHandedOver ? { name, token, by, isHandedOver } : { name, token, by } };
    }
    case 'contended': {
      const session = fields.count('session');
      return { kind, session, hold: readHold(fields) };
    }
    case 'ended': {
      const session = fields.count('session');
      const end = fields.oneOf('end', ends);
      return fields.hasMore ? { kind, session, end, by: readOperatorAction(fields) } : { kind, session, end };
    }
    case 'result': {
      const id = fields.count('id');
      const json = fields.text('json');
      return { kind, id, json, appliedIndex: fields.count('appliedIndex') };
    }
    case 'replaced':
    case 'pong':
      return { kind, id: fields.count('id') };
    case 'cluster':
      return { kind, view: readView(fields) };
    default:
      return kind satisfies never;
  }
};

function readLater(fields: MessageReader): ServerMessage {
  const later = { kind: 'later', session: fields.count('session'), sequence: fields.count('sequence') } as const;
  return fields.hasMore ? { ...later, retryAfterMs: fields.count('retryAfterMs') } : later;
}

const readHold = (fields: MessageReader): HoldName => {
  const name = fields.text('name', nameCharsMax);
  return { name, token: fields.count('token') };
};

const readOperatorAction = (fields: MessageReader): OperatorAction => {
  const session = fields.count('session');
  const actor = fields.text('actor', nameCharsMax);
  return { session, actor, reason: fields.text('reason', nameCharsMax) };
};

const readView = (fields: MessageReader): ClusterView => {
  const nodeId = fields.text('nodeId', nodeIdCharsMax);
  const role = fields.oneOf('role', roles);
  const isReady = fields.flag('isReady');
  const isDiskLow = fields.flag('isDiskLow');
  const leader = fields.optionalText('leader', nodeIdCharsMax);
  const members = fields.list('members', membersMax).map((value) => {
    const member = new MessageReader(value, 'member');
    const id = member.text('id', nodeIdCharsMax);
    const address = member.text('address', addressCharsMax);
    member.end();
    return { id, address };
  });
  const view: ClusterView = { nodeId, role, isReady, isDiskLow, leader, members };
  if (!fields.hasMore) return view;
  const level = fields.count('level');
  if (!fields.hasMore) return { ...view, level };
  const withSeal = { ...view, level, isSealed: fields.flag('isSealed') };
  if (!fields.hasMore) return withSeal;
  const withSpread = { ...withSeal, spreadMs: fields.count('spreadMs') };
  return fields.hasMore ? { ...withSpread, lastChangeIndex: fields.count('lastChangeIndex') } : withSpread;
};

const ends: readonly SessionEnd[] = ['closed', 'expired', 'superseded', 'unknown'];

const roles: readonly NodeStatus['role'][] = [
  'leader',
  'follower',
  'candidate',
  'learner',
  'blank',
  'quarantined',
  'failed',
  'stopped',
];
