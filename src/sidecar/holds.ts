import type { AcquireOptions, CompositeHandle, LockHandle } from '../api/locks/index.ts';
import type { LockProvider } from '../api/provider/index.ts';
import { CancelledError, type LockOutcome } from '../errors.ts';
import { BoundedMap, type Clock, type Random } from '../platform/index.ts';
import { type Answer, answerForError, gone, problem } from './answers.ts';
import { type Ending, Hold } from './hold.ts';
import type { HoldRequest } from './hold-request.ts';

export interface HoldsDeps {
  readonly provider: Pick<LockProvider, 'acquireAll' | 'acquireLock'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: (line: string) => void;
}

/** Holds and waiting requests together. Each waiting request has a connection, so this is half of the limit on those. */
export const holdsMax = 4_096;

/** The causes of this many ended holds are kept. Older ones are `unknown`. */
const endingsMax = 4_096;

const idBytes = 16;

const unknown = gone('unknown', 'the sidecar does not know this hold: it has ended, or the sidecar was restarted');

const unknownEnding: Ending = { renewal: unknown, release: unknown };

const tooMany = problem(503, {
  code: 'OVERLOADED',
  retryable: true,
  detail: `the sidecar has ${holdsMax} holds and waiting requests. Release some, or start another sidecar`,
});

const stopping = (outcome: LockOutcome): Answer =>
  problem(503, { code: 'SHUTTING_DOWN', outcome, detail: 'the sidecar is stopping, and grants no new holds' });

/** All holds of a sidecar by their ids, and the requests that wait for one. */
export class Holds {
  readonly #deps: HoldsDeps;
  readonly #waiting = new Set<AbortController>();
  readonly #holds = new Map<string, Hold>();
  readonly #endings = new BoundedMap<string, Ending>(endingsMax);
  /** Set from the beginning of a stop. */
  #onEmpty: (() => void) | undefined;

  constructor(deps: HoldsDeps) {
    this.#deps = deps;
  }

  get isStopping(): boolean {
    return this.#onEmpty !== undefined;
  }

  /** Whether no promise is left to keep. */
  get isEmpty(): boolean {
    return this.#holds.size === 0;
  }

  /** Waits for the locks. Abort `wait` when the caller has gone. A stop aborts it too. */
  async acquire({ locks, timeout, ttl, metadata }: HoldRequest, wait: AbortController): Promise<Answer> {
    if (this.isStopping) return stopping('not-applied');
    if (this.#holds.size + this.#waiting.size >= holdsMax) return tooMany;
    this.#waiting.add(wait);
    try {
      const handle = await this.#request(locks, { timeout, metadata, signal: wait.signal });
      if (!wait.signal.aborted) return this.#add(handle, ttl);
      // Nothing was promised yet.
      void handle.releaseQuietly();
      throw new CancelledError('the caller has gone', { outcome: 'applied' });
    } catch (error) {
      return this.isStopping && error instanceof CancelledError ? stopping(error.outcome) : answerForError(error);
    } finally {
      this.#waiting.delete(wait);
    }
  }

  renew(id: string): Answer {
    return this.#holds.get(id)?.renew() ?? this.#endingOf(id).renewal;
  }

  /** A repeated release gets the same answer as the first. */
  release(id: string): Answer | Promise<Answer> {
    return this.#holds.get(id)?.release() ?? this.#endingOf(id).release;
  }

  /** Refuses new holds, and renews the others for `graceMs`. Resolves when no promise is left to keep. Call it once. */
  stop(graceMs: number): Promise<void> {
    return new Promise((resolve) => {
      const grace = this.#deps.clock.after(graceMs, () => {
        for (const hold of this.#holds.values()) hold.runOut();
      });
      this.#onEmpty = () => {
        grace.cancel();
        resolve();
      };
      for (const wait of this.#waiting) wait.abort();
      if (this.#holds.size === 0) this.#onEmpty();
    });
  }

  /** A single exclusive lock has a request of its own, which is faster. */
  #request(locks: HoldRequest['locks'], options: AcquireOptions): Promise<CompositeHandle | LockHandle> {
    const { provider } = this.#deps;
    const [first] = locks;
    const name = locks.length === 1 && first !== undefined && 'lock' in first && !first.mode ? first.lock : undefined;
    return typeof name === 'string' ? provider.acquireLock(name, options) : provider.acquireAll(locks, options);
  }

  #endingOf(id: string): Ending {
    return this.#endings.get(id) ?? unknownEnding;
  }

  #add(handle: CompositeHandle | LockHandle, ttlMs: number): Answer {
    const { clock, random, log } = this.#deps;
    const id = random.hex(idBytes);
    const hold = new Hold(handle, ttlMs, { clock, log, ended: (ending) => this.#remove(id, ending) });
    this.#holds.set(id, hold);
    const { locks } = hold;
    const fencingToken = locks.length === 1 ? locks[0]?.fencingToken : undefined;
    return { status: 201, body: { id, validFor: hold.promise(), fencingToken, locks } };
  }

  #remove(id: string, ending: Ending): void {
    this.#holds.delete(id);
    this.#endings.set(id, ending);
    if (this.#holds.size === 0) this.#onEmpty?.();
  }
}
