import type { Clock, Timer } from '../../platform/index.ts';
import type { Inquiry, PeerAnswer } from '../../transport/index.ts';

/** How long a process asks at most, in milliseconds. A longer time finds originals with slower disks, and delays restarts beside a silent process. */
export const inquiryMsMax = 3_000;

interface OriginalInquiryDeps {
  readonly clock: Clock;
  /** The node ids of all peers. There is at least one. */
  readonly peers: readonly string[];
  /** Called once, unless `close` comes first. `originalAt`: the address of the original, if it has answered. */
  readonly decided: (originalAt: string | undefined) => void;
}

/**
 * Tells a copy from a restart, before the process has any effect on its cluster. Both begin with a higher run than the
 * peers know. But only a copy can have an original that still writes to its own directory.
 *
 * This must come before the first handshake. Peers can disagree, and one that has recorded the higher run refuses the original
 * for good. For the same reason, an answer does not count once the process has greeted anybody.
 */
export class OriginalInquiry implements Inquiry {
  readonly #deps: OriginalInquiryDeps;
  readonly #unheard: Set<string>;
  readonly #limit: Timer;
  readonly #waiting = new Set<() => void>();
  #isOpen = true;

  constructor(deps: OriginalInquiryDeps) {
    this.#deps = deps;
    this.#unheard = new Set(deps.peers);
    this.#limit = deps.clock.after(inquiryMsMax, () => this.#decide(undefined));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** A leader is linked to all members that work, so its answer is enough. A silent member then delays no restart. */
  heard(nodeId: string, answer: PeerAnswer | undefined): void {
    this.#unheard.delete(nodeId);
    const isDecisive = answer !== undefined && (answer.runsAt !== undefined || answer.isLeader);
    if (isDecisive || this.#unheard.size === 0) this.#decide(answer?.runsAt);
  }

  whenOver(run: () => void): Timer {
    this.#waiting.add(run);
    return { cancel: () => void this.#waiting.delete(run) };
  }

  /** Ends it without a decision. */
  close(): void {
    this.#isOpen = false;
    this.#limit.cancel();
    for (const run of this.#waiting) {
      this.#waiting.delete(run);
      run();
    }
  }

  #decide(originalAt: string | undefined): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#deps.decided(originalAt);
    this.close();
  }
}
