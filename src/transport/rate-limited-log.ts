import { type Clock, LogLimit } from '../platform/index.ts';
import type { Refused } from './transport.ts';

/** The part of a pino-compatible logger that the transport uses. */
export interface TransportLogger {
  debug(fields: object, text: string): void;
  info(fields: object, text: string): void;
  warn(fields: object, text: string): void;
}

export const silentLogger: TransportLogger = { debug: () => {}, info: () => {}, warn: () => {} };

interface Notice {
  readonly kind: string;
  readonly subject: string;
  readonly text: string;
}

const periodMs = 60_000;
const subjectsMax = 1_000;

/** Maximum number of lines of one kind in a minute. An attacker can have any number of IPv6 addresses. */
const linesMax = 1_000;

/**
 * Logs events that other hosts cause. Each kind and subject is logged at most once per minute, so that a flood of them
 * cannot fill the disk.
 */
export class RateLimitedLog {
  readonly #logger: TransportLogger;
  readonly #clock: Clock;
  readonly #bySubject = new LogLimit({ periodMs, keysMax: subjectsMax });
  readonly #byKind = new LogLimit({ periodMs, linesMax });

  constructor(logger: TransportLogger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
  }

  /** `subject` is the address or node id of the peer. */
  warn(kind: string, subject: string, text: string): void {
    this.#say('warn', { kind, subject, text });
  }

  /** Like `warn`, for what needs no action. */
  info(kind: string, subject: string, text: string): void {
    this.#say('info', { kind, subject, text });
  }

  /**
   * A handshake was refused. `NOT_READY` is not a warning, because it is normal when a cluster starts for the first
   * time.
   */
  refused(kind: string, subject: string, { code, text, isExpected }: Refused): void {
    const logLevel = code === 'NOT_READY' || isExpected === true ? 'debug' : 'warn';
    this.#say(logLevel, { kind: `${kind}:${code}`, subject, text });
  }

  #say(logLevel: keyof TransportLogger, { kind, subject, text }: Notice): void {
    const key = `${kind} ${subject}`;
    const now = this.#clock.now();
    // A line that only the limit of its kind refuses must not begin a period of its subject.
    if (this.#bySubject.hasRoom(now, key) && !this.#byKind.admit(now, kind)) return;
    const suppressed = this.#bySubject.refusedLines(key);
    if (this.#bySubject.admit(now, key)) this.#logger[logLevel]({ kind, peer: subject, suppressed }, printable(text));
  }
}

const textCharsMax = 512;

/**
 * Replaces control and formatting characters, and cuts `text` to 512 characters, so that text from a peer cannot
 * manipulate a terminal.
 */
export const printable = (text: string): string => text.slice(0, textCharsMax).replace(/\p{C}/gu, '?');
