import { partiesText } from '../../errors.ts';
import { type Clock, type Logger, report, type Timer } from '../../platform/index.ts';
import type { TerminationCause } from '../requests/reply-handler.ts';
import { escapeControls } from '../requests/termination-cause.ts';
import type { StateChanges } from '../state-changes.ts';

export interface LossLogDeps {
  readonly clock: Clock;
  readonly changes: Pick<StateChanges, 'defer'>;
  /** Without it nothing is logged. */
  readonly logger: Logger | undefined;
  /** Node id or client label. */
  readonly label: string;
}

/** Each kind of cause gets `linesMax` lines in a period, and one more at its end for the losses that were left out. */
const periodMs = 60_000;
const linesMax = 3;

/** How many locks a line names. */
const namesMax = 3;

/** The losses that share a line. */
interface Line {
  readonly cause: TerminationCause;
  readonly names: string[];
  count: number;
}

interface Period {
  readonly timer: Timer;
  lines: number;
  leftOut: Line | undefined;
}

/**
 * Logs the losses of a node's or client's own holds. Those of one change of state with one kind of cause share a line, which
 * is written after their holders were told.
 */
export class LossLog {
  readonly #deps: LossLogDeps;
  /** Both by `kindOf` the cause, of which there are only a few. */
  readonly #unwritten = new Map<string, Line>();
  readonly #periods = new Map<string, Period>();

  constructor(deps: LossLogDeps) {
    this.#deps = deps;
  }

  add(name: string, cause: TerminationCause): void {
    if (this.#deps.logger === undefined) return;
    const isFirst = this.#unwritten.size === 0;
    const kind = kindOf(cause);
    this.#unwritten.set(kind, joined(this.#unwritten.get(kind), { cause, names: [name], count: 1 }));
    if (isFirst) this.#afterHoldersAreTold(() => this.#writeAll());
  }

  /** Writes the counts of the losses that were left out, without waiting for the ends of their periods. */
  flush(): void {
    this.#afterHoldersAreTold(() => {
      for (const kind of [...this.#periods.keys()]) this.#endPeriod(kind);
    });
  }

  /** A logger may be slow. The inner call is queued behind all that the current change has to tell. */
  #afterHoldersAreTold(write: () => void): void {
    const { changes } = this.#deps;
    changes.defer(() => changes.defer(write));
  }

  #writeAll(): void {
    const lines = [...this.#unwritten];
    this.#unwritten.clear();
    for (const [kind, line] of lines) {
      const period = this.#periods.get(kind) ?? this.#beginPeriod(kind);
      period.lines += 1;
      if (period.lines > linesMax) period.leftOut = joined(period.leftOut, line);
      else this.#write(line, `lost ${shownLocks(line, '')}`);
    }
  }

  #beginPeriod(kind: string): Period {
    const timer = this.#deps.clock.after(periodMs, () => this.#endPeriod(kind));
    const period = { timer, lines: 0, leftOut: undefined };
    this.#periods.set(kind, period);
    return period;
  }

  #endPeriod(kind: string): void {
    const { timer, leftOut } = this.#periods.get(kind) ?? {};
    this.#periods.delete(kind);
    timer?.cancel();
    if (leftOut !== undefined)
      this.#write(leftOut, `lost ${shownLocks(leftOut, 'more ')} in the last minute; the first`);
  }

  /** A program that closes with locks, abandons them or passes on their tickets knows that. So only its own logger hears of it. */
  #write({ cause, count }: Line, what: string): void {
    const { reason, finding } = cause;
    const { logger, label } = this.#deps;
    const about = { label: escapeControls(label), reason, lost: count };
    const text = escapeControls(`${what}: ${cause.text}${partiesText(cause)}`);
    if (reason === 'handed-over' || finding === 'abandoned') logger?.info(about, text);
    else if (reason === 'closed') logger?.warn(about, text);
    else if (logger !== undefined) report(logger, { logLevel: 'warn', text, about });
  }
}

const kindOf = ({ reason, finding = '' }: TerminationCause): string => `${reason} ${finding}`;

function joined(line: Line | undefined, more: Line): Line {
  if (line === undefined) return more;
  line.count += more.count;
  line.names.push(...more.names.slice(0, namesMax - line.names.length));
  return line;
}

/** Such as `lock "a"`, or `5 locks ("a", "b", "c", ...)`. */
function shownLocks({ names, count }: Line, more: '' | 'more '): string {
  const list = names.map((name) => JSON.stringify(name)).join(', ');
  if (count === 1) return more === '' ? `lock ${list}` : `1 more lock (${list})`;
  return `${count} ${more}locks (${list}${count > names.length ? ', ...' : ''})`;
}
