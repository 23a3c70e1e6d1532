import { types } from 'node:util';
import {
  CancelledError,
  FencedError,
  LockError,
  LockLostError,
  outOfRange,
  TimeoutError,
  wrongType,
} from '../../errors.ts';
import { type Consistency, errorFor, type OutageSource, withOutage } from '../../gateway/index.ts';
import { type Clock, controllerFollowing, type Logger, rethrow, sleep, whenAborted } from '../../platform/index.ts';
import { afterEffect, answerMs, type SessionPool } from '../../session/index.ts';
import { checkKeys, checkNotTimestamp, checkSignal } from '../arguments.ts';
import { decodeFlag, decodeRegister, type LockInspection, type ReadQueue } from '../queries/index.ts';
import { runWhileHeld } from './acquire.ts';
import { type AcquireOptions, checkTimeout } from './acquire-options.ts';
import { awaitCleanUp } from './clean-up.ts';
import { errorOfLastWrite, type LockHandle } from './handle.ts';
import type { DistributedLock } from './lock.ts';
import type { DistributedRegister, RegisterDeps } from './register.ts';
import { checkWork, checkWorkResult } from './work.ts';

/** Options of `oncePerTick`. */
export interface TickOptions extends Pick<AcquireOptions, 'timeout' | 'signal'> {
  /**
   * When a slot counts as done, which decides what happens if the work throws or its process dies. `start`: before the
   * work, so it runs at most once, and may not finish. `end`: after the work, so it runs at least once: another
   * process that waits for the slot repeats the work, which must therefore be idempotent.
   */
  readonly at: 'start' | 'end';
  /**
   * What a call does while the job still runs for another slot, in any process. `wait`: it runs afterwards. `skip`: it
   * resolves with `ran: false`, and its slot is not recorded as done. Default: `wait`.
   */
  readonly overlap?: 'wait' | 'skip' | undefined;
}

/** The key of an option that only the adapters give. */
export const onRecorded: unique symbol = Symbol('onRecorded');

/** The options that the adapters can give. */
export interface AdapterTickOptions extends TickOptions {
  /**
   * With `at: 'start'`: called when the slot is recorded as done, with the milliseconds since the call. If it returns false,
   * the job cannot run any more: the record is taken back, and the call resolves with `ran: false`.
   */
  readonly [onRecorded]?: (waitedMs: number) => boolean;
}

/** `ran`: false if the slot was done already, or was skipped. `value` is what the work has returned. */
export type TickResult<T> = { readonly ran: true; readonly value: T } | { readonly ran: false };

/** What a `TickWait` needs to know of the node or client. */
export interface TickWaitDeps {
  readonly clock: Clock;
  readonly pool: OutageSource & Pick<SessionPool, 'whenStopped'> & Partial<Pick<SessionPool, 'leftovers'>>;
}

/** What a scheduled job uses. The lock and the register have the name of the job. */
export interface TickParts extends TickWaitDeps {
  readonly lock: DistributedLock;
  /** See `SlotRecord`. */
  readonly register: DistributedRegister;
  readonly inspectLock: (signal: AbortSignal) => Promise<LockInspection>;
  readonly ask: RegisterDeps['ask'];
  readonly reads: ReadQueue;
  readonly logger: Logger;
}

/** How often a call that waits for the lock looks whether it is still needed, in milliseconds. */
const pollMs = 1_000;

/** How often a call looks whether the doubt about its lock has ended, in milliseconds. */
const doubtPollMs = 10;

/**
 * The newest slots that are done. One number would not do: a process may get the lock for a later slot first, and the earlier
 * one must still run.
 */
class SlotRecord {
  readonly #name: string;
  readonly done: readonly number[];
  /** The value of the register, which has the slots in base 36. */
  readonly text: string | undefined;

  constructor(name: string, text: string | undefined) {
    this.#name = name;
    this.text = text;
    this.done = text === undefined ? [] : text.split(',').map((slot) => Number.parseInt(slot, 36));
    if (text === undefined || text.split(',').some((slot) => /^[0-9a-z]{8,11}$/.test(slot))) return;
    const found = `oncePerTick keeps its slots in the register ${JSON.stringify(name)}, which has another value`;
    throw outOfRange(`${found}: give the job another name, or delete the register`);
  }

  /** Throws for a slot before all that are remembered, because either answer could be wrong. */
  has(slot: number): boolean {
    if (this.done.length >= slotsMax && slot < Math.min(...this.done)) {
      throw outOfRange(
        `slot ${new Date(slot).toISOString()} is before the newest ${slotsMax} that job ${JSON.stringify(this.#name)} ` +
          'remembers, so it may or may not have run: check whether this process was paused or its clock is behind',
      );
    }
    return this.done.includes(slot);
  }

  with(slot: number): string {
    const newest = [...this.done, slot].sort((a, b) => b - a).slice(0, slotsMax);
    return newest.map((each) => each.toString(36)).join(',');
  }
}

const slotsMax = 100;

/** Earlier slots are most likely in seconds. */
const slotMin = Date.UTC(2000, 0);

const workOfJob = 'the work of oncePerTick';

/** See `Provider.oncePerTick`. */
export async function oncePerTick<T>(
  parts: TickParts,
  slot: Date | number,
  work: (handle: LockHandle) => T | Promise<T>,
  options: AdapterTickOptions,
): Promise<TickResult<T>> {
  const due = checkSlot(slot);
  const { at, timeout = Number.POSITIVE_INFINITY, signal, overlap } = checkTickOptions(options);
  if (typeof work !== 'function') throw wrongType('oncePerTick(name, slot, work): work must be a function');
  checkWork(work, workOfJob);
  const calledAt = parts.clock.now();
  const wait = new TickWait(parts, parts.lock.name, timeout, signal);
  const turn = await awaitTurn({ ...parts, due, at, signal, skips: overlap === 'skip', wait }).finally(() =>
    wait.end(),
  );
  if (turn === undefined) return { ran: false };
  const { handle, record } = turn;
  let failureOfRecord: Promise<unknown> | undefined;
  const run = async (): Promise<TickResult<T>> => {
    if (at === 'start') {
      await writeRecord(parts.register, record.with(due), handle);
      const isWanted = options[onRecorded]?.(parts.clock.now() - calledAt) ?? true;
      if (!isWanted) {
        await writeRecord(parts.register, record.text, handle).catch(rethrowAfterEffect);
        return { ran: false };
      }
    }
    while (!handle.isHeld) await restInDoubt(handle, parts.clock);
    const value = checkWorkResult(await work(handle), workOfJob);
    // The signal may have cut the work short. The cluster would take the record of a hold that is kept while its provider closes.
    if (handle.loss !== undefined) throw handle.loss;
    if (at === 'end') {
      // The release never passes this write, so both can share a commit.
      failureOfRecord = parts.register.set(record.with(due), { guard: handle }).then(
        () => undefined,
        (error: unknown) => errorOfLastWrite(error, handle),
      );
    }
    return { ran: true, value };
  };
  const result = await runWhileHeld(handle, run, parts.logger);
  const failure = await failureOfRecord;
  if (failure !== undefined) throw afterEffect(failure);
  return result;
}

const rethrowAfterEffect = (error: unknown): never => {
  throw afterEffect(error);
};

/** Returns the options of `oncePerTick`, or throws a TypeError or RangeError that says what is wrong. */
export function checkTickOptions(options: TickOptions | undefined): TickOptions {
  checkKeys(options ?? {}, ['at', 'timeout', 'signal', 'overlap'], 'oncePerTick');
  // The time that remains until a deadline can be negative or a fraction.
  if (typeof options?.timeout !== 'number' || Number.isNaN(options.timeout)) checkTimeout(options?.timeout);
  else checkNotTimestamp(options.timeout, 'timeout');
  checkSignal(options?.signal);
  if (![undefined, 'wait', 'skip'].includes(options?.overlap)) throw wrongType("overlap must be 'wait' or 'skip'");
  if (options?.at === 'start' || options?.at === 'end') return options;
  throw wrongType("oncePerTick needs the option at: 'start' runs a job at most once, and 'end' at least once");
}

/** One call of `oncePerTick`. */
interface Tick extends TickParts {
  readonly due: number;
  readonly at: TickOptions['at'];
  readonly signal: AbortSignal | undefined;
  readonly skips: boolean;
  readonly wait: TickWait;
}

/** The right to run a slot: the lock, and a record that was read under it and lacks the slot. */
interface Turn {
  readonly handle: LockHandle;
  readonly record: SlotRecord;
}

/** Undefined if the slot is done or skipped. Tries again after errors that may pass. */
async function awaitTurn(tick: Tick): Promise<Turn | undefined> {
  const { wait, signal } = tick;
  for (;;) {
    const isLastAttempt = wait.isStopped;
    try {
      const handle = await acquireIfNeeded(tick);
      return handle && (await confirmTurn(tick, handle));
    } catch (error) {
      if (isLastAttempt || signal?.aborted === true || !mayPass(error) || wait.isOver) throw error;
      await wait.rest();
      if (wait.isOver) throw error;
    }
  }
}

async function acquireIfNeeded(tick: Tick): Promise<LockHandle | undefined> {
  const { lock, clock, wait, signal, skips, due } = tick;
  if (await wait.limit(() => checkInTurn(tick, 'local'))) return undefined;
  const waiting = waitUnless(() => checkInTurn(tick, 'linearizable'), clock, signal);
  try {
    const metadata = skips ? metadataOf(due) : undefined;
    return await lock.acquire({ timeout: wait.leftMs, signal: waiting.signal, metadata });
  } catch (error) {
    if (waiting.signal.aborted && signal?.aborted !== true) return undefined;
    throw error;
  } finally {
    waiting.end();
  }
}

/** The former holder may have run the slot. Releases the lock unless it returns a turn. */
async function confirmTurn(tick: Tick, handle: LockHandle): Promise<Turn | undefined> {
  const { wait, due } = tick;
  try {
    const record = await wait.limit(() => readUnderLock(tick, handle));
    if (record.has(due)) {
      await giveBack(tick, handle);
      return undefined;
    }
    while (!handle.isHeld) await wait.limit(() => restInDoubt(handle, tick.clock));
    return { handle, record };
  } catch (error) {
    await giveBack(tick, handle);
    throw error;
  }
}

/**
 * Former holders wrote the record before this hold was granted. So a table that has the hold has their writes, and no quorum
 * is needed. One is asked only if the node lacks the hold, as after a client has moved to a node that lags.
 */
async function readUnderLock(tick: Tick, { name, fencingToken: token }: LockHandle): Promise<SlotRecord> {
  const { ask, wait } = tick;
  const [hold, record] = await Promise.all([
    ask({ kind: 'verify', name, token, consistency: 'local' }, wait.ended),
    ask({ kind: 'register', name, consistency: 'local' }, wait.ended),
  ]);
  const isCurrent = decodeFlag(hold.value) && record.appliedIndex >= hold.appliedIndex;
  return isCurrent ? new SlotRecord(name, decodeRegister(record.value)?.value) : readRecord(tick, 'linearizable');
}

/** Releases a lock under which no work has run. After the deadline or the signal, it waits only a moment for that. */
async function giveBack({ wait, clock }: Tick, handle: LockHandle): Promise<void> {
  const released = awaitCleanUp(handle.releaseQuietly(), clock);
  await wait.limit(() => released).catch(() => awaitCleanUp(released, clock, answerMs));
}

/**
 * Waits a moment for a lock that is not certainly held, and rejects if it is lost. After a suspend of the machine, the
 * answer that was just read can be older than the grant to another process. The next heartbeat tells.
 */
async function restInDoubt({ loss }: LockHandle, clock: Clock): Promise<void> {
  if (loss !== undefined) throw loss;
  await sleep(clock, doubtPollMs);
}

/** Like `isNeedless`, but waits in the queue of reads. That has no time limit, so a call that must not wait goes past it. */
function checkInTurn(tick: Tick, consistency: Consistency): Promise<boolean> {
  const check = (): Promise<boolean> => isNeedless(tick, consistency);
  return tick.wait.leftMs === 0 ? check() : tick.reads.run(check, tick.wait.ended);
}

/**
 * A holder for the same slot is no reason to skip it: if that one fails, this call must be there to repeat the work. Nor is a
 * holder for a slot whose work has ended, such as a waiter that has died, or one that may be a killed run; see `Leftovers`.
 */
async function isNeedless(tick: Tick, consistency: Consistency): Promise<boolean> {
  const record = await readRecord(tick, consistency);
  if (record.has(tick.due)) return true;
  if (!tick.skips || (await tick.pool.leftovers?.include([tick.lock.name])) === true) return false;
  const harmless = [tick.due, ...(tick.at === 'end' ? record.done : [])].map(metadataOf);
  const { holders } = await tick.inspectLock(tick.wait.ended);
  return holders.some(({ metadata }) => !harmless.some((text) => text === metadata));
}

const metadataOf = (slot: number): string => `slot ${slot}`;

const readRecord = async ({ register, wait }: Tick, consistency: Consistency): Promise<SlotRecord> =>
  new SlotRecord(register.name, (await register.get({ consistency, signal: wait.ended }))?.value);

/** If the write fails because the lock is lost, it rejects with that loss, as `use` does. No text deletes the record. */
async function writeRecord(register: DistributedRegister, text: string | undefined, handle: LockHandle): Promise<void> {
  try {
    await (text === undefined ? register.delete({ guard: handle }) : register.set(text, { guard: handle }));
  } catch (error) {
    if (error instanceof FencedError || handle.loss !== undefined) await handle.release();
    throw error;
  }
}

/**
 * A signal for the acquire, which aborts with that of the caller, or when the call is needless. Until then the call keeps its
 * place in the queue: if it gave that up to look, later slots could overtake it without end.
 */
function waitUnless(
  isNeedless: () => Promise<boolean>,
  clock: Clock,
  signal: AbortSignal | undefined,
): { readonly signal: AbortSignal; end(): void } {
  const [stop, forget] = controllerFollowing(signal);
  let isEnded = false;
  const poll = async (): Promise<void> => {
    // The read is repeated under the lock, where its error counts.
    const needless = await isNeedless().catch(() => false);
    if (isEnded) return;
    if (needless) stop.abort();
    else timer = clock.after(pollMs, () => void poll());
  };
  let timer = clock.after(pollMs, () => void poll());
  const end = (): void => {
    isEnded = true;
    timer.cancel();
    forget();
  };
  return { signal: stop.signal, end };
}

/**
 * The cluster does not answer, as during a change of its leader. All processes meet that at the same time, so
 * if each gave up, nobody would run the job.
 */
const mayPass = (error: unknown): boolean =>
  error instanceof LockError && (error.retryable || error instanceof LockLostError);

function checkSlot(slot: unknown): number {
  const ms = types.isDate(slot) ? slot.getTime() : slot;
  if (typeof ms !== 'number')
    throw wrongType('slot must be the scheduled time, as a Date or in milliseconds since 1970');
  if (!Number.isSafeInteger(ms)) throw outOfRange(`slot must be a valid time, in whole milliseconds, not ${ms}`);
  if (ms >= slotMin) return ms;
  if (types.isDate(slot))
    throw outOfRange(`slot ${slot.toISOString()} is before the year 2000: expected the scheduled time of the job`);
  throw outOfRange(`slot ${ms} is before the year 2000: expected milliseconds since 1970, not seconds`);
}

/** How long to rest after an error, in milliseconds: some come at once. */
const restMs = 200;

/**
 * The time before the work of `oncePerTick` begins. It has several steps: reads, an acquire, and rests after errors. They
 * share one deadline and one signal.
 */
class TickWait {
  readonly #deps: TickWaitDeps;
  readonly #job: string;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal | undefined;
  readonly #until: number;
  readonly #forgetPool: () => void;
  readonly #ended = new AbortController();
  #isStopped = false;
  #wake: (() => void) | undefined;

  /** A `timeoutMs` of 0 or less allows one attempt, whose steps have their own limits. */
  constructor(deps: TickWaitDeps, job: string, timeoutMs: number, signal: AbortSignal | undefined) {
    this.#deps = deps;
    this.#job = job;
    this.#timeoutMs = timeoutMs;
    this.#signal = signal;
    this.#until = deps.clock.now() + timeoutMs;
    this.#forgetPool = deps.pool.whenStopped(() => {
      this.#isStopped = true;
      this.#wake?.();
    });
  }

  /** Whether the node or client has closed or failed since the call. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Aborts at `end`, and so withdraws the reads that are unanswered. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  get isOver(): boolean {
    return this.#deps.clock.now() >= this.#until;
  }

  /** The `timeout` for an acquire that begins now. */
  get leftMs(): number | undefined {
    if (this.#timeoutMs <= 0) return 0;
    const leftMs = Math.max(1, Math.ceil(this.#until - this.#deps.clock.now()));
    return leftMs > Number.MAX_SAFE_INTEGER ? undefined : leftMs;
  }

  /** Settles as the step does, but rejects at the deadline and when the signal aborts. */
  limit<T>(step: () => Promise<T>): Promise<T> {
    const { leftMs = 0 } = this;
    return this.#race(step, leftMs > 0 ? leftMs : undefined);
  }

  /** Waits a moment, but not beyond the deadline, the signal or the end of the node or client. */
  async rest(): Promise<void> {
    if (this.#isStopped) return;
    const woken = new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    const timer = this.#deps.clock.after(Math.min(restMs, this.leftMs ?? restMs), () => this.#wake?.());
    await this.#race(() => woken, undefined).finally(() => timer.cancel());
  }

  end(): void {
    this.#forgetPool();
    this.#ended.abort();
  }

  #race<T>(step: () => Promise<T>, limitMs: number | undefined): Promise<T> {
    const signal = this.#signal;
    if (signal?.aborted === true) return Promise.reject(cancelled(signal));
    return new Promise<T>((resolve, reject) => {
      const forget = signal && whenAborted(signal, () => fail(cancelled(signal)));
      const timer = limitMs === undefined ? undefined : this.#deps.clock.after(limitMs, () => fail(this.#late()));
      const cleanUp = (): void => {
        forget?.();
        timer?.cancel();
      };
      const fail = (error: unknown): void => {
        cleanUp();
        reject(error);
      };
      step().then(resolve, reject).finally(cleanUp);
    }).catch(rethrow);
  }

  /** It always has a cause, because a `TimeoutError` without one means that the lock was busy. */
  #late(): TimeoutError {
    const { outage } = this.#deps.pool;
    const text = `job ${JSON.stringify(this.#job)} could not begin within ${this.#timeoutMs} ms`;
    const why = outage ?? { code: 'CONNECTION', text: 'the cluster has not answered in time' };
    return new TimeoutError(withOutage(text, why), { cause: errorFor(why) });
  }
}

const cancelled = (signal: AbortSignal): CancelledError =>
  new CancelledError('the signal of oncePerTick aborted', { cause: signal.reason });
