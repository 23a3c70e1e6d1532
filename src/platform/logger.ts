import { inspect } from 'node:util';
import { messageOf } from './thrown.ts';

/** The default logger. It discards everything. `report` recognizes it and emits process warnings instead. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};

/**
 * The default logger of test clusters. With it, `report` emits only errors as process warnings, because tests cause
 * partitions on purpose.
 */
export const testLogger: Logger = { ...silentLogger };

/** An event that must not be lost if there is no logger. */
export interface Report {
  readonly logLevel: 'info' | 'warn' | 'error';
  readonly text: string;
  /** The thrown value, if any. */
  readonly err?: unknown;
  /** The subject of the event, such as `{ lock: 'x' }`. */
  readonly about: Readonly<Record<string, unknown>>;
}

/**
 * Writes to the logger. Without a logger it emits a process warning, which Node prints. It never throws and never ends
 * the process, because other locks and a vote in the cluster depend on the process.
 */
export const report = (logger: Logger, event: Report): void => {
  const { logLevel, text, err, about } = event;
  // Anything can be thrown, also undefined.
  const isThrown = 'err' in event;
  const isPrinted = logger === silentLogger || (logger === testLogger && logLevel === 'error');
  if (!isPrinted) return logger[logLevel](isThrown ? { err, ...about } : about, text);
  const subject = Object.entries(about).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  const message = `${text} (${subject.join(', ')})${isThrown ? `: ${messageOf(err)}` : ''}`;
  process.emitWarning(message, { type: warningType, ...(isThrown ? { detail: inspect(err) } : {}) });
};

const warningType = 'HoldfastWarning';

/**
 * Wraps a user's logger, so that its exceptions do not reach the calling code, where they could stop a node. Only the
 * first exception is reported.
 */
export const guardedLogger = (logger: Logger): Logger => {
  if (logger === silentLogger) return logger;
  let isReported = false;
  const guarded =
    (logLevel: keyof Logger) =>
    (fields: object, text: string): void => {
      try {
        logger[logLevel](fields, text);
      } catch (err) {
        if (isReported) return;
        isReported = true;
        report(silentLogger, { logLevel: 'error', text: 'the logger threw', err, about: { level: logLevel, text } });
      }
    };
  return { debug: guarded('debug'), info: guarded('info'), warn: guarded('warn'), error: guarded('error') };
};

/** A logger with the methods of pino. */
export interface Logger {
  debug(context: object, text: string): void;
  info(context: object, text: string): void;
  warn(context: object, text: string): void;
  error(context: object, text: string): void;
}
