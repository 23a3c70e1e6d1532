import type { Logger } from 'holdfast';
import { pino } from 'pino';

/** Passes each entry to `write` at once, as a line of JSON. */
export const lineLogger = (level: 'debug' | 'info', write: (line: string) => void): Logger =>
  pino({ level, base: null, timestamp: false }, { write: (line) => write(line.trimEnd()) });
