const unitsMs: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1_000],
  ['m', 60_000],
  ['h', 3_600_000],
]);

/** Parses `250ms`, `5s`, `1.5m`, `2h` or `0` to milliseconds. Returns undefined for any other text. */
export function durationMs(text: string): number | undefined {
  if (/^0+$/.test(text)) return 0;
  const [, amount = '', unit = ''] = /^(\d{1,12}(?:\.\d{1,6})?)(ms|s|m|h)$/.exec(text.trim()) ?? [];
  const unitMs = unitsMs.get(unit);
  return unitMs === undefined ? undefined : Math.round(Number(amount) * unitMs);
}

/** Writes milliseconds in the largest unit that leaves a whole number, as in `100ms` or `10m`. */
export function durationText(ms: number): string {
  const [unit, unitMs] = [...unitsMs].findLast(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / unitMs}${unit}`;
}
