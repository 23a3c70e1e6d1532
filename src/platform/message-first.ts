import { inspect } from 'node:util';
import type { Logger } from './logger.ts';

/** A logger whose methods take the text before the fields, such as `console` and those of winston and log4js. */
export interface MessageFirstLogger {
  debug(text: string, fields: object): unknown;
  info(text: string, fields: object): unknown;
  warn(text: string, fields: object): unknown;
  error(text: string, fields: object): unknown;
}

/**
 * Adapts a logger whose methods take the text first, for the option `logger`. Errors are passed so that JSON has their
 * message and stack. Loggers of pino and bunyan need no adapter.
 *
 * @example
 * ```ts
 * await using node = await Holdfast.open({ dataDir: './.data', logger: messageFirst(console) });
 * ```
 * @throws Synchronously: a TypeError if a method is missing.
 */
export const messageFirst = (logger: MessageFirstLogger): Logger => {
  const missing = logLevels.filter((logLevel) => typeof logger?.[logLevel] !== 'function');
  if (missing.length > 0) {
    const text = `messageFirst(logger): the logger has no method ${missing.join(', ')}`;
    throw Object.assign(new TypeError(text), { code: 'INVALID_ARGUMENT' });
  }
  const log =
    (logLevel: keyof MessageFirstLogger) =>
    (fields: object, text: string): void => {
      logger[logLevel](
        text,
        Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, readable(value)])),
      );
    };
  return { debug: log('debug'), info: log('info'), warn: log('warn'), error: log('error') };
};

const logLevels = ['debug', 'info', 'warn', 'error'] as const;

/** The message and stack of an error are not enumerable, so JSON would not have them. `console` prints it as before. */
const readable = (value: unknown): unknown => {
  if (!Error.isError(value)) return value;
  const { name, message, stack } = value;
  return Object.defineProperty({ ...value, name, message, stack }, inspect.custom, { value: () => value });
};
