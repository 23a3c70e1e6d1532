/**
 * Escapes control characters and invisible ones. Bidirectional marks in a name could otherwise rearrange the whole
 * line.
 */
export const visible = (text: string): string =>
  text.replace(unseen, (found) => `\\u{${(found.codePointAt(0) ?? 0).toString(16)}}`);

/** JSON in which the same characters are escaped, so that it means the same. */
export const visibleJson = (value: unknown): string =>
  JSON.stringify(value).replace(unseen, (found) =>
    Array.from({ length: found.length }, (_, at) => escaped(found.charCodeAt(at))).join(''),
  );

const unseen = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

const escaped = (unit: number): string => `\\u${unit.toString(16).padStart(4, '0')}`;
