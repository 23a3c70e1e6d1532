import type { FleetProvider } from '../../api/provider/index.ts';
import { type HoldfastNode, openWith } from '../../holdfast.ts';
import { DirectoryLoss, type OwnFiles } from '../../host/embedded/index.ts';
import { nodeOptions, type ServeSettings } from './settings.ts';
import type { NodeLog } from './terminal-log.ts';

/** A node, or a process that hosts one when the cluster needs it. */
export type ServedProcess = HoldfastNode | FleetProvider;

/** A node, or a process of a fleet, that has started and cannot serve yet. */
export type WaitingHost = Parameters<NonNullable<Parameters<typeof openWith>[2]>>[0];

/**
 * How long a starting node waits for a leader before it exits. After a power failure, the first node may have to wait
 * long for the others, so it must not give up within seconds.
 */
const readyTimeoutMs = 3_600_000;

/**
 * Opens the node of `serve`, and opens it again if a clean-up job has removed its lock file.
 *
 * A supervisor cannot do that safely. A deletion of the whole directory may begin with the lock file, and a new process would then
 * start blank. If that happened to all members, they would form a second cluster. This process knows its files, and opens no others.
 */
export class NodeOpener {
  readonly #settings: ServeSettings;
  readonly #logger: NodeLog;
  #files: OwnFiles | undefined;

  constructor(settings: ServeSettings, logger: NodeLog) {
    this.#settings = settings;
    this.#logger = logger;
  }

  /** Resolves when the node can serve. The previous one must be closed. `waiting` gets each host that has started. */
  async open(waiting?: (host: WaitingHost) => void): Promise<ServedProcess> {
    const options = { ...nodeOptions(this.#settings), logger: this.#logger, readyTimeout: readyTimeoutMs };
    const opened = (files: OwnFiles): void => {
      this.#files = files;
    };
    for (;;) {
      const previous = this.#files;
      if (previous !== undefined) this.#logger.warn({}, 'the lock file was removed, so this node opens its data again');
      try {
        return await openWith(options, { previous, opened }, waiting);
      } catch (error) {
        if (!this.mayReopenAfter(error)) throw error;
      }
    }
  }

  /** Whether this failure of the node leaves its data intact, so that `open` may be called again. */
  mayReopenAfter(failure: unknown): boolean {
    const cause = failure instanceof Error ? failure.cause : undefined;
    return this.#files !== undefined && cause instanceof DirectoryLoss && cause.lost === 'lock';
  }
}
