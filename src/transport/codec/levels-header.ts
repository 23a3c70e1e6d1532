import { Metadata } from '@grpc/grpc-js';
import type { LevelRange } from '../../commands/index.ts';

/**
 * Release 0.1.0 ends a stream whose first message has an unknown field, but it ignores unknown headers. So the levels
 * are announced there.
 */
const header = 'holdfast-levels';

/** The headers of a stream, in either direction. */
export function headersWith(levels: LevelRange | undefined): Metadata {
  const headers = new Metadata();
  if (levels !== undefined) headers.set(header, textOfLevels(levels));
  return headers;
}

/** The levels that the other side announces. Undefined if it announces none, as release 0.1.0, or nothing valid. */
export function levelsIn(headers: Metadata): LevelRange | undefined {
  const [value] = headers.get(header);
  return levelsOfText(String(value));
}

export const textOfLevels = ({ min, max }: LevelRange): string => `${min}-${max}`;

export function levelsOfText(text: string): LevelRange | undefined {
  const [, min, max] = /^([1-9]\d{0,5})-([1-9]\d{0,5})$/.exec(text) ?? [];
  const levels = { min: Number(min), max: Number(max) };
  return levels.min <= levels.max ? levels : undefined;
}
