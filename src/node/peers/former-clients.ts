import { defaultSessionTtlMs } from '../../defaults.ts';
import type { Clock, Logger } from '../../platform/index.ts';

interface FormerClientsDeps {
  readonly clock: Pick<Clock, 'after'>;
  readonly logger: Logger;
  /** The node may found a cluster now. */
  readonly allowed: () => void;
}

/** How long a blank node waits after such a client has dialled. */
const waitMs = defaultSessionTtlMs;

/** The node listens in so many steps. A blocked event loop hears nobody, and uses up only one of them. */
const listeningSteps = 10;

/**
 * Keeps a blank node from founding a cluster while clients of an earlier one may hold locks.
 *
 * A node that has lost its disk looks like a new one, but its clients still dial it and name their cluster. So it first listens.
 * If it hears one, it waits until all holders with the default TTL have given up. It waits only once, because clients dial for ever.
 */
export class FormerClients {
  readonly #deps: FormerClientsDeps;
  #isListening = true;
  #wait: 'none' | 'running' | 'over' = 'none';

  constructor(deps: FormerClientsDeps) {
    this.#deps = deps;
  }

  get allowFounding(): boolean {
    return !this.#isListening && this.#wait !== 'running';
  }

  /** What the node waits for, as a sentence without its subject. Undefined unless it has heard such a client. */
  get reason(): string | undefined {
    if (this.#wait !== 'running') return undefined;
    return `starts no new cluster for ${waitMs / 1_000} s, because a client of another cluster has dialled it and may still hold locks: if this node should have data, stop it and check its data directory`;
  }

  listen(ms: number, steps: number = ms === 0 ? 1 : listeningSteps): void {
    this.#deps.clock.after(ms / steps, () => {
      if (steps > 1) return this.listen(ms - ms / steps, steps - 1);
      this.#isListening = false;
      if (this.allowFounding) this.#deps.allowed();
    });
  }

  heard(clusterId: string): void {
    if (this.#wait !== 'none') return;
    this.#wait = 'running';
    this.#deps.logger.warn({ clusterId }, `this node is blank: it ${this.reason}`);
    this.#deps.clock.after(waitMs, () => {
      this.#wait = 'over';
      if (this.allowFounding) this.#deps.allowed();
    });
  }
}
