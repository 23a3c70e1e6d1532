/** A Markdown table that is also aligned as plain text: the first column to the left, the others to the right. */
export function textTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [header, ...rows];
  const widths = header.map((_, column) => Math.max(1, ...all.map((row) => (row[column] ?? '').length)));
  const cellsOf = (row: readonly string[]): readonly string[] =>
    widths.map((width, at) => (at === 0 ? (row[at] ?? '').padEnd(width) : (row[at] ?? '').padStart(width)));
  const rule = widths.map((width) => '-'.repeat(width));
  return [header, rule, ...rows].map((row) => `| ${cellsOf(row).join(' | ')} |`).join('\n');
}

/** A number with three significant digits, or without a fraction if it is whole; `-` for none. */
export function figureText(value: number | undefined): string {
  if (value === undefined || Number.isNaN(value)) return '-';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  const size = Math.abs(value);
  if (size >= 999.5 || Number.isInteger(value)) return Math.round(value).toLocaleString('en-US');
  if (size >= 100) return value.toFixed(0);
  if (size >= 10) return value.toFixed(1);
  return size >= 1 ? value.toFixed(2) : value.toFixed(3);
}
