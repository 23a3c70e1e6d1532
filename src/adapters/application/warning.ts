import { report, silentLogger } from '../../platform/index.ts';

/** Emits a process warning, for mistakes that must show even if the application has no log. */
export const warn = (text: string, about: Readonly<Record<string, unknown>>): void =>
  report(silentLogger, { logLevel: 'warn', text, about });
