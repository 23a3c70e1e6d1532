import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { checkHistory, describeVerdict, Recorder } from '../linearizability/index.ts';
import { withRepetitions } from '../repetitions.ts';

interface LoadOptions {
  readonly callers: number;
  /** With fewer locks than callers, they wait for each other. */
  readonly locks: number;
}

/** At full speed the callers would take the processor from the nodes. */
const restMs = withRepetitions || process.env['HOLDFAST_TEST_ROUNDS'] !== undefined ? 20 : 100;

/** Callers that acquire and release locks until they are told to stop. Their history can be checked. */
export class Load {
  /** In the order in which the callers received them. */
  readonly tokens: number[] = [];
  /** The longest time without a grant, in milliseconds. */
  longestGapMs = 0;
  readonly #client: Pick<HoldfastClient, 'acquireLock'>;
  readonly #lines: string[] = [];
  readonly #recorder: Recorder = new Recorder({
    meta: { sessions: 'any', ttl_ms: 60_000, tokens: 'global', default: { kind: 'mutex', reentrant: 'no' } },
    now: () => process.hrtime.bigint(),
    sink: (line) => this.#lines.push(line),
  });
  readonly #running: Promise<unknown>;
  #grantedAt = performance.now();
  #isOver = false;

  constructor(client: Pick<HoldfastClient, 'acquireLock'>, { callers, locks }: LoadOptions) {
    this.#client = client;
    this.#running = Promise.all(Array.from({ length: callers }, (_, at) => this.#call(at, `load/${at % locks}`)));
    // An error is reported to the caller that ends it.
    this.#running.catch(() => undefined);
  }

  /** Stops the callers. Returns what is wrong with their history, which is nothing if it is linearizable. */
  async end(): Promise<string> {
    this.#isOver = true;
    await this.#running;
    const verdict = checkHistory(this.#lines);
    return verdict.passed ? '' : describeVerdict(verdict);
  }

  async #call(caller: number, name: string): Promise<void> {
    while (!this.#isOver) {
      this.#recorder.invoke(caller, { f: 'acquire', name });
      const handle = await this.#client.acquireLock(name, { timeout: 30_000 });
      const token = handle.fencingToken;
      this.#recorder.ok(caller, { granted: true, token });
      this.tokens.push(token);
      const now = performance.now();
      this.longestGapMs = Math.max(this.longestGapMs, now - this.#grantedAt);
      this.#grantedAt = now;
      this.#recorder.invoke(caller, { f: 'release', name, token });
      await handle.release();
      this.#recorder.ok(caller, { released: true });
      await pause(restMs);
    }
  }
}
