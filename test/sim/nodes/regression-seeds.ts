import type { NodeOverrides } from './node-conditions.ts';

/** A seed that has failed once. `npm run test:all` runs it again. */
export interface NodeRegression extends NodeOverrides {
  readonly seed: number;
  /** The bug that it found. */
  readonly found: string;
  /**
   * Otherwise it was found without threads and the faults in `memberFaults`, and runs without them. None has sicknesses,
   * single flight or small bounds.
   */
  readonly hasAllFaults?: true;
}

export const nodeRegressions: readonly NodeRegression[] = [
  {
    seed: 20235,
    exclusiveOnly: true,
    found: 'a restored copy that voted a second time in the first term: no leader had recorded its run',
  },
  {
    seed: 80474,
    exclusiveOnly: true,
    without: ['versions'],
    found: 'a session taken over by a stream that was read late: its client was never answered again',
  },
  {
    seed: 81754,
    exclusiveOnly: true,
    without: ['versions'],
    found: 'a session open that was dropped when a stream that was read late ended',
  },
  {
    seed: 101144,
    exclusiveOnly: true,
    found: 'an acknowledgement of entries that a later term overwrote in the same write',
  },
  {
    seed: 65,
    exclusiveOnly: true,
    found: 'a grant that could not reach its client, at a node filled with its waiters',
  },
  {
    seed: 711,
    registers: 0,
    ignoresContention: true,
    withoutTransfers: true,
    withoutHandOff: true,
    found: 'a checker that expected a holder to know at once after a suspension whether its lock was lost',
  },
  {
    seed: 10179,
    registers: 0,
    ignoresContention: true,
    withoutTransfers: true,
    withoutHandOff: true,
    found: 'a checker that treated a hold as lost before its holder knew of its upgrade',
  },
  {
    seed: 388,
    withoutHandOff: true,
    found: 'a node with an empty disk that found no peer, because its cluster had moved',
  },
  {
    seed: 152,
    withoutHandOff: true,
    found: 'a feature level increase that was checked one turn before it entered the log',
  },
  {
    seed: 711943046,
    hasAllFaults: true,
    found: 'a token that was granted twice, by two clusters that were founded within one second',
  },
  {
    seed: 722000014,
    hasAllFaults: true,
    found: 'a checker that made a follower wait for a revocation that its holder had confirmed',
  },
  {
    seed: 834000932,
    hasAllFaults: true,
    found: 'a checker that took two blank nodes for a majority, although the only founded one was down',
  },
];
