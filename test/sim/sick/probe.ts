import type { RandomStream } from '../../../src/testing/index.ts';
import type { Claim } from '../nodes/lock-checker.ts';
import type { Worker } from '../nodes/worker.ts';
import type { Customer, ServiceOracle } from './service-oracle.ts';

export interface ProbeDeps {
  readonly oracle: ServiceOracle;
  readonly stream: RandomStream;
  /** Makes the names of its locks unique. */
  readonly id: number;
  /** The mean pause between two pairs. */
  readonly pauseMs: number;
  /** A new client at a node that is throttled or loses packets: its first pair also opens its session, and each answer may be late. */
  readonly isFirstPairSlower: boolean;
  readonly isHealthy: () => boolean;
  readonly toleratedMs: () => number | undefined;
  /** Called before each acquire. The function that it returns is called when the acquire has ended. */
  readonly beganAcquire?: (probe: Probe) => () => void;
  /** Called at each grant. */
  readonly granted?: () => void;
}

const retryMs = 1_000;

/** Lets a worker keep one lock, and acquire and release others that nobody else wants. It tells the oracle how that goes. */
export class Probe implements Customer {
  readonly name: string;
  readonly #worker: Worker;
  readonly #deps: ProbeDeps;
  #kept: readonly Claim[] = [];
  /** A lost lock may stay taken for a while, so the next one has another name. */
  #losses = 0;
  #openAcquires = 0;
  #isOver = false;

  constructor(worker: Worker, deps: ProbeDeps) {
    this.name = worker.name;
    this.#worker = worker;
    this.#deps = deps;
  }

  get isHealthy(): boolean {
    return !this.#isOver && this.#worker.isAlive && this.#deps.isHealthy();
  }

  get toleratedMs(): number | undefined {
    return this.#deps.toleratedMs();
  }

  get awaitsGrant(): boolean {
    return this.#openAcquires > 0;
  }

  /** The name of the lock that it keeps. */
  get keptName(): string {
    return this.#nameFor('kept');
  }

  start(): void {
    this.#after(0, () => this.#keepLock());
    this.#after(0, () => this.#runPair(this.#deps.isFirstPairSlower));
  }

  /** Begins a pair now, besides the usual ones. */
  startPair(): void {
    this.#after(0, () => this.#runPair());
  }

  stop(): void {
    this.#isOver = true;
    this.#worker.clock.soon(() => this.#releaseKept());
  }

  #keepLock(): void {
    const again = (): void => this.#after(retryMs, () => this.#keepLock());
    this.#releaseKept();
    this.#acquire('kept', again, (claims) => {
      if (claims === undefined) return again();
      this.#kept = claims;
      if (this.#isOver) this.#releaseKept();
    });
  }

  #releaseKept(): void {
    this.#worker.release(this.#kept, ignore);
    this.#kept = [];
  }

  #runPair(opensSession = false): void {
    const { oracle, stream, pauseMs } = this.#deps;
    oracle.beganPair(this, opensSession);
    this.#acquire('pair', ignore, (claims = []) =>
      this.#worker.release(claims, () => {
        oracle.endedPair(this);
        this.#after(pauseMs * stream.between(0.7, 1.3), () => this.#runPair());
      }),
    );
  }

  #acquire(purpose: string, onLost: () => void, settled: (claims: readonly Claim[] | undefined) => void): void {
    const { oracle, granted, beganAcquire } = this.#deps;
    const name = this.#nameFor(purpose);
    const ended = beganAcquire?.(this);
    this.#openAcquires += 1;
    this.#worker.acquire({ name, waits: true, limitMs: undefined }, settled, (outcome) => {
      this.#openAcquires -= 1;
      ended?.();
      if (outcome.kind !== 'granted') {
        return oracle.refused(this, outcome.kind === 'failed' ? outcome.error.message : outcome.kind);
      }
      granted?.();
      this.#worker.whenLost(outcome.hold, (error) => {
        oracle.lost(this, `${name}: ${error.reason}`);
        this.#losses += 1;
        onLost();
      });
    });
  }

  #nameFor(purpose: string): string {
    return `${purpose}-${this.#deps.id}-${this.#losses}`;
  }

  #after(ms: number, run: () => void): void {
    this.#worker.clock.after(ms, () => {
      if (!this.#isOver) run();
    });
  }
}

const ignore = (): void => undefined;
