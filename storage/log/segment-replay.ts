import type { Entry, LogIndex, Position } from '../../raft/index.ts';
import { corrupt } from '../errors.ts';
import type { StoredBounds } from '../format/record.ts';
import { decodeChange, type LogChange } from './log-change.ts';
import { type FoundSegment, readSegment, type SegmentPlace, segmentNumbers, segmentPath } from './segment.ts';

/** A finished segment. It is needed until the base has reached `lastIndex`. */
export interface FinishedSegment {
  readonly number: number;
  readonly lastIndex: LogIndex;
}

/** The content of all segments. */
export interface Replayed {
  /** The whole log as one change. */
  readonly log: LogChange;
  readonly finished: readonly FinishedSegment[];
  readonly previous: FoundSegment | undefined;
  readonly current: FoundSegment;
}

/**
 * Reads all segments and changes nothing. Throws `CORRUPT_STORAGE` unless finished segments lead without a gap to one
 * that is not finished, and nothing was written after that one.
 */
export async function replaySegments(place: SegmentPlace, progress: () => void): Promise<Replayed> {
  const entries: Entry[] = [];
  const finished: FinishedSegment[] = [];
  let newest: LogChange | undefined;
  let previous: FoundSegment | undefined;
  let current: FoundSegment | undefined;
  const take = (content: Buffer): void => {
    if (current !== undefined) throw corrupt(`${segmentPath(place, current.number)} has lost its end`);
    newest = decodeChange(content);
    applyChange(entries, newest.bounds, newest.entries);
  };
  for (const number of await segmentNumbers(place)) {
    if (current === undefined && previous !== undefined && number !== previous.number + 1) break;
    const found = await readSegment(place, number, take);
    progress();
    if (found.isFinished) {
      finished.push({ number, lastIndex: newest?.bounds.last.index ?? 0 });
      previous = found;
    } else {
      current ??= found;
    }
  }
  if (newest === undefined) throw corrupt(`${place.path} has lost the files of the log`);
  if (current === undefined) throw corrupt(`${segmentPath(place, (previous?.number ?? 0) + 1)} is missing`);
  return { log: { ...newest, entries }, finished, previous, current };
}

/** Appends `added`, which ends at `last`, to a log in memory. Removes what it replaces, and what is outside the bounds. */
export function applyChange<T extends Position>(log: T[], { base, last }: StoredBounds, added: readonly T[]): void {
  while ((log.at(-1)?.index ?? Number.NEGATIVE_INFINITY) > last.index - added.length) log.pop();
  for (const entry of added) log.push(entry);
  const first = log.findIndex(({ index }) => index > base.index);
  if (first !== 0) log.splice(0, first === -1 ? log.length : first);
}
