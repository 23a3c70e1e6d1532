import { tokenFloor } from '../../../src/commands/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

/** More than all steps of a clock in a run, in milliseconds. */
const clockErrorMs = 30 * 24 * 3_600_000;

/** O14: with timed tokens, all tokens follow from the time. */
export class FirstTokenChecker {
  readonly #checker: InvariantChecker;
  readonly #cluster: SimulatedCluster;
  #hasGranted = false;

  constructor(checker: InvariantChecker, cluster: SimulatedCluster) {
    this.#checker = checker;
    this.#cluster = cluster;
  }

  /** Called before a process of the node starts. */
  starts(nodeId: string): void {
    const { hasTimedTokens, disks } = this.#cluster;
    const isMember = disks.get(nodeId)?.image.log !== undefined;
    if (hasTimedTokens && isMember && !this.#hasGranted) this.#checker.count('restarts before the first token');
  }

  granted(token: number): void {
    const { hasTimedTokens, time } = this.#cluster;
    this.#hasGranted = true;
    if (!hasTimedTokens) return;
    const isTimed = token > tokenFloor(time.wallAtStart - clockErrorMs);
    this.#checker.assert(isTimed, 'O14', () => `token ${token} does not follow from the time`);
  }
}
