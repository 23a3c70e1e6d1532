import type { CycleStep, F, Holder, Mode, PlainRefusal } from './history.ts';

/** The first line of a history. */
export interface MetaToWrite {
  readonly sessions: 'strict' | 'any' | 'none';
  readonly ttl_ms: number;
  readonly ttl_slack_ms?: number;
  readonly tokens?: 'per-lock' | 'global';
  readonly default: SettingsToWrite;
  readonly locks?: Readonly<Record<string, SettingsToWrite>>;
  /** By the prefix of their names. */
  readonly prefixes?: Readonly<Record<string, SettingsToWrite>>;
}

/** The settings of a lock. */
export interface SettingsToWrite {
  readonly kind: 'mutex' | 'rw' | 'semaphore';
  readonly permits?: number;
  readonly reentrant?: 'no' | 'idempotent' | 'count';
  readonly max_count?: number;
  readonly fair?: boolean;
  readonly read_tokens?: 'unique' | 'shared';
}

interface ClientCall<N extends F> {
  readonly f: N;
  /** By default `p<process>`. */
  readonly client?: string;
}

interface Named {
  readonly name: string;
}

/** One lock of a request. */
export interface PartToWrite extends Named {
  readonly mode?: Mode;
  readonly permits?: number;
  readonly limit?: number;
}

interface RequestFields {
  readonly owner?: string;
  readonly wait_ms?: number;
}

/** The call of an operation. */
export type CallToWrite =
  | (ClientCall<'open'> & { readonly ttl_ms?: number })
  | ClientCall<'keepalive' | 'close'>
  | (ClientCall<'acquire' | 'tryAcquire'> & PartToWrite & RequestFields & { readonly reenters?: boolean })
  | (ClientCall<'acquireAll' | 'tryAcquireAll'> & RequestFields & { readonly parts: readonly PartToWrite[] })
  | (ClientCall<'upgrade'> & Named & { readonly token: number; readonly wait_ms?: number })
  | (ClientCall<'downgrade'> & Named & { readonly token: number; readonly to: 'u' | 'r' })
  | (ClientCall<'setLimit'> & Named & { readonly permits: number })
  | (ClientCall<'release'> & Named & { readonly token: number; readonly permits?: number })
  | (ClientCall<'validate' | 'guard'> & Named & { readonly token: number })
  | (Named & { readonly f: 'holder'; readonly consistency?: 'linearizable' | 'stale' })
  | (Named & { readonly f: 'forceRelease' });

/** The result of an operation. */
export type ResultToWrite =
  | { readonly client?: string }
  | { readonly reason?: 'session' }
  | { readonly granted: true; readonly token: number }
  | { readonly granted: false; readonly reason: PlainRefusal }
  | { readonly granted: false; readonly reason: 'deadlock'; readonly cycle: readonly CycleStep[] }
  | { readonly granted: false; readonly reason: 'wrong-limit'; readonly limit: number }
  | { readonly done: boolean; readonly reason?: string }
  | { readonly released: boolean; readonly reason?: string }
  | { readonly held: boolean }
  | { readonly holders: readonly Holder[]; readonly limit?: number }
  | { readonly accepted: boolean };

/**
 * Writes a history during a run. Each method passes one JSON line to `sink` before it returns. Call `invoke` before the
 * request is sent, and the method for its result after it has arrived. Throws if a process has two open operations, or
 * a result without a call.
 */
export class Recorder {
  readonly #now: () => bigint;
  readonly #sink: (line: string) => void;
  readonly #open = new Set<number>();

  /**
   * `now` returns nanoseconds of a monotonic clock, such as `process.hrtime.bigint`. The lines for `sink` end with a
   * newline.
   */
  constructor(options: {
    readonly meta: MetaToWrite;
    readonly now: () => bigint;
    readonly sink: (line: string) => void;
  }) {
    this.#now = options.now;
    this.#sink = options.sink;
    this.#write({ type: 'meta', version: 1, ...options.meta });
  }

  /** A process starts an operation. */
  invoke(process: number, call: CallToWrite): void {
    if (this.#open.has(process)) throw new Error(`process ${process} invokes ${call.f} while an operation is open`);
    this.#open.add(process);
    this.#stamp({ type: 'invoke', process, ...call });
  }

  /** The operation has a known result. */
  ok(process: number, result: ResultToWrite = {}): void {
    this.#complete('ok', process, { ...result });
  }

  /** The operation certainly had no effect. If that is not certain, use `unknown`. */
  fail(process: number, error?: string): void {
    this.#complete('fail', process, error === undefined ? {} : { error });
  }

  /** The outcome is unknown, for example after a timeout, a lost connection or a killed process. */
  unknown(process: number, error?: string): void {
    this.#complete('info', process, error === undefined ? {} : { error });
  }

  /** Whether the process has an open operation. */
  isOpen(process: number): boolean {
    return this.#open.has(process);
  }

  /** The cluster reported that the session of a client has ended. Do not use it for a guess of the client. */
  expired(client: string): void {
    this.#stamp({ type: 'notice', f: 'expired', client });
  }

  /** The start or the end of a fault. */
  nemesis(fault: { readonly f: string; readonly phase?: 'start' | 'stop'; readonly node?: string }): void {
    this.#stamp({ type: 'nemesis', ...fault });
  }

  /** Use `healed` when all faults have ended and all processes run. */
  mark(mark: string): void {
    this.#stamp({ type: 'mark', mark });
  }

  #complete(type: 'ok' | 'fail' | 'info', process: number, result: Readonly<Record<string, unknown>>): void {
    if (!this.#open.delete(process)) throw new Error(`process ${process} completes what it has not invoked`);
    this.#stamp({ type, process, ...result });
  }

  #stamp(line: Readonly<Record<string, unknown>>): void {
    this.#write({ ...line, time: `${this.#now()}` });
  }

  #write(line: Readonly<Record<string, unknown>>): void {
    this.#sink(`${JSON.stringify(line)}\n`);
  }
}
