import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AccessControl, type Permission } from '../../src/access/index.ts';
import { commandTuple, levelHold, parseCommand, type SessionRequest } from '../../src/commands/index.ts';
import type { Query } from '../../src/gateway/index.ts';
import type { ClientMessage } from '../../src/protocol/index.ts';
import { ClientPermissions } from '../../src/server/client-permissions.ts';

const name = 'app/x';
const hold = { name, token: 1 } as const;
const session = { session: 1, sequence: 2, mark: 1 } as const;
const by = { actor: 'ann', reason: 'stuck' } as const;

/** A message and the permissions that it needs. */
type Row<Message> = readonly [Message, ...(readonly Permission[])];
type RowsOf<Message extends { readonly kind: string }> = {
  readonly [Kind in Message['kind']]: Row<Message & { readonly kind: Kind }>;
};

// The type checker refuses these tables when a kind of message is missing.
const requests: RowsOf<SessionRequest> = {
  acquire: [{ kind: 'acquire', ...session, name, mode: 'X', waits: true }, 'acquire'],
  'acquire-all': [
    {
      kind: 'acquire-all',
      ...session,
      waits: true,
      owner: undefined,
      reenters: false,
      parts: [{ name, mode: 'W', permits: 1, limit: 0 }],
    },
    'acquire',
  ],
  upgrade: [{ kind: 'upgrade', ...session, ...hold, waits: true }, 'acquire'],
  downgrade: [{ kind: 'downgrade', ...session, ...hold, to: 'R' }],
  release: [{ kind: 'release', ...session, ...hold }],
  abandon: [{ kind: 'abandon', ...session, ...hold }],
  cancel: [{ kind: 'cancel', ...session, target: 1 }],
  confirm: [{ kind: 'confirm', ...session, upTo: 0, waiting: [], received: [] }],
  begun: [{ kind: 'begun', ...session, ...hold }],
  proclaim: [{ kind: 'proclaim', ...session, ...hold, metadata: 'm' }],
  publish: [{ kind: 'publish', ...session, ...hold, value: '1', keepMs: 0 }, 'acquire'],
  extend: [{ kind: 'extend', ...session, ...hold, ms: 1_000 }, 'acquire'],
  'take-lease': [{ kind: 'take-lease', ...session, name, id: 'i', ttlMs: 100 }, 'acquire'],
  'extend-lease': [{ kind: 'extend-lease', ...session, name, id: 'i', ttlMs: 100 }, 'acquire'],
  'release-lease': [{ kind: 'release-lease', ...session, ...hold, id: 'i', extensions: 0 }, 'acquire'],
  'take-over': [{ kind: 'take-over', ...session, name, secret: '0'.repeat(32), token: undefined }, 'acquire'],
  limit: [{ kind: 'limit', ...session, name, limit: 3 }, 'operate'],
  'force-release': [{ kind: 'force-release', ...session, name, token: undefined, ...by }, 'operate'],
  'request-revoke': [{ kind: 'request-revoke', ...session, name, token: undefined, ...by }, 'operate'],
  'end-session': [{ kind: 'end-session', ...session, target: 9, ...by }, 'operate'],
  steal: [{ kind: 'steal', ...session, name, mode: 'X', ...by }, 'acquire', 'operate'],
  guarded: [
    {
      kind: 'guarded',
      ...session,
      guard: hold,
      request: { kind: 'write', ...session, register: name, value: 'v', expected: undefined },
    },
    'acquire',
  ],
};

const consistency = 'local';
const queries: RowsOf<Query> = {
  inspect: [{ kind: 'inspect', name, consistency }, 'inspect'],
  verify: [{ kind: 'verify', ...hold, consistency }, 'inspect'],
  register: [{ kind: 'register', name, consistency }, 'inspect'],
  result: [{ kind: 'result', name, consistency }, 'inspect'],
  sessions: [{ kind: 'sessions', consistency }, 'inspect'],
  'session-page': [{ kind: 'session-page', after: 0, consistency }, 'inspect'],
  list: [{ kind: 'list', prefix: '', limit: 10, after: undefined, consistency }, 'inspect'],
  events: [{ kind: 'events', prefix: '', after: undefined }, 'inspect'],
  losses: [{ kind: 'losses', prefix: name, isExact: true, withinMs: undefined, limit: 1, consistency }, 'inspect'],
  backup: [{ kind: 'backup', backup: '0'.repeat(32), from: 0, consistency }, 'admin'],
  status: [{ kind: 'status' }],
  position: [{ kind: 'position', session: 1, sequence: 2, consistency }],
};

const messages: RowsOf<Exclude<ClientMessage, { readonly kind: 'submit' | 'query' }>> = {
  open: [{ kind: 'open', id: 1, nonce: '0'.repeat(32), ttlMs: 10_000, label: 'x' }],
  attach: [{ kind: 'attach', session: 1, nonce: '0'.repeat(32) }],
  forget: [{ kind: 'forget', session: 1, sequence: 2 }],
  beat: [{ kind: 'beat', session: 1, counter: 1 }],
  end: [{ kind: 'end', session: 1 }],
  abandon: [{ kind: 'abandon', session: 1 }],
  replace: [{ kind: 'replace', id: 1, nodeId: 'a' }, 'admin'],
  admin: [{ kind: 'admin', id: 1, request: { kind: 'level' } }, 'admin'],
  ping: [{ kind: 'ping', id: 1 }],
  'watch-hold': [{ kind: 'watch-hold', session: 1, hold }],
  'unwatch-hold': [{ kind: 'unwatch-hold', session: 1, hold }],
};

const rows: readonly (readonly [string, ClientMessage, readonly Permission[]])[] = [
  ...Object.values(messages).map(([message, ...needs]) => [message.kind, message, needs] as const),
  ...Object.values(requests).map(
    ([request, ...needs]) => [`submit ${request.kind}`, { kind: 'submit', request }, needs] as const,
  ),
  ...Object.values(queries).map(
    ([query, ...needs]) => [`query ${query.kind}`, { kind: 'query', id: 1, query }, needs] as const,
  ),
];

const permissions = ['acquire', 'inspect', 'operate', 'admin'] as const;

const clientWith = (rights: Readonly<Record<string, unknown>>): ClientPermissions =>
  new ClientPermissions({
    access: new AccessControl({ rules: [{ who: 'me', ...rights }] }),
    credentials: { certificate: 'me' },
    denied: () => undefined,
  });

describe('Each message of a client', () => {
  it.each(rows)('%s is denied if and only if a required permission is missing', (_name, message, needs) => {
    for (const missing of permissions) {
      const rights = permissions.filter((each) => each !== missing).map((each) => [each, each === 'admin' || ['*']]);
      const refusal = clientWith(Object.fromEntries(rights)).refusalOf(message);
      if (needs.includes(missing)) expect(refusal).toMatch(/^"me" may not /);
      else expect(refusal).toBeUndefined();
    }
  });

  // Lists and events are filtered, so one visible name is enough.
  const filtered = ['query list', 'query events'];
  const named = rows.filter(
    ([name, , needs]) => needs.length > 0 && !needs.includes('admin') && !filtered.includes(name),
  );
  it.each(named)('%s is denied for a name just outside of the prefix', (_name, message) => {
    const rightsFor = (...patterns: readonly string[]) => ({ acquire: patterns, inspect: patterns, operate: patterns });
    const isForAll =
      message.kind === 'query'
        ? message.query.kind.startsWith('session')
        : JSON.stringify(message).includes('end-session');
    expect(clientWith(rightsFor('ap/*', 'app', 'app/x/*', 'App/*')).refusalOf(message)).toBeDefined();
    if (isForAll) expect(clientWith(rightsFor('app/*')).refusalOf(message)).toContain('everything');
    else expect(clientWith(rightsFor('app/*')).refusalOf(message)).toBeUndefined();
  });

  it.each<[string, ClientMessage]>([
    ['open a session', messages.open[0]],
    ['ask for the level that a call needs', { kind: 'admin', id: 1, request: { kind: 'need-level', level: 5 } }],
  ])('can %s only if a rule allows something that needs a session', (_name, open) => {
    for (const permission of ['acquire', 'operate']) {
      expect(clientWith({ [permission]: ['x'] }).refusalOf(open)).toBeUndefined();
    }
    expect(clientWith({ admin: true }).refusalOf(open)).toBeUndefined();
    expect(clientWith({ inspect: ['*'] }).refusalOf(open)).toMatch(/^"me" may not open a session/);
  });

  it.each(['limit', 'acquire', 'steal'] as const)('%s needs admin, and no more, for the hold of the level', (kind) => {
    const message = { kind: 'submit', request: { ...requests[kind][0], name: levelHold.name } } as const;
    expect(clientWith({ acquire: ['*'], operate: ['*'] }).refusalOf(message)).toContain('"admin": true');
    expect(clientWith({ admin: true }).refusalOf(message)).toBeUndefined();
  });

  it('can read the hold of the level with admin or inspect', () => {
    const message = { kind: 'query', id: 1, query: { kind: 'inspect', name: levelHold.name, consistency } } as const;
    const refusals = [{ admin: true }, { inspect: ['*'] }, { operate: ['*'] }].map((rights) =>
      clientWith(rights).refusalOf(message),
    );
    expect(refusals).toEqual([undefined, undefined, expect.stringContaining('may not inspect')]);
  });

  it('names its sender in the actor of an operation', () => {
    const [request] = requests['force-release'];
    expect(clientWith({ admin: true }).attributed(request)).toMatchObject({ actor: 'me: ann' });
    expect(clientWith({ admin: true }).attributed(requests.release[0])).toBe(requests.release[0]);
    const guarded = { kind: 'guarded', ...session, guard: hold, request } as const;
    expect(clientWith({ admin: true }).attributed(guarded)).toMatchObject({ request: { actor: 'me: ann' } });
  });

  it('cannot impersonate a named client if its sender is unauthenticated', () => {
    const access = new AccessControl({ rules: [{ who: '*', operate: ['*'] }] });
    const nobody = new ClientPermissions({ access, credentials: {}, denied: () => undefined });
    expect(nobody.attributed({ ...requests['force-release'][0], actor: 'ops: ann' })).toMatchObject({
      actor: 'anonymous: ops: ann',
    });
  });

  it('stays a valid log command, whatever characters are in the name of its sender', async () => {
    const operations = (['force-release', 'request-revoke', 'end-session', 'steal'] as const).map(
      (kind) => requests[kind][0],
    );
    const names = fc.string({ unit: fc.oneof(fc.constantFrom('\u0007', '\u009b', '\ud800', '\u202e'), fc.string()) });
    await fc.assert(
      fc.property(names, fc.constantFrom(...operations), fc.boolean(), (name, operation, isGuarded) => {
        const access = new AccessControl({ rules: [{ who: '*', operate: ['*'] }] });
        const client = new ClientPermissions({ access, credentials: { certificate: name }, denied: () => undefined });
        const request = isGuarded
          ? ({ kind: 'guarded', ...session, guard: hold, request: operation } as const)
          : operation;
        const attributed = client.attributed(request);
        expect(parseCommand(commandTuple(attributed))).toEqual(attributed);
      }),
    );
  });
});
