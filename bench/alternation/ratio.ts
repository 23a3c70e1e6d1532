import { latencyOf, median } from '../statistics.ts';
import { isOnIn, type SlotReport } from './slots.ts';

/** A figure with the change on and off. */
export interface Ratio {
  readonly on: number;
  readonly off: number;
  /** `on / off` */
  readonly ratio: number;
  /** Of the ratio. */
  readonly standardError: number;
}

/** A figure of some slots. */
export type SlotFigure = (slots: readonly SlotReport[]) => number;

export const pairMedian: SlotFigure = (slots) => median(slots.flatMap(({ pairs }) => pairs));

export const pairP99: SlotFigure = (slots) => latencyOf(slots.flatMap(({ pairs }) => pairs)).p99;

export const grantsPerSlot: SlotFigure = (slots) =>
  slots.reduce((sum, { grants }) => sum + grants, 0) / new Set(slots.map(({ slot }) => slot)).size;

export const cpuPerPair: SlotFigure = (slots) =>
  slots.reduce((sum, { cpuUs }) => sum + cpuUs, 0) / slots.reduce((sum, { grants }) => sum + grants, 0);

/** In every four slots the change is on twice. A part has at least as many. */
const partMin = 4;

const partsMax = 20;

/** Compares the slots. The standard error comes from the differences between up to 20 parts of the time. */
export function ratioOf(slots: readonly SlotReport[], figure: SlotFigure): Ratio {
  const numbers = slots.map(({ slot }) => slot);
  const first = Math.ceil(Math.min(...numbers) / partMin) * partMin;
  const last = Math.max(...numbers) + 1;
  const length = Math.max(partMin, Math.ceil((last - first) / partsMax / partMin) * partMin);
  const ratios: number[] = [];
  for (let from = first; from + length <= last; from += length) {
    const { ratio } = compare(
      slots.filter(({ slot }) => slot >= from && slot < from + length),
      figure,
    );
    if (Number.isFinite(ratio)) ratios.push(ratio);
  }
  return { ...compare(slots, figure), standardError: standardErrorOf(ratios) };
}

function compare(slots: readonly SlotReport[], figure: SlotFigure): Omit<Ratio, 'standardError'> {
  const on = figure(slots.filter(({ slot }) => isOnIn(slot)));
  const off = figure(slots.filter(({ slot }) => !isOnIn(slot)));
  return { on, off, ratio: on / off };
}

/** Of the mean of `values`; NaN with fewer than two. */
export function standardErrorOf(values: readonly number[]): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return Math.sqrt(squares / (values.length - 1) / values.length);
}
