import { types } from 'node:util';
import { checkKeys, checkSignal } from '../arguments/index.ts';
import { CancelledError, LockError, LockLostError, outOfRange, wrongType } from '../errors.ts';
import type { Consistency } from '../gateway/index.ts';
import { type Clock, reasonOf, whenAborted } from '../platform/index.ts';
import { type AcquireOptions, checkTimeout } from './acquire-options.ts';
import type { LockHandle } from './handle.ts';
import type { DistributedLock } from './lock.ts';
import type { DistributedRegister } from './register.ts';

/** Options of `oncePerTick`. */
export interface TickOptions extends Pick<AcquireOptions, 'timeout' | 'signal'> {
  /**
   * When a slot counts as done, which decides what happens if the work throws or its process dies. `start`: before the
   * work, so it runs at most once, and perhaps not to its end. `end`: after the work, so it runs at least once: another
   * process that waits for the slot repeats it.
   */
  readonly at: 'start' | 'end';
}

/** `ran`: false if the slot was done already. `value` is what the work has returned. */
export type TickResult<T> = { readonly ran: true; readonly value: T } | { readonly ran: false };

/** What a scheduled job uses: both have the name of the job. */
export interface TickParts {
  readonly lock: DistributedLock;
  /** See `SlotRecord`. */
  readonly register: DistributedRegister;
  readonly clock: Clock;
}

/** How often a call that waits for the lock looks whether its slot is done, in milliseconds. */
const pollMs = 1_000;

/** How long to rest after an error, in milliseconds: some come at once. */
const restMs = 200;

/**
 * The newest slots that are done. One number would not do: a process may get the lock for a later slot first, and the earlier
 * one must still run.
 */
class SlotRecord {
  readonly #name: string;
  readonly #done: readonly number[];

  /** `text`: the value of the register, which has the slots in base 36. */
  constructor(name: string, text: string | undefined) {
    this.#name = name;
    this.#done = text === undefined ? [] : text.split(',').map((slot) => Number.parseInt(slot, 36));
    if (text === undefined || text.split(',').some((slot) => /^[0-9a-z]{8,11}$/.test(slot))) return;
    const found = `oncePerTick keeps its slots in the register ${JSON.stringify(name)}, which has another value`;
    throw outOfRange(`${found}: give the job another name, or delete the register`);
  }

  /** Throws for a slot before all that are remembered, because either answer could be wrong. */
  has(slot: number): boolean {
    if (this.#done.length >= slotsMax && slot < Math.min(...this.#done)) {
      throw outOfRange(
        `slot ${new Date(slot).toISOString()} is before the newest ${slotsMax} that job ${JSON.stringify(this.#name)} ` +
          'remembers, so it may or may not have run: check whether this process was paused or its clock is behind',
      );
    }
    return this.#done.includes(slot);
  }

  with(slot: number): string {
    const newest = [...this.#done, slot].sort((a, b) => b - a).slice(0, slotsMax);
    return newest.map((each) => each.toString(36)).join(',');
  }
}

const slotsMax = 100;

/** Earlier slots are most likely in seconds. */
const slotMin = Date.UTC(2000, 0);

/** See `Provider.oncePerTick`. */
export async function oncePerTick<T>(
  { lock, register, clock }: TickParts,
  slot: Date | number,
  work: (handle: LockHandle) => T | Promise<T>,
  options: TickOptions,
): Promise<TickResult<T>> {
  const due = checkSlot(slot);
  const { at, timeout = Number.POSITIVE_INFINITY, signal } = checkOptions(options);
  if (typeof work !== 'function') throw wrongType('oncePerTick(name, slot, work): work must be a function');
  const recorded = async (consistency: Consistency): Promise<SlotRecord> =>
    new SlotRecord(register.name, (await unlessAborted(signal, () => register.get({ consistency })))?.value);
  const until = clock.now() + timeout;
  let hasBegun = false;
  const run = async (handle: LockHandle): Promise<TickResult<T>> => {
    const record = await recorded('linearizable');
    if (record.has(due)) return { ran: false };
    hasBegun = true;
    if (at === 'start') await register.set(record.with(due), { guard: handle });
    const value = await work(handle);
    if (at === 'end') await register.set(record.with(due), { guard: handle });
    return { ran: true, value };
  };
  const isDone = async (): Promise<boolean> => (await recorded('linearizable')).has(due);
  for (;;) {
    const waiting = waitUnless(isDone, clock, signal);
    try {
      if ((await recorded('local')).has(due)) return { ran: false };
      const leftMs = Math.max(0, Math.ceil(until - clock.now()));
      const waitMs = leftMs > Number.MAX_SAFE_INTEGER ? undefined : leftMs;
      return await lock.use({ timeout: waitMs, signal: waiting.signal }, (handle) => {
        waiting.end();
        return run(handle);
      });
    } catch (error) {
      if (hasBegun || signal?.aborted === true) throw error;
      if (waiting.signal.aborted) return { ran: false };
      if (!mayPass(error) || clock.now() >= until) throw error;
    } finally {
      waiting.end();
    }
    await new Promise<void>((resolve) => clock.after(restMs, resolve));
  }
}

/**
 * A signal for the acquire, which aborts with that of the caller, or when the slot is done. Until then the call keeps its place
 * in the queue: if it gave that up to look, later slots could overtake it without end.
 */
function waitUnless(
  isDone: () => Promise<boolean>,
  clock: Clock,
  signal: AbortSignal | undefined,
): { readonly signal: AbortSignal; end(): void } {
  const stop = new AbortController();
  const forget = signal?.aborted === false ? whenAborted(signal, () => stop.abort(reasonOf(signal))) : undefined;
  let isEnded = false;
  const poll = async (): Promise<void> => {
    // The read is repeated under the lock, where its error counts.
    const done = await isDone().catch(() => false);
    if (isEnded) return;
    if (done) stop.abort();
    else timer = clock.after(pollMs, () => void poll());
  };
  let timer = clock.after(pollMs, () => void poll());
  const end = (): void => {
    isEnded = true;
    timer.cancel();
    forget?.();
  };
  return { signal: stop.signal, end };
}

/**
 * The cluster does not answer, as during a change of its leader. All processes meet that at the same time, so
 * if each gave up, nobody would run the job.
 */
const mayPass = (error: unknown): boolean =>
  error instanceof LockError && (error.retryable || error instanceof LockLostError);

/** Reads take no signal, and without a leader they fail only after seconds. */
function unlessAborted<T>(signal: AbortSignal | undefined, read: () => Promise<T>): Promise<T> {
  if (signal === undefined) return read();
  return new Promise((resolve, reject) => {
    const abort = (): void =>
      reject(new CancelledError('the signal of oncePerTick aborted', { cause: reasonOf(signal) }));
    if (signal.aborted) return abort();
    const forget = whenAborted(signal, abort);
    void read().then(resolve, reject).finally(forget);
  });
}

function checkSlot(slot: unknown): number {
  const ms = types.isDate(slot) ? slot.getTime() : slot;
  if (typeof ms !== 'number')
    throw wrongType('slot must be the scheduled time, as a Date or in milliseconds since 1970');
  if (!Number.isSafeInteger(ms)) throw outOfRange(`slot must be a valid time, in whole milliseconds, not ${ms}`);
  if (ms < slotMin)
    throw outOfRange(`slot ${ms} is before the year 2000: expected milliseconds since 1970, not seconds`);
  return ms;
}

function checkOptions(options: TickOptions | undefined): TickOptions {
  checkKeys(options ?? {}, ['at', 'timeout', 'signal'], 'oncePerTick');
  // The time that remains until a deadline can be negative or a fraction.
  if (typeof options?.timeout !== 'number') checkTimeout(options?.timeout);
  checkSignal(options?.signal);
  if (options?.at === 'start' || options?.at === 'end') return options;
  throw wrongType("oncePerTick needs the option at: 'start' runs a job at most once, and 'end' at least once");
}
