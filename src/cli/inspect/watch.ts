import type { EventPosition } from '../../gateway/index.ts';
import { type ClientFlags, connectWith } from '../common/connect.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { outputTaken, print, printJson } from '../output/output.ts';
import { eventLine } from './event-line.ts';
import { SessionLabels } from './session-labels.ts';

export interface WatchFlags extends ClientFlags {
  readonly json?: boolean;
  readonly prefix?: string;
  readonly after?: EventPosition | number;
}

/** Prints one line for each event until the program is ended, its output is closed, or events are no longer stored. */
export async function watch({ json, prefix, after, ...flags }: WatchFlags): Promise<void> {
  await using client = await connectWith(flags);
  const labels = new SessionLabels();
  if (json !== true && process.stdout.isTTY) await labels.load(client);
  for await (const event of client.events({ prefix, after })) {
    if (json === true) printJson(event);
    else print(eventLine(event, labels));
    // Wait for a slow reader, so that output does not accumulate in memory.
    if (!(await outputTaken())) return;
  }
}

/** Parses a position as it is printed, `INDEX.PLACE`, or a log index, which stands for the end of its entry. */
export function positionOf(text: string): EventPosition | number {
  const [, index, place] = /^(\d{1,15})(?:\.(\d{1,15}))?$/.exec(text) ?? [];
  if (index === undefined) {
    throw usageFailure(`--after: expected a position such as 1234.0, or a log index such as 1234, got "${text}"`);
  }
  return place === undefined ? Number(index) : { index: Number(index), place: Number(place) };
}
