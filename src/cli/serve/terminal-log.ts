import { type Style, styled } from '../output/output.ts';
import { localTime } from '../output/times.ts';
import { visible } from '../output/visible.ts';

/** The methods of a logger that `holdfast serve` uses. */
export interface NodeLog {
  debug(context: object, text: string): void;
  info(context: object, text: string): void;
  warn(context: object, text: string): void;
  error(context: object, text: string): void;
  fatal(context: object, text: string): void;
}

const bySeverity = ['debug', 'info', 'warn', 'error', 'fatal'] as const;
type LogLevel = (typeof bySeverity)[number];

const styles: Readonly<Record<LogLevel, Style | undefined>> = {
  debug: 'quiet',
  info: undefined,
  warn: 'warning',
  error: 'bad',
  fatal: 'bad',
};

/** Fields that every line would repeat. */
const omitted = new Set(['node', 'nodeId', 'pid']);

/** The log of a node for a person on a terminal: a line for each message, with its time and its short fields. */
export class TerminalLog implements NodeLog {
  readonly #write: (text: string) => void;
  readonly #lowest: number;
  #last = '';

  /** `logLevel`: the lowest one that is shown, or `silent`. */
  constructor(write: (text: string) => void, logLevel: LogLevel | 'silent') {
    this.#write = write;
    this.#lowest = logLevel === 'silent' ? bySeverity.length : bySeverity.indexOf(logLevel);
  }

  readonly debug = (context: object, text: string): void => this.#log('debug', context, text);
  readonly warn = (context: object, text: string): void => this.#log('warn', context, text);
  readonly error = (context: object, text: string): void => this.#log('error', context, text);
  readonly fatal = (context: object, text: string): void => this.#log('fatal', context, text);

  readonly info = (context: object, text: string): void => {
    if (!isDetail(context)) this.#log('info', context, text);
  };

  /** Prints a message for the user, unless the log has just shown it. */
  tell(text: string): void {
    if (text !== this.#last) this.#line(text, 'bad');
  }

  #log(logLevel: LogLevel, context: object, text: string): void {
    if (bySeverity.indexOf(logLevel) < this.#lowest) return;
    const fields = Object.entries(context).flatMap(([name, value]) =>
      text.includes(String(value)) ? [] : shownField(name, value),
    );
    this.#last = text;
    this.#line(fields.length === 0 ? text : `${text} (${fields.join(', ')})`, styles[logLevel]);
  }

  #line(text: string, style: Style | undefined): void {
    const time = styled('quiet', localTime(Date.now()).slice(-8));
    const shown = text.split('\n').map(visible).join('\n');
    this.#write(`${time}  ${style === undefined ? shown : styled(style, shown)}\n`);
  }
}

/**
 * Leaders, which `ServeReport` shows after the short time that an election takes; the id of the cluster; and that a
 * cluster of one node waits for no other node.
 */
const isDetail = (context: object): boolean =>
  'role' in context ||
  'clusterId' in context ||
  ('members' in context && Object.keys(Object(context.members)).length === 1);

function shownField(name: string, value: unknown): readonly string[] {
  if (omitted.has(name) || value === undefined) return [];
  if (value instanceof Error) return [value.message];
  const shown = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  if (typeof value !== 'object' || value === null) return [`${shown} ${value}`];
  const pairs = Object.entries(value);
  // Such as the addresses of members.
  return pairs.every(([, each]) => typeof each === 'string')
    ? [`${shown} ${pairs.map((pair) => pair.join('=')).join(', ')}`]
    : [];
}
