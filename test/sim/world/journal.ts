import type { Logger } from '../../../src/platform/index.ts';
import type { VirtualTime } from '../../../src/testing/index.ts';
import { Trace } from '../trace.ts';
import { Violation } from '../violation.ts';

interface Line {
  readonly at: number;
  readonly text: string;
  readonly isLog: boolean;
}

/** How many lines of each kind a story has. */
const linesMax = { notes: 400, logs: 120 };

/** Log lines of every connection, which would hide all others. */
const routine = /: (a link to a|a node serves this client|a client)|waits until all first members agree/;

/** What happened in a run: its story, how often each event occurred, and which rules were violated. */
export class Journal {
  readonly counts: Map<string, number> = new Map();
  /** The first violation of each rule, in their order. */
  readonly violations: Map<string, string> = new Map();
  /** Single messages and writes, which are too many for the story. Its hash also covers the story. */
  readonly trace: Trace = new Trace();
  /** What has ended the run. */
  error: Error | undefined;
  readonly #time: VirtualTime;
  readonly #lines: Line[] = [];
  /** By rule: how many lines there were at its violation. */
  readonly #lengths = new Map<string, number>();
  #moment = 0;
  #isClosed = false;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  get lines(): readonly string[] {
    return this.#lines.map(shown);
  }

  /** The last notes before the violation of a rule, and between them the last different lines of the logs. */
  storyOf(rule: string): readonly string[] {
    const lines = this.#lines.slice(0, this.#lengths.get(rule));
    const notes = lines.filter(({ isLog }) => !isLog);
    const latest = new Map(lines.map((line) => [line.text, line]));
    const logs = lines.filter((line) => line.isLog && latest.get(line.text) === line && !routine.test(line.text));
    const kept = new Set([...notes.slice(-linesMax.notes), ...logs.slice(-linesMax.logs)]);
    return lines.filter((line) => kept.has(line)).map(shown);
  }

  /** A number that rises with each call. It orders events of the same millisecond. */
  moment(): number {
    this.#moment += 1;
    return this.#moment;
  }

  /** Something that the simulator has done or seen. */
  note(...parts: readonly (string | object)[]): void {
    this.#add(parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part))).join(' '), false);
  }

  /** Something that an application has seen. */
  observe(text: string): void {
    this.note('    ->', text);
  }

  /** A line of the log of a process. */
  logged(name: string, line: string, context: object = {}): void {
    this.#add(`${name}: ${line} ${Object.keys(context).length > 0 ? JSON.stringify(context) : ''}`, true);
  }

  loggerOf(name: string): Logger {
    const log = (context: object, text: string): void => this.logged(name, text, context);
    return { debug: log, info: log, warn: log, error: log };
  }

  /** With `detail`, the event is also a line of the story. */
  count(event: string, detail?: string): void {
    if (!this.#isClosed) this.counts.set(event, this.countOf(event) + 1);
    this.trace.foldAll([event]);
    if (detail !== undefined) this.note(`${event}: ${detail}`);
  }

  countOf(event: string): number {
    return this.counts.get(event) ?? 0;
  }

  /** The run goes on, so that this violation does not hide those of other rules. */
  violate(rule: string, text: string): void {
    if (this.violations.has(rule) || (this.#isClosed && rule !== 'exception')) return;
    this.violations.set(rule, text);
    this.note(`VIOLATION of ${rule}: ${text}`);
    this.#lengths.set(rule, this.#lines.length);
  }

  /** Ends the run. A check inside a turn of a node needs this, because the node would handle its error like its own. */
  fail(error: unknown): void {
    if (this.error !== undefined) return;
    this.error = error instanceof Error ? error : new Error(String(error));
    if (error instanceof Violation) this.violate(error.rule, error.message.slice(`${error.rule}: `.length));
    else this.violate('exception', String(error));
  }

  /** The run is over. What the closing of the world does to its processes is not counted or judged, except exceptions. */
  close(): void {
    this.#isClosed = true;
  }

  #add(text: string, isLog: boolean): void {
    this.#lines.push({ at: this.#time.now, text, isLog });
    this.trace.foldAll([this.#time.now, isLog ? '' : text]);
  }
}

const shown = ({ at, text, isLog }: Line): string =>
  `${(at / 1_000).toFixed(3).padStart(8)} ${isLog ? '        ' : ''}${text}`;
