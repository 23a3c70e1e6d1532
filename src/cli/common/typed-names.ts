import { optionAdvice } from '../../platform/index.ts';

/** Returns what the user typed for an option of the library: a flag, a variable, or a place in a file. */
export type NameOf = (option: string) => string | undefined;

/** Options that are also ordinary words. They count as names only at the begin of a message. */
const words = new Set([
  'listen',
  'members',
  'join',
  'sealed',
  'advertise',
  'journal',
  'auth',
  'tls',
  'token',
  'endpoints',
]);

const isDuration = (option: string): boolean => /(?:Interval|Timeout|Ttl)$/.test(option);

/** Replaces the names of the library's options in an error message by those that the user typed. */
export function inTypedNames(message: string, nameOf: NameOf): string {
  const [, first = ''] = /^(?:limits\.)?(\w+)/.exec(message) ?? [];
  const [, tlsFile] = /^tls: (cert|key|ca): /.exec(message) ?? [];
  const named = message
    .replace(`. ${optionAdvice.share}`, '')
    .replace(/^limits\./, '')
    .replaceAll(optionAdvice.insecure, nameOf('insecure') ?? '--insecure')
    .replaceAll(optionAdvice.join, `pass ${nameOf('join') ?? '--join'}`)
    .replace(/\b[a-z]+(?:[A-Z][a-z]+)*\b/g, (word, at: number) => {
      const isName = words.has(word) ? at === 0 && /^\w+(?::|\.| must| is)/.test(message) : /[A-Z]/.test(word);
      const option = at === 0 && tlsFile !== undefined ? `tls.${tlsFile}` : word;
      return isName ? (nameOf(option) ?? word) : word;
    });
  // The library counts in milliseconds, and flags have a unit.
  return isDuration(first) ? named.replace(/(?<=(?:least|most|got) |\()(\d+)(?![\d.]| times)/g, '$1ms') : named;
}
