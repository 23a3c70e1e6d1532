import { brokenExclusionIn } from '../support/exclusion.ts';
import { monotonicNow, until } from '../support/waiting.ts';

/** A time in which a caller certainly had a lock, by `monotonicNow`. */
interface Hold {
  readonly caller: number;
  readonly lock: string;
  readonly token: number;
  readonly from: number;
  readonly to: number;
}

/** A delay of the event loop of a process. If it had little processor time meanwhile, the machine was overloaded. */
interface Stall {
  readonly ms: number;
  readonly processorMs: number;
}

/** What programs/joining.mjs prints. */
export type FleetLine =
  | ({ readonly kind: 'hold' } & Hold)
  | { readonly kind: 'served'; readonly at: number }
  | { readonly kind: 'role'; readonly role: string }
  | { readonly kind: 'cluster'; readonly clusterId: string }
  | ({ readonly kind: 'stall' } & Stall)
  | { readonly kind: 'closed'; readonly ms: number }
  | { readonly kind: 'log' | 'lost' | 'error'; readonly text: string };

/** A time without a grant. */
export interface Outage {
  readonly ms: number;
  readonly text: string;
  /** Its end, by `monotonicNow`. */
  readonly to: number;
}

interface Succession {
  readonly former: Hold;
  readonly next: Hold;
}

const noOutage: Outage = { ms: 0, text: 'none', to: 0 };

const shownLines = 200;

/** How much of the log is shown before and after an outage or a loss. A session ends ten seconds after the cause. */
const shownMs = { before: 15_000, after: 3_000 };

const printed = (lines: readonly { readonly text: string }[]): string =>
  `\n${lines.map(({ text }) => text).join('\n')}\n`;

/** What the processes of a fleet have reported. */
export class FleetRecord {
  readonly holds: (Hold & { readonly name: string })[] = [];
  readonly clusterIds: Set<string> = new Set();
  readonly lostHandles: string[] = [];
  /** Calls that have failed. */
  readonly errors: string[] = [];
  /** How long each `close()` took. */
  readonly closings: { readonly name: string; readonly ms: number }[] = [];
  /** Of the running processes. */
  readonly roles: Map<string, string> = new Map();
  /** The longest time in which an open session did not get a free lock. It counts from the first grant of its process. */
  longestOutage: Outage = noOutage;
  longestStall: Stall & { readonly name: string } = { name: 'none', ms: 0, processorMs: 0 };
  /** For each running process, the time at which it last got a free lock. */
  readonly #servedAt: Map<string, number | undefined> = new Map();
  readonly #log: { readonly at: number; readonly text: string }[] = [];
  readonly #startedAt: number = monotonicNow();
  /** When a handle was lost or a call failed for the first time. */
  #firstHarmAt: number | undefined;

  started(name: string): void {
    this.#servedAt.set(name, undefined);
  }

  /** The process is told to end. If it still waits, it has had an outage until now. */
  ending(name: string): void {
    this.#served(name, monotonicNow());
    this.#servedAt.delete(name);
    this.roles.delete(name);
  }

  add(name: string, line: FleetLine): void {
    switch (line.kind) {
      case 'hold':
        return void this.holds.push({ ...line, name });
      case 'served':
        return this.#served(name, line.at);
      case 'cluster':
        return void this.clusterIds.add(line.clusterId);
      case 'role':
        if (this.#servedAt.has(name)) this.roles.set(name, line.role);
        return this.note(name, `is a ${line.role}`);
      case 'closed':
        this.closings.push({ name, ms: line.ms });
        return this.note(name, `has closed in ${line.ms} ms`);
      case 'stall':
        if (line.ms > this.longestStall.ms) this.longestStall = { ...line, name };
        return this.note(name, `was ${line.ms} ms late, and had ${line.processorMs} ms of processor time meanwhile`);
      case 'lost':
        this.#firstHarmAt ??= monotonicNow();
        this.lostHandles.push(`${name}: ${line.text}`);
        return this.note(name, `lost ${line.text}`);
      case 'error':
        this.#firstHarmAt ??= monotonicNow();
        this.errors.push(`${name}: ${line.text}`);
        return this.note(name, line.text);
      case 'log':
        return this.note(name, line.text);
      default:
        line satisfies never;
    }
  }

  /** The running processes in this role. */
  with(role: string): readonly string[] {
    return [...this.roles.keys()].filter((name) => this.roles.get(name) === role).sort();
  }

  /** Waits until this many running processes are voters, and returns how long that took, in milliseconds. */
  async untilVoters(count: number, withinMs?: number): Promise<number> {
    const from = performance.now();
    await until(`${count} voters`, () => this.with('voter').length >= count, withinMs);
    return Math.round(performance.now() - from);
  }

  /** Waits for this many further grants. */
  async untilGranted(count: number, withinMs?: number): Promise<void> {
    const wanted = this.holds.length + count;
    await until(`${count} grants`, () => this.holds.length >= wanted, withinMs);
  }

  /** The number of callers of a process that have got a lock after this time. */
  callersSince(time: number, name: string): number {
    return new Set(this.holds.flatMap((hold) => (hold.name === name && hold.from > time ? [hold.caller] : []))).size;
  }

  /** Adds a line to the log, unless the process only repeats itself. */
  note(name: string, text: string): void {
    if (this.#log.at(-1)?.text.endsWith(` ${name} ${text}`)) return;
    const at = monotonicNow();
    this.#log.push({ at, text: `${this.#seconds(at)} ${name} ${text}` });
  }

  linesWith(words: string): readonly string[] {
    return this.#log.map(({ text }) => text).filter((text) => text.includes(words));
  }

  /** The last log lines of all processes, for the message of a failure. */
  get log(): string {
    return printed(this.#log.slice(-shownLines));
  }

  /** The log lines around the first lost handle or failed call. The last lines if there was none. */
  get logOfFirstHarm(): string {
    return this.#firstHarmAt === undefined ? this.log : this.logAround({ ms: 0, to: this.#firstHarmAt });
  }

  /** The log lines from shortly before an outage until shortly after it. */
  logAround({ ms, to }: Pick<Outage, 'ms' | 'to'>): string {
    return printed(this.#log.filter(({ at }) => at >= to - ms - shownMs.before && at <= to + shownMs.after));
  }

  /** The time from the start of the fleet to its first grant, in milliseconds. */
  get firstGrantMs(): number {
    return this.holds.reduce((first, { from }) => Math.min(first, from), Number.POSITIVE_INFINITY) - this.#startedAt;
  }

  /** Describes each hold that began before another one of its lock had ended. */
  get overlaps(): readonly string[] {
    return brokenExclusionIn(this.holds).overlaps;
  }

  /** Describes each hold whose token is not above those of the former ones of its lock. */
  get fallingTokens(): readonly string[] {
    return brokenExclusionIn(this.holds).fallingTokens;
  }

  /** The longest time between two holds of a lock that the callers compete for. */
  get longestIdleLock(): Outage {
    return this.#successions.reduce(
      (longest, { former, next }) => this.#longer(longest, `nobody got ${next.lock}`, former.to, next.from),
      noOutage,
    );
  }

  /** Each hold with the former one of its lock. */
  get #successions(): readonly Succession[] {
    const last = new Map<string, Hold>();
    const successions: Succession[] = [];
    for (const next of this.holds.toSorted((one, other) => one.from - other.from)) {
      const former = last.get(next.lock);
      if (former !== undefined) successions.push({ former, next });
      last.set(next.lock, next);
    }
    return successions;
  }

  #served(name: string, at: number): void {
    if (!this.#servedAt.has(name)) return;
    const from = this.#servedAt.get(name) ?? at;
    this.#servedAt.set(name, at);
    this.longestOutage = this.#longer(this.longestOutage, `${name} did not get a free lock`, from, at);
  }

  #longer(longest: Outage, what: string, from: number, to: number): Outage {
    if (to - from <= longest.ms) return longest;
    return { ms: Math.round(to - from), text: `${what} from ${this.#seconds(from)} to ${this.#seconds(to)}`, to };
  }

  #seconds(time: number): string {
    return `${((time - this.#startedAt) / 1_000).toFixed(2)} s`;
  }
}
