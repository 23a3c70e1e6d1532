import type { Mutant } from '../mutant.ts';

const oneWay = { tests: ['test/node/peers/one-way-peers.long.test.ts'] };
const early = { tests: ['test/api/provider/early-calls.long.test.ts'] };

/** Bugs of transfers of leadership, and of calls before a node has seen a leader. */
export const leadershipMutants: readonly Mutant[] = [
  {
    id: 'leader-that-cannot-be-dialled',
    guard: 'a leader that its followers cannot dial is replaced',
    in: 'PeerHandshakes',
    find: 'if (!this.#oneWayPeers.ignores(from, packet)) ',
    plant: '',
    killer: { ...oneWay, seeds: 200 },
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
