import type { Mutant } from '../mutant.ts';

const spare = { tests: ['test/client/spare-link.test.ts'] };
const gateway = { tests: ['test/client/remote-gateway.test.ts'] };
const overload = { tests: ['test/server/overload.test.ts'] };

/** Bugs of clients with two links, and of nodes with many clients. */
export const spareLinkMutants: readonly Mutant[] = [
  {
    id: 'spare-without-attach',
    guard: 'a session is attached on the spare link when that takes over',
    in: 'Connection',
    find: '    this.#events.connected(isOtherCluster);\n',
    plant: '    if (former === undefined) this.#events.connected(isOtherCluster);\n',
    killer: spare,
  },
  {
    id: 'spare-without-revocations',
    guard: 'a session gets its revocations on the spare link before a heartbeat counts there',
    in: 'ClientStream',
    find: 'member.listener.holdRevoked(revoked);',
    plant: 'this.#after(3_000, () => member.listener.holdRevoked(revoked));',
    killer: spare,
  },
  {
    id: 'spare-that-has-served',
    guard: 'a link that has served does not become the spare one',
    in: 'Connection',
    find: '    former?.close();\n',
    plant: '    if (former !== undefined) this.#spare.keep(former);\n',
    killer: spare,
  },
  {
    id: 'spare-heartbeat-before-attach',
    guard: 'a heartbeat is sent only on the link on which its session is attached',
    in: 'RemoteGateway',
    find: "if (known.isAttached) this.#connection.send({ kind: 'beat'",
    plant: "this.#connection.send({ kind: 'beat'",
    killer: gateway,
  },
  {
    id: 'spare-node-vouches',
    guard: 'a node acknowledges no heartbeat by itself',
    in: 'ClientStream',
    find: 'this.#deps.heartbeats.beat(message.session, message.counter);',
    plant: 'this.#send(message);',
    killer: spare,
  },
  {
    id: 'spare-taken-unchecked',
    guard: 'a client leaves a link that is open only for a spare one that has just answered',
    in: 'Connection',
    find: 'spare.confirm();',
    plant: 'this.#adoptSpare();',
    killer: spare,
  },
  {
    id: 'spare-that-lags',
    guard: 'a client moves only to a node that has caught up',
    in: 'Link',
    find: "sequence: 0, consistency: 'linearizable' }",
    plant: "sequence: 0, consistency: 'local' }",
    killer: spare,
  },
  {
    id: 'spare-move-fails-calls',
    guard: 'a client does not move while that would fail the request of an administrator',
    in: 'RemoteGateway',
    find: 'mayMove: () => this.#administration.isIdle',
    plant: 'mayMove: () => true',
    killer: spare,
  },
  {
    id: 'spare-all-at-once',
    guard: 'clients spread the connections that can wait',
    in: 'SpareLink',
    find: 'ms + jittered(random, spreadMs, 0)',
    plant: 'ms + jittered(random, Math.min(spreadMs, 1), 0)',
    killer: spare,
  },
  {
    id: 'shed-heartbeat',
    guard: 'an overloaded node sheds no heartbeat',
    in: 'ClientStream',
    find: 'if (this.#sessions.has(message.session)) this.#deps.heartbeats',
    plant: 'if (this.#sessions.has(message.session) && !this.#deps.load.retryAfterMs) this.#deps.heartbeats',
    killer: overload,
  },
  {
    id: 'shed-release',
    guard: 'an overloaded node sheds no release',
    in: 'ClientStream',
    find: 'return this.#requests < 2 * limits.requests;',
    plant: 'return this.#requests < 2 * limits.requests && !this.#deps.load.retryAfterMs;',
    killer: overload,
  },
  {
    id: 'shed-hint-to-earlier-client',
    guard: 'a client of an earlier release gets no message that it does not know',
    in: 'ClientStream',
    find: 'this.#deps.levelMax < manySessionsLevel ? undefined : ms',
    plant: 'ms',
    killer: overload,
  },
  {
    id: 'many-sessions-at-any-level',
    guard: 'the limit of sessions rises only with the feature level',
    in: 'Sessions',
    find: 'if (isFullForLevel || sessions.size',
    plant: 'if (sessions.size',
    killer: { tests: ['test/table/grants.test.ts'] },
  },
];
