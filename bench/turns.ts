import { isOnIn } from './alternation/slots.ts';

/** The load of one turn. Only its window counts. */
export interface TurnLength {
  readonly warmMs: number;
  readonly windowMs: number;
}

/** Splits the load of a sample evenly into the fewest turns whose windows last at most `turnMs`. */
export function turnsOf({ warmMs, windowMs }: TurnLength, turnMs: number): TurnLength & { readonly turns: number } {
  const turns = Math.ceil(windowMs / turnMs);
  return { turns, warmMs: warmMs / turns, windowMs: windowMs / turns };
}

/** Every two turns have opposite orders, so that a steady drift cancels out. The next two begin one place further on. */
export function orderIn<T>(list: readonly T[], turn: number): readonly T[] {
  const order = rotated(list, Math.floor(turn / 2));
  return isOnIn(turn) ? order.toReversed() : order;
}

export const rotated = <T>(list: readonly T[], by: number): readonly T[] => [
  ...list.slice(by % list.length),
  ...list.slice(0, by % list.length),
];
