import type { Profiler } from 'node:inspector';
import { textTable } from '../text-table.ts';

/** What one function took by itself. */
export interface HotSpot {
  readonly where: string;
  /** Of the time in which the process was not idle, 0 to 1. */
  readonly part: number;
}

/** `dispatch` is the start of the profiler itself. */
const ignoredNames: ReadonlySet<string> = new Set(['(idle)', '(root)', 'dispatch']);

/** The most expensive functions that a table shows. */
const hotSpotsShown = 15;

export function hotSpotsTable(title: string, hotSpots: readonly HotSpot[]): string {
  const rows = hotSpots.slice(0, hotSpotsShown).map(({ where, part }) => [where, `${(part * 100).toFixed(1)} %`]);
  return textTable([title, 'self'], rows);
}

/** Self times by function, the largest first. */
export function summaryOfProfile({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): readonly HotSpot[] {
  const places = new Map(nodes.map(({ id, callFrame }) => [id, placeOf(callFrame)]));
  const times = new Map<string, number>();
  let busy = 0;
  samples.forEach((id, at) => {
    const place = places.get(id) ?? '?';
    if (ignoredNames.has(place)) return;
    const time = timeDeltas[at] ?? 0;
    busy += time;
    times.set(place, (times.get(place) ?? 0) + time);
  });
  return [...times].map(([where, time]) => ({ where, part: time / busy })).sort((a, b) => b.part - a.part);
}

/** The function, and the last two parts of its file's path: names such as `#write` occur in many files. */
function placeOf({ functionName, url, lineNumber }: Profiler.Profile['nodes'][number]['callFrame']): string {
  const name = functionName === '' ? '(anonymous)' : functionName;
  if (url === '') return name;
  return `${name} ${url.split('/').slice(-2).join('/')}:${lineNumber + 1}`;
}
