import type { ClusterEvent, EventPosition } from '../../gateway/index.ts';
import type { Member } from './members.ts';

/**
 * Keeps a newcomer from a share until each worker that it has found is known to be alive, or gone. A session does not show
 * that, because it outlives its process by one TTL. If a process crashes and starts again:
 *
 *   1. The new run finds the dead one, and asks for signs of life by setting its metadata.
 *   2. Every live worker answers by setting its own metadata again. The dead one does not.
 *   3. The session of the dead run ends, which frees its partitions. Only now does the new run get a share.
 *
 * So the runs of one process never have two shares, whatever their labels, and among live workers nobody waits.
 */
export class Probation {
  /** When the newcomer stops waiting, because a blocked process can keep its session and never answer. */
  readonly endsAt: number;
  #position: EventPosition | number | undefined;
  /** The tokens of the workers that have not answered. */
  #silent: Set<number>;
  /** The tokens of the workers that had a share already, and are still there. */
  #incumbents: Set<number>;

  /** `appliedIndex` is that of the view with `others`. */
  constructor(others: readonly Member[], appliedIndex: number, endsAt: number) {
    this.#silent = new Set(others.map(({ token }) => token));
    this.#incumbents = new Set(others.filter(({ isAdmitted }) => isAdmitted).map(({ token }) => token));
    this.#position = appliedIndex;
    this.endsAt = endsAt;
  }

  /** Up to where the events were read. Undefined after some were lost. */
  get position(): EventPosition | number | undefined {
    return this.#position;
  }

  get isComplete(): boolean {
    return this.#silent.size === 0;
  }

  /**
   * Whether no worker is left that had a share when the newcomer joined, as at the first start. Then no dead run of its own
   * process has one. Shares that were given since do not count, or the quickest newcomer would get all partitions.
   */
  get isNeedless(): boolean {
    return this.#incumbents.size === 0;
  }

  onEvent(event: ClusterEvent): void {
    this.#position = event;
    if (event.kind === 'proclaimed') this.#silent.delete(event.token);
  }

  onEventsLost(): void {
    this.#position = undefined;
  }

  onMembers(members: readonly Member[]): void {
    const tokens = members.map(({ token }) => token);
    this.#silent = new Set(tokens.filter((token) => this.#silent.has(token)));
    this.#incumbents = new Set(tokens.filter((token) => this.#incumbents.has(token)));
  }
}
