import { setTimeout as pause } from 'node:timers/promises';
import { convertProcessSignalToExitCode } from 'node:util';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { defaultGraceMsMax } from '../../defaults.ts';
import { codeOf } from '../../platform/index.ts';
import { clusterOutage } from '../common/cluster-outage.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { CommandFailure, exitCodes, inPlainWords, messageFor, usageFailure } from '../output/exit-codes.ts';
import { isReporting, printError, type ReportFlags } from '../output/output.ts';
import { type ForwardedSignal, forwardedSignals } from '../watchdog/protocol.ts';
import { acquireByKind, type Held, type KindFlags, locksOf, shown, shownLoss } from './lock-kind.ts';
import { whyKilled } from './loss-text.ts';
import { SupervisedCommand, type SupervisedEnd, unguardedText } from './supervised-command.ts';
import { terminalUse } from './terminal.ts';
import { reportWait } from './wait-report.ts';
import { SpareWatchdog, type WatchdogProcess } from './watchdog-process.ts';

export interface LockFlags extends ClientFlags, KindFlags, ReportFlags {
  /** Milliseconds. Default: wait without a limit. */
  readonly timeout?: number;
  readonly ttl: number;
  /** Milliseconds between SIGTERM and SIGKILL. Default: a fifth of the TTL, at most two seconds. */
  readonly grace?: number;
}

/** Limit for the last requests of a client. They take a round trip to a healthy cluster, on a busy machine as well. */
const closeTimeoutMs = 1_500;

/** Acquires one or more locks, runs a command while they are held, and returns the exit code. */
export async function runUnderLock(
  names: readonly [string, ...string[]],
  command: readonly [string, ...string[]],
  flags: LockFlags,
): Promise<number> {
  const graceMs = graceMsOf(flags);
  if (flags.permits !== undefined && flags.semaphore === undefined) {
    throw usageFailure('--permits requires --semaphore');
  }
  const signals = new Signals();
  const watchdog = new SpareWatchdog();
  try {
    const watchdogReady = watchdog.start();
    const connecting = connectWith(flags, { sessionTtl: flags.ttl });
    // No lock is held yet, so a connection that is established after a signal can be left to the end of the process.
    const client = await Promise.race([connecting, signals.came]);
    if (client === undefined) return signalCode(signals.first);
    try {
      await Promise.race([watchdogReady, signals.came]);
      const handle = await acquired(client, names, { flags, signals });
      if (handle === undefined) return signalCode(signals.first);
      const report = lockEventPrinter(handle, flags);
      if (isReporting(flags)) printError(`holding ${shown(handle)}`);
      report('acquired', { deadlineMs: Math.floor(Date.now() + handle.remaining()) });
      const end = await guarded(handle, command, { graceMs, signals, watchdog: watchdog.take() });
      return await concluded(end, handle, report);
    } finally {
      await closeClient(client);
    }
  } finally {
    await watchdog.close();
    signals.close();
  }
}

/** Returns the milliseconds from SIGTERM to SIGKILL. */
export function graceMsOf({ grace, ttl }: Pick<LockFlags, 'grace' | 'ttl'>): number {
  const ms = grace ?? Math.min(defaultGraceMsMax, ttl / 5);
  // With a longer time, a single late heartbeat could cause a SIGTERM right after the start.
  if (ms > ttl / 3) throw usageFailure(`--grace: expected at most a third of --ttl, ${ttl / 3} ms`);
  return ms;
}

/** Returns undefined if a signal arrived before the lock was acquired. */
async function acquired(
  client: HoldfastClient,
  names: readonly [string, ...string[]],
  { flags, signals }: { readonly flags: LockFlags; readonly signals: Signals },
): Promise<Held | undefined> {
  const { timeout, owner } = flags;
  const settled = new AbortController();
  if (isReporting(flags)) void reportWait(client, names, settled.signal);
  try {
    return await acquireByKind(client, names, { kind: flags, options: { timeout, owner, signal: signals.aborted } });
  } catch (error) {
    if (codeOf(error) === 'CANCELLED' && signals.first !== undefined) return undefined;
    throw codeOf(error) === 'TIMEOUT' ? await explained(error, client) : error;
  } finally {
    settled.abort();
  }
}

/** With a cluster that grants nothing, a longer timeout would not help. */
async function explained(error: unknown, client: HoldfastClient): Promise<unknown> {
  const outage = await clusterOutage(client);
  if (outage === undefined) return error;
  return new CommandFailure(exitCodes.notInTime, `${messageFor(error)}; ${outage}`, { cause: error });
}

interface Supervision {
  readonly graceMs: number;
  readonly signals: Signals;
  readonly watchdog: WatchdogProcess;
}

async function guarded(
  handle: Held,
  [command, ...args]: readonly [string, ...string[]],
  { graceMs, signals, watchdog }: Supervision,
): Promise<SupervisedEnd> {
  const [first] = locksOf(handle);
  const ours = {
    HOLDFAST_LOCK_NAME: first?.name,
    HOLDFAST_LOCK_TOKEN: String(first?.fencingToken),
    HOLDFAST_LOCKS: JSON.stringify(namesAndTokens(handle)),
    HOLDFAST_LOCK_DEADLINE_MS: String(Math.floor(Date.now() + handle.remaining())),
  };
  const environment = { ...process.env, ...ours };
  const pollMs = pollIntervalMs(handle);
  const run = { command, args, environment, graceMs, pollIntervalMs: pollMs, terminal: terminalUse() };
  const running = new SupervisedCommand(handle, run, watchdog);
  // The command must also get a signal that arrived between the grant and its start.
  if (signals.first !== undefined) running.forward(signals.first);
  signals.forwardTo((signal) => running.forward(signal));
  return await running.ended;
}

/**
 * Interval for extending the deadline of the watchdog. It is short enough to pass on every heartbeat: those are a fifth
 * of the TTL apart.
 */
export const pollIntervalMs = (handle: Held): number => Math.min(250, Math.max(10, handle.remaining() / 40));

type ReportEvent = (event: 'acquired' | 'released' | 'lost', more?: Readonly<Record<string, unknown>>) => void;

/** Prints one JSON line for each event, with the first lock and the list of all locks. */
const lockEventPrinter =
  (handle: Held, { json }: LockFlags): ReportEvent =>
  (event, more = {}) => {
    const locks = namesAndTokens(handle);
    if (json === true) process.stderr.write(`${JSON.stringify({ event, ...locks[0], locks, ...more })}\n`);
  };

const namesAndTokens = (handle: Held): readonly { readonly name: string; readonly token: number }[] =>
  locksOf(handle).map(({ name, fencingToken }) => ({ name, token: fencingToken }));

async function concluded(end: SupervisedEnd, handle: Held, report: ReportEvent): Promise<number> {
  if (end.kind === 'exited' && end.cause !== 'itself') {
    report('lost');
    printError(`${shownLoss(handle)} was lost while the command ran; the command was killed${whyKilled(handle)}`);
    // A release that is not confirmed soon is left to the end of the session.
    await Promise.race([handle.release().catch(() => undefined), moment()]);
    return exitCodes.lost;
  }
  await released(handle, report);
  switch (end.kind) {
    case 'failed':
      printError(inPlainWords(end.text));
      return end.code === 'ENOENT' ? exitCodes.notFound : exitCodes.notExecutable;
    case 'unguarded':
      throw new CommandFailure(exitCodes.internal, unguardedText());
    case 'exited':
      return end.code ?? signalCode(end.signal);
    default:
      return end satisfies never;
  }
}

/**
 * Releases the lock. An error does not change the exit code, because the command has ended in time. A lock that is not
 * released ends with the session.
 */
async function released(handle: Held, report: ReportEvent): Promise<void> {
  try {
    await handle.release();
    report('released');
  } catch (error) {
    if (codeOf(error) !== 'LOCK_LOST') return printError(messageFor(error));
    report('lost');
  }
}

/** Closes the client, but does not delay the exit code if the cluster is unreachable. */
export async function closeClient(client: HoldfastClient): Promise<void> {
  await Promise.race([client.close(), moment()]);
}

const moment = (): Promise<void> => pause(closeTimeoutMs);

export const signalCode = (signal: NodeJS.Signals | undefined): number =>
  signal === undefined ? exitCodes.internal : convertProcessSignalToExitCode(signal);

/** Handles the signals that this process receives, from its start until `close`. */
export class Signals {
  readonly #abort: AbortController = new AbortController();
  readonly #came: Promise<undefined> = new Promise((resolve) => {
    this.#abort.signal.addEventListener('abort', () => resolve(undefined), { once: true });
  });
  readonly #listeners: readonly (readonly [ForwardedSignal, () => void])[];
  #first: ForwardedSignal | undefined;
  #forward: ((signal: ForwardedSignal) => void) | undefined;

  constructor() {
    this.#listeners = forwardedSignals.map((signal) => [signal, () => this.#take(signal)] as const);
    for (const [signal, listener] of this.#listeners) process.on(signal, listener);
  }

  /** The first signal that arrived, if any. */
  get first(): ForwardedSignal | undefined {
    return this.#first;
  }

  /** Aborts at the first signal, which ends the wait for a lock. */
  get aborted(): AbortSignal {
    return this.#abort.signal;
  }

  /** Resolves at the first signal. */
  get came(): Promise<undefined> {
    return this.#came;
  }

  /** Passes all later signals to `forward`. */
  forwardTo(forward: (signal: ForwardedSignal) => void): void {
    this.#forward = forward;
  }

  close(): void {
    for (const [signal, listener] of this.#listeners) process.off(signal, listener);
  }

  #take(signal: ForwardedSignal): void {
    this.#first ??= signal;
    this.#abort.abort(signal);
    this.#forward?.(signal);
  }
}
