/** A part of a text that a user chose. */
export interface TextRun {
  readonly text: string;
  /** Whether `text` stands for a character that would be invisible, or would rearrange its surroundings. */
  readonly isEscape: boolean;
}

/**
 * Control characters, invisible characters, bidirectional marks and unusual blanks, and blanks that cannot be noticed: at
 * the begin, at the end, and after another one.
 */
const unseen = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Cn}]|(?! )\p{Zs}|^ | $|(?<= ) /gu;

/** How many characters are shown of each end of a long name. */
const endLength = 30;

/** Names up to this many characters are shown whole. */
const wholeMax = 120;

/** Both ends of a long name. Undefined if it is shown whole: it is short, or one of `others` has the same ends. */
export function endsOf(name: string, others: readonly string[]): readonly [string, string] | undefined {
  const characters = [...name];
  if (characters.length <= wholeMax) return undefined;
  const [head, tail] = [characters.slice(0, endLength).join(''), characters.slice(-endLength).join('')];
  const hasTwin = others.some((other) => other !== name && other.startsWith(head) && other.endsWith(tail));
  return hasTwin ? undefined : [head, tail];
}

/** Splits a text so that two different texts never look the same because of invisible characters. */
export function visibleRuns(text: string): readonly TextRun[] {
  const runs: TextRun[] = [];
  let end = 0;
  for (const { 0: found, index } of text.matchAll(unseen)) {
    if (index > end) runs.push({ text: text.slice(end, index), isEscape: false });
    runs.push({ text: `\\u{${(found.codePointAt(0) ?? 0).toString(16)}}`, isEscape: true });
    end = index + found.length;
  }
  if (end < text.length) runs.push({ text: text.slice(end), isEscape: false });
  return runs;
}
