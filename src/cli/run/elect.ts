import type { ElectionView, Leadership } from '../../api/election/index.ts';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { codeOf } from '../../platform/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { CommandFailure, exitCodes, inPlainWords, messageFor, usageFailure } from '../output/exit-codes.ts';
import { isReporting, outputTaken, print, printError, printJson, type ReportFlags } from '../output/output.ts';
import { shownTime } from '../output/times.ts';
import { visible } from '../output/visible.ts';
import { closeClient, graceMsOf, pollIntervalMs, Signals, signalCode } from './lock.ts';
import { whyKilled } from './loss-text.ts';
import { SupervisedCommand, type SupervisedEnd, unguardedText } from './supervised-command.ts';
import { terminalUse } from './terminal.ts';
import { reportWait } from './wait-report.ts';
import { SpareWatchdog } from './watchdog-process.ts';

export interface ElectFlags extends ClientFlags, ReportFlags {
  readonly value?: string;
  readonly once?: boolean;
  readonly observe?: boolean;
  /** Milliseconds. */
  readonly ttl: number;
  /** Milliseconds; see `LockFlags`. */
  readonly grace?: number;
  /** Milliseconds. */
  readonly retryDelay: number;
}

/** Runs a command whenever this process leads, or prints the leaders with `--observe`. Returns the exit code. */
export async function elect(name: string, words: readonly string[], flags: ElectFlags): Promise<number> {
  const [command, ...args] = words;
  if (flags.observe === true) {
    if (command !== undefined) throw usageFailure('--observe runs no command');
    return await observe(name, flags);
  }
  if (command === undefined) throw usageFailure('expected a command after --, or --observe');
  const graceMs = graceMsOf(flags);
  const signals = new Signals();
  const watchdog = new SpareWatchdog();
  try {
    const watchdogReady = watchdog.start();
    const connecting = connectWith(flags, { sessionTtl: flags.ttl });
    const client = await Promise.race([connecting, signals.came]);
    if (client === undefined) return signalCode(signals.first);
    try {
      await Promise.race([watchdogReady, signals.came]);
      return await new ElectRunner(client, { name, command, args, graceMs, flags, watchdog }, signals).run();
    } finally {
      await closeClient(client);
    }
  } finally {
    await watchdog.close();
    signals.close();
  }
}

async function observe(name: string, flags: ElectFlags): Promise<number> {
  await using client = await connectWith(flags);
  for await (const view of client.createElection(name).observe()) {
    if (flags.json === true) printJson(view);
    else print(leaderLine(view));
    if (!(await outputTaken())) break;
  }
  return 0;
}

/** What `--observe` prints. The value comes from the leader. */
export function leaderLine(view: ElectionView): string {
  if (view.leader === null) return `${view.index}  nobody leads`;
  const { index, leader, token, value, since } = view;
  return visible([index, leader, `token ${token}`, `since ${shownTime(since)}`, JSON.stringify(value)].join('  '));
}

interface Work {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly graceMs: number;
  readonly flags: ElectFlags;
  readonly watchdog: SpareWatchdog;
}

/** The command of a term could not be started or has failed. The message is printed. */
class TermFailure extends Error {}

/** Campaigns, and runs the command in each term. */
class ElectRunner {
  readonly #client: HoldfastClient;
  readonly #work: Work;
  readonly #signals: Signals;
  /** Exit code of the last term. */
  #code: number = exitCodes.internal;
  /** Aborts when the current campaign ends. */
  #campaign = new AbortController();
  /** Exit code of the term that a signal ended. */
  #codeAtSignal: number | undefined;

  constructor(client: HoldfastClient, work: Work, signals: Signals) {
    this.#client = client;
    this.#work = work;
    this.#signals = signals;
  }

  async run(): Promise<number> {
    const { name, flags } = this.#work;
    this.#reportWait();
    try {
      await this.#client.createElection(name).run({
        value: flags.value,
        again: flags.once !== true,
        retryDelay: flags.retryDelay,
        signal: this.#signals.aborted,
        onError: (error) => this.#report(error),
        lead: async (leadership) => await this.#lead(leadership),
      });
    } catch (error) {
      if (codeOf(error) === 'LOCK_LOST') return exitCodes.lost;
      if (!(error instanceof TermFailure)) throw error;
      printError(error.message);
    } finally {
      this.#campaign.abort();
    }
    const { first } = this.#signals;
    return first === undefined ? this.#code : (this.#codeAtSignal ?? signalCode(first));
  }

  /** Tells a person who leads, until this process does. */
  #reportWait(): void {
    const { name, flags } = this.#work;
    if (!isReporting(flags)) return;
    this.#campaign = new AbortController();
    void reportWait(this.#client, [name], this.#campaign.signal);
  }

  async #lead(leadership: Leadership): Promise<void> {
    this.#campaign.abort();
    const { name, fencingToken } = leadership;
    if (isReporting(this.#work.flags)) printError(`leading ${JSON.stringify(name)} (token ${fencingToken})`);
    try {
      await this.#serveTerm(leadership);
    } finally {
      const campaignsAgain = this.#work.flags.once !== true && this.#signals.first === undefined;
      if (campaignsAgain) {
        void this.#work.watchdog.start();
        this.#reportWait();
      }
    }
  }

  async #serveTerm(leadership: Leadership): Promise<void> {
    const report = this.#eventPrinterOf(leadership);
    report('elected', { value: leadership.value, deadlineMs: Math.floor(Date.now() + leadership.remaining()) });
    const end = await this.#guarded(leadership);
    this.#code = codeFor(end);
    if (this.#signals.first !== undefined) this.#codeAtSignal = this.#code;
    report(leadership.signal.aborted ? 'lost' : 'ended', { exitCode: this.#code });
    if (end.kind === 'unguarded') {
      throw new CommandFailure(exitCodes.internal, unguardedText());
    }
    if (end.kind === 'exited' && end.cause !== 'itself') {
      const { name, fencingToken } = leadership;
      const shown = `leadership of ${JSON.stringify(name)} (token ${fencingToken})`;
      printError(`${shown} was lost; the command was killed${whyKilled(leadership)}`);
    } else if (this.#code !== 0 && this.#signals.first === undefined) {
      throw new TermFailure(
        end.kind === 'failed' ? inPlainWords(end.text) : `the command ended with exit code ${this.#code}`,
      );
    }
  }

  async #guarded(leadership: Leadership): Promise<SupervisedEnd> {
    const { command, args, graceMs, watchdog } = this.#work;
    const ours = {
      HOLDFAST_LOCK_NAME: leadership.name,
      HOLDFAST_LOCK_TOKEN: String(leadership.fencingToken),
      HOLDFAST_LOCK_DEADLINE_MS: String(Math.floor(Date.now() + leadership.remaining())),
      HOLDFAST_ELECTION_VALUE: leadership.value,
    };
    const environment = { ...process.env, ...ours };
    const pollMs = pollIntervalMs(leadership);
    // The command gets the terminal only on demand, because Ctrl-C must reach this process and end the whole campaign.
    const terminal = terminalUse() === undefined ? undefined : 'on-demand';
    const run = { command, args, environment, graceMs, pollIntervalMs: pollMs, terminal } as const;
    const running = new SupervisedCommand(leadership, run, watchdog.take());
    // The command must also get a signal that arrived between the election and its start.
    if (this.#signals.first !== undefined) running.forward(this.#signals.first);
    this.#signals.forwardTo((signal) => running.forward(signal));
    return await running.ended;
  }

  /** Called before the next campaign. */
  #report(error: unknown): void {
    // An internal error must end the program.
    if (error instanceof CommandFailure) throw error;
    printError(`${error instanceof TermFailure ? error.message : messageFor(error)}; this process campaigns again`);
  }

  #eventPrinterOf({ name, fencingToken: token }: Leadership) {
    return (event: 'elected' | 'lost' | 'ended', more: Readonly<Record<string, unknown>>): void => {
      if (this.#work.flags.json === true) process.stderr.write(`${JSON.stringify({ event, name, token, ...more })}\n`);
    };
  }
}

function codeFor(end: SupervisedEnd): number {
  switch (end.kind) {
    case 'failed':
      return end.code === 'ENOENT' ? exitCodes.notFound : exitCodes.notExecutable;
    case 'unguarded':
      return exitCodes.internal;
    case 'exited':
      return end.code ?? signalCode(end.signal);
    default:
      return end satisfies never;
  }
}
