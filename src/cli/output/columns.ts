import stringWidth from 'string-width';
import { type Style, styled } from './output.ts';
import { visible } from './visible.ts';

/** Text in a column, with a colour or without one. */
export type Cell = string | { readonly text: string; readonly style: Style };

/** Formats rows as aligned columns under a header. Control characters in cells are escaped. */
export function columns(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const lines = [head.map((text): Cell => ({ text, style: 'heading' })), ...rows];
  const widths = head.map((_, at) =>
    lines.reduce((widest, line) => Math.max(widest, stringWidth(textOf(line[at]))), 0),
  );
  return lines.map((line) => lineOf(line, widths)).join('\n');
}

/** Without blanks behind the last cell that has a text. */
function lineOf(line: readonly Cell[], widths: readonly number[]): string {
  const end = line.findLastIndex((cell) => textOf(cell) !== '') + 1;
  return line
    .slice(0, end)
    .map((cell, at) => coloured(cell) + ' '.repeat(at === end - 1 ? 0 : (widths[at] ?? 0) - stringWidth(textOf(cell))))
    .join('  ');
}

const textOf = (cell: Cell = ''): string => visible(typeof cell === 'string' ? cell : cell.text);

const coloured = (cell: Cell): string => (typeof cell === 'string' ? textOf(cell) : styled(cell.style, textOf(cell)));
