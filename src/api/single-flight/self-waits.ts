import { AsyncLocalStorage } from 'node:async_hooks';
import { type Logger, report } from '../../platform/index.ts';
import type { LockHandle } from '../locks/index.ts';

/** Work that runs under the lock of its key. */
interface Run {
  readonly key: string;
  /** The calls of `singleFlight` that the work has made, and that have not settled. */
  readonly calls: Set<{ readonly key: string }>;
  hasWarned: boolean;
}

/**
 * Warns when work calls `singleFlight` with its own key, or with that of a flight of the same node or client that waits for
 * it. Such a call is not refused: it completes if the work does not await it, or if it has a timeout.
 */
export class SelfWaits {
  readonly #logger: Logger;
  /** Within work, its fencing token. */
  readonly #token = new AsyncLocalStorage<number>();
  readonly #byToken = new Map<number | undefined, Run>();
  readonly #byKey = new Map<string, Run>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Runs the work of a flight. It counts until it ends or loses its lock. */
  async run(handle: LockHandle, work: (handle: LockHandle) => unknown): Promise<unknown> {
    const { name: key, fencingToken: token } = handle;
    const run: Run = { key, calls: new Set(), hasWarned: false };
    const end = (): void => {
      this.#byToken.delete(token);
      if (this.#byKey.get(key) === run) this.#byKey.delete(key);
    };
    this.#byToken.set(token, run);
    this.#byKey.set(key, run);
    handle.once('lost', end);
    try {
      return await this.#token.run(token, () => work(handle));
    } finally {
      end();
    }
  }

  /** A call for this key begins in the current async context. Call the returned function when it has settled. */
  begin(key: string): () => void {
    const run = this.#byToken.get(this.#token.getStore());
    if (run === undefined) return () => undefined;
    if (!run.hasWarned && this.#leadsTo(key, run)) this.#warn(run, key);
    const call = { key };
    run.calls.add(call);
    return () => void run.calls.delete(call);
  }

  #leadsTo(from: string, run: Run): boolean {
    const reached = new Set([from]);
    for (const key of reached) for (const call of this.#byKey.get(key)?.calls ?? []) reached.add(call.key);
    return reached.has(run.key);
  }

  #warn(run: Run, key: string): void {
    run.hasWarned = true;
    const text =
      'a single flight waits for itself: its work calls singleFlight with its own key, or with that of a flight that ' +
      'waits for it. Do not await that call in the work, or use another key';
    report(this.#logger, { logLevel: 'warn', text, about: { lock: run.key, waitsFor: key } });
  }
}
