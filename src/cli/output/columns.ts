import stringWidth from 'string-width';
import { type Style, styled } from './output.ts';
import { visible } from './visible.ts';

/** Text in a column, with a colour or without one. */
export type Cell = string | { readonly text: string; readonly style: Style };

/** A cell as it is printed, and how many columns of the terminal it takes. */
interface MeasuredCell {
  readonly text: string;
  readonly width: number;
  readonly isEmpty: boolean;
}

/** Formats rows as aligned columns under a header. Control characters in cells are escaped. */
export function columns(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  // Most of the time goes into escaping and measuring, and most cells of a long table repeat.
  const known = new Map<Cell, MeasuredCell>();
  const lines = [head.map((text): Cell => ({ text, style: 'heading' })), ...rows].map((line) =>
    line.map((cell) => known.getOrInsertComputed(cell, measured)),
  );
  const widths = head.map((_, at) => lines.reduce((widest, line) => Math.max(widest, line[at]?.width ?? 0), 0));
  return lines.map((line) => lineOf(line, widths)).join('\n');
}

function measured(cell: Cell): MeasuredCell {
  const plain = visible(typeof cell === 'string' ? cell : cell.text);
  const text = typeof cell === 'string' ? plain : styled(cell.style, plain);
  return { text, width: stringWidth(plain), isEmpty: plain === '' };
}

/** Without blanks behind the last cell that has a text. */
function lineOf(line: readonly MeasuredCell[], widths: readonly number[]): string {
  const end = line.findLastIndex(({ isEmpty }) => !isEmpty) + 1;
  return line
    .slice(0, end)
    .map(({ text, width }, at) => text + ' '.repeat(at === end - 1 ? 0 : (widths[at] ?? 0) - width))
    .join('  ');
}
