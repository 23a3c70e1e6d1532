/**
 * What the workers of one name tell each other. Each holds permits of the semaphore of that name, and the metadata of this
 * hold has its claims. So one read of the semaphore shows all workers and claims at the same moment. Processes of different
 * releases work together, so these formats must not change.
 */

import { partitionsMax } from '../../commands/index.ts';

/** The partitions that a worker has been granted, and those that it asks for, in ascending order. */
export interface Claims {
  readonly owns: readonly number[];
  readonly wants: readonly number[];
}

/** The metadata of a worker that gives up all its partitions. No claims are encoded with a blank. */
export const leaving = 'is leaving';

/** The metadata of a newcomer that calls the roll. Read as claims, it has none. */
export const calling = '-';

/** The claims of an admitted worker that has none. A worker with empty metadata is a newcomer. */
export const noClaims = '.';

/** Each character has four partitions as digits in base 3, so 4,096 fit into the metadata. */
const digitValues = [1, 3, 9, 27] as const;
const zeroCode = '.'.charCodeAt(0);

export function claimsText({ owns, wants }: Claims): string {
  const codes = Array.from({ length: Math.ceil((Math.max(-1, ...owns, ...wants) + 1) / 4) }, () => zeroCode);
  const add = (index: number, digit: number): void => {
    codes[index >> 2] = (codes[index >> 2] ?? 0) + digit * (digitValues[index % 4] ?? 0);
  };
  for (const index of wants) add(index, 1);
  for (const index of owns) add(index, 2);
  return String.fromCharCode(...codes);
}

/** The inverse of `claimsText`, for any text. It leaves out indexes from `count` on. */
export function claimsIn(text: string, count: number): Claims {
  const claims: { owns: number[]; wants: number[] } = { owns: [], wants: [] };
  for (let at = 0; at < text.length; at += 1) {
    let rest = text.charCodeAt(at) - zeroCode;
    for (let index = 4 * at; rest > 0 && index < Math.min(4 * at + 4, count); index += 1) {
      if (rest % 3 > 0) claims[rest % 3 === 1 ? 'wants' : 'owns'].push(index);
      rest = Math.floor(rest / 3);
    }
  }
  return claims;
}

/** What the metadata of a worker means, for people. */
export function claimsInWords(text: string): string {
  if (text === leaving) return 'a worker is leaving';
  if (text === calling) return 'a worker is joining';
  const { owns, wants } = claimsIn(text, partitionsMax);
  const owned = owns.length === 0 ? 'no partition' : `partitions ${rangesOf(owns)}`;
  return `a worker owns ${owned}${wants.length === 0 ? '' : `, and asks for ${rangesOf(wants)}`}`;
}

/** Ascending indexes, such as `0-3 7`. */
function rangesOf(indexes: readonly number[]): string {
  const firsts = indexes.filter((index, at) => indexes[at - 1] !== index - 1);
  const lasts = indexes.filter((index, at) => indexes[at + 1] !== index + 1);
  return firsts.map((first, at) => (first === lasts[at] ? first : `${first}-${lasts[at]}`)).join(' ');
}
