import type { Mutant } from '../mutant.ts';

const move = { tests: ['test/client/move.long.test.ts'] };
const sick = { tests: ['test/client/sick-node.long.test.ts'] };
const spare = { tests: ['test/client/spare-link.long.test.ts'] };
const gateway = { tests: ['test/client/remote-gateway.long.test.ts'] };
const crowd = { tests: ['test/server/crowded-node.long.test.ts'] };
const rolling = { tests: ['test/server/scenarios/rolling-update.long.test.ts'] };
const overload = { tests: ['test/server/overload.test.ts'] };

/** Bugs of clients with two links, and of nodes with many clients. */
export const spareLinkMutants: readonly Mutant[] = [
  {
    id: 'spare-without-attach',
    guard: 'what is still open is sent again on the spare link when that takes over',
    in: 'Connection',
    find: '    this.#events.connected(isOtherCluster, move?.sessions);\n',
    plant: '    if (former === undefined) this.#events.connected(isOtherCluster, move?.sessions);\n',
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
    find: 'this.#beat(message.session, message.counter);',
    plant: 'this.#send(message);',
    killer: spare,
  },
  {
    id: 'spare-taken-unchecked',
    guard: 'a client leaves a link that is open only for a spare one that has just answered',
    in: 'Connection',
    find: 'spare.confirm();',
    plant: 'this.#onConfirmation(spare, { isCurrent: true, tookMs: 0, leader: undefined });',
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
    id: 'crowd-answer-before-view',
    guard: 'a client gets no message that is newer than its view',
    in: 'ClientStream',
    find: 'if (this.#isClosed) return;\n    this.sendView();',
    plant: 'if (this.#isClosed) return;',
    killer: crowd,
  },
  {
    id: 'crowd-served-after-stop',
    guard: 'a node that has to stop, such as beside a rival cluster, serves no client any more',
    in: 'LockService',
    find: 'isRetired ? leftMs : 0',
    plant: 'leftMs',
    killer: crowd,
  },
  {
    id: 'old-heartbeat-repeated',
    guard: 'an old heartbeat does not renew the session of a client that may be dead',
    in: 'PendingRequests',
    find: ' && beatAt >= since',
    plant: ' && beatAt >= Math.min(0, since)',
    killer: crowd,
  },
  {
    id: 'shed-heartbeat',
    guard: 'an overloaded node sheds no heartbeat',
    in: 'ClientStream',
    find: 'this.#deps.heartbeats.beat(',
    plant: 'if (!this.#deps.load.retryAfterMs) this.#deps.heartbeats.beat(',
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
    id: 'many-sessions-at-any-level',
    guard: 'the limit of sessions rises only with the feature level',
    in: 'Sessions',
    find: 'sessionLimitOf(this.#state)',
    plant: 'this.#state.limits.sessionsMax',
    killer: { tests: ['test/table/grants.test.ts'] },
  },
  {
    id: 'move-despite-refusal',
    guard: 'a client stays if the target of its move refuses a session',
    in: 'onAttachment',
    find: "outcome !== 'attached'",
    plant: 'false',
    killer: move,
  },
  {
    id: 'move-drops-revocations',
    guard: 'the revocations that arrive during a move reach the holder before a heartbeat counts',
    in: 'Move',
    find: 'this.#messages.push(message);',
    plant: "if (message.kind !== 'taken') this.#messages.push(message);",
    killer: move,
  },
  {
    id: 'move-never-forced',
    guard: 'a session that has ended does not keep its client at a stalled node',
    in: 'onAttachment',
    find: "return move(reason, 'the sessions are in danger');",
    plant: '',
    killer: move,
  },
  {
    id: 'sick-heartbeats-ignored',
    guard: 'a client leaves a node that passes on no heartbeats',
    in: 'ResultWatch',
    find: 'this.#beats.misses > 1',
    plant: 'false',
    killer: sick,
  },
  {
    id: 'stop-cuts-every-client',
    guard: 'a stopping node serves a client that it has sent away until that has another node',
    in: 'LockService',
    find: 'spreadMs !== undefined && !this.#dismissals.isIdle',
    plant: 'spreadMs !== undefined && false',
    killer: rolling,
  },
];
