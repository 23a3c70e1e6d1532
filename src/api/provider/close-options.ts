import {
  isAbortSignal,
  isMeantAsOptions,
  type Logger,
  report,
  warnOfBareValue,
  warnOnce,
} from '../../platform/index.ts';
import type { GraceOptions } from './lock-provider.ts';

/**
 * Warns of what `close` ignores. A misspelt grace period frees locks while their work is running. It is no error, because a
 * provider must close in any case.
 */
export function warnOfCloseOptions(options: GraceOptions, known: readonly string[], logger: Logger): void {
  if (isMeantAsOptions(options)) warnOfBareValue('close', options, known);
  if (typeof options !== 'object') return;
  if (options.signal !== undefined && !isAbortSignal(options.signal)) {
    warnOnce('close ignores this value of signal: pass an AbortSignal');
  }
  if (known.includes('leave') && typeof (Reflect.get(options, 'leave') ?? false) !== 'boolean') {
    warnOnce('close ignores this value of leave: pass true or false');
  }
  const ignored = Object.keys(options).filter((key) => !known.includes(key));
  if (ignored.length === 0) return;
  const text = `close ignores the unknown option ${ignored.map((key) => JSON.stringify(key)).join(', ')}`;
  report(logger, { logLevel: 'warn', text, about: { known: known.join(', ') } });
}
