import type { Mutant } from '../mutant.ts';

const leadership = { tests: ['test/node/leader/leadership.long.test.ts'] };
const oneWay = { tests: ['test/node/peers/one-way-peers.long.test.ts'] };
const early = { tests: ['test/api/provider/early-calls.long.test.ts'] };

/** Bugs of transfers of leadership, and of calls before a node has seen a leader. */
export const leadershipMutants: readonly Mutant[] = [
  {
    id: 'repeated-transfer',
    guard: 'a request for a transfer concerns only the leader of its term',
    in: 'LeaderTransfers',
    find: 'status.term > term || to ===',
    plant: 'to ===',
    killer: leadership,
  },
  {
    id: 'outdated-transfer-request',
    guard: 'a leader stays if the member that asked for another one has followed it since',
    in: 'isOutdated',
    find: 'term === undefined || term >= status.term',
    plant: 'term === undefined || term >= 0',
    killer: { tests: ['test/node/fitness/fitness.long.test.ts'] },
  },
  {
    id: 'unheard-member-is-ignored',
    guard: 'a member that has never heard of the leader gets another one',
    in: 'isOutdated',
    find: 'Number.isFinite(contactAt)',
    plant: '!Number.isNaN(contactAt)',
    killer: { tests: ['test/node/fitness/fitness.long.test.ts'] },
  },
  {
    id: 'leadership-circles',
    guard: 'a voter that avoids leadership declines it',
    in: 'Fitness',
    find: 'avoidsLeadership === true && !mayAvoid',
    plant: 'avoidsLeadership === true && !mayAvoid && false',
    killer: leadership,
  },
  {
    id: 'successor-without-majority',
    guard: 'a voter that reaches no majority declines leadership',
    in: 'Fitness',
    find: '.length > voters.length',
    plant: '.length > 0',
    killer: leadership,
  },
  {
    id: 'slow-successor',
    guard: 'leadership is handed only to a voter that keeps up with the log',
    in: 'votersAt',
    find: 'match >= index',
    plant: 'match >= 0 * index',
    killer: leadership,
  },
  {
    id: 'transfers-without-pause',
    guard: 'the pauses between transfers grow',
    in: 'SuccessorSearch',
    find: 'pause.backoff.next()',
    plant: 'pause.backoff.ms',
    killer: leadership,
  },
  {
    id: 'leader-that-cannot-be-dialled',
    guard: 'a leader that its followers cannot dial is replaced',
    in: 'PeerHandshakes',
    find: 'if (!this.#oneWayPeers.ignores(from, packet)) ',
    plant: '',
    killer: { ...oneWay, seeds: 200 },
  },
  {
    id: 'last-leader-ignored',
    guard: 'a node ignores a leader that it cannot dial only if the others can elect one',
    in: 'OneWayPeers',
    find: ' || !this.#canDoWithout(from)',
    plant: '',
    killer: oneWay,
  },
  {
    id: 'session-before-start',
    guard: 'the session of a process is opened only after its start was recorded',
    in: 'PendingRequests',
    find: '&& !this.#hasStarted) return',
    plant: '&& !this.#hasStarted && false) return',
    killer: { tests: ['test/node/own-start.test.ts'] },
  },
  {
    id: 'calls-before-catching-up',
    guard: 'a node unseals its cluster and reports events only when it has caught up',
    in: 'HoldfastNode',
    find: '() => inbox.catchingUp',
    plant: '() => undefined',
    killer: early,
  },
  {
    id: 'unseal-before-seal',
    guard: 'a new cluster counts as sealed before its seal is applied',
    in: 'Bootstrap',
    find: 'return this.#deps.isFounder && this.#seal',
    plant: 'return !this.#deps.isFounder && this.#seal',
    killer: { tests: ['test/backup/nodes.test.ts'] },
  },
];
