/** What a search of a layer must reach. Otherwise it tests less than it should. */
export interface Coverage {
  /** A search with fewer seeds may miss an event by chance, so its counts are not judged. */
  readonly seedsMin: number;
  /** Each must occur at least once for every 20 seeds. */
  readonly frequent: readonly string[];
  /** Each must occur at least once. */
  readonly rare: readonly string[];
  /** Those of `rare` that need more seeds than `seedsMin`, with their number. */
  readonly seedsMinOf?: Readonly<Record<string, number>>;
  /** Of the two events of each, `good` must have at least the share `min`. */
  readonly shares?: readonly { readonly good: string; readonly bad: string; readonly min: number }[];
}

/** How often an event occurred in a search, and in how many of its seeds. */
export interface EventCount {
  readonly times: number;
  readonly seeds: number;
}

/** The counts of a search. */
export interface SearchCounts {
  readonly seeds: number;
  readonly counts: ReadonlyMap<string, EventCount>;
}

export interface CoverageVerdict {
  readonly fails: boolean;
  readonly text: string;
}

const seedsPerFrequentEvent = 20;

const never: EventCount = { times: 0, seeds: 0 };

/** One line for each event that occurred or should have, in alphabetical order. */
export function tableOfCounts({ frequent, rare }: Coverage, { counts }: SearchCounts): string {
  const events = [...new Set([...frequent, ...rare, ...counts.keys()])].sort();
  const width = Math.max('event'.length, ...events.map((event) => event.length));
  const line = (event: string, times: number | string, seeds: number | string): string =>
    `${event.padEnd(width)} ${String(times).padStart(10)} ${String(seeds).padStart(9)}`;
  const lines = events.map((event) => {
    const { times, seeds } = counts.get(event) ?? never;
    return line(event, times, seeds);
  });
  return [line('event', 'count', 'in seeds'), ...lines].join('\n');
}

/** Says whether a search has reached all that it must, or that it was too short to tell. */
export function judgeCounts(coverage: Coverage, { seeds, counts }: SearchCounts): CoverageVerdict {
  const { seedsMin, seedsMinOf = {}, frequent, shares = [] } = coverage;
  if (seeds < seedsMin) {
    return { fails: false, text: `the counts are not judged: that takes ${seedsMin} seeds, and ${seeds} ran` };
  }
  const timesOf = (event: string): number => counts.get(event)?.times ?? 0;
  const rare = coverage.rare.filter((event) => timesOf(event) > 0 || seeds >= (seedsMinOf[event] ?? 0));
  const missing = [...frequent, ...rare].filter((event) => timesOf(event) === 0);
  const scarce = frequent.filter((event) => timesOf(event) > 0 && timesOf(event) < seeds / seedsPerFrequentEvent);
  const problems: string[] = [];
  if (missing.length > 0) problems.push(`never reached: ${missing.join(', ')}`);
  if (scarce.length > 0) problems.push(`too rare: ${scarce.join(', ')}`);
  for (const { good, bad, min } of shares) {
    if (timesOf(good) < min * (timesOf(good) + timesOf(bad))) problems.push(`too frequent: ${bad}`);
  }
  if (problems.length > 0) return { fails: true, text: problems.join('\n') };
  const unjudged = coverage.rare.filter((event) => !rare.includes(event));
  const rest = unjudged.length > 0 ? `; too few seeds to expect: ${unjudged.join(', ')}` : '';
  return { fails: false, text: `all ${frequent.length + rare.length} expected events were reached${rest}` };
}
