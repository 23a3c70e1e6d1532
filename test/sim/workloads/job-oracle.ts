/** What a process has seen of a scheduled job. There are two jobs, which are named after their option `at`. */
export interface JobEvent {
  /** `began` and `ended`: the work. `returned`: the call has resolved, whether it ran the work or not. */
  readonly kind: 'began' | 'ended' | 'returned';
  readonly job: 'start' | 'end';
  readonly slot: number;
  /** On a clock that all processes share. */
  readonly time: number;
  /** The fencing token of the work, if its lock was certainly held at that time. */
  readonly token?: number | undefined;
}

/** The rules K1 to K4 of test/sim/fleet/README.md that these events violate. */
export function violationsOfJobs(events: readonly JobEvent[]): readonly string[] {
  const seen = new Set<string>();
  const tokens = { start: 0, end: 0 };
  return events
    .toSorted((one, other) => one.time - other.time)
    .flatMap(({ kind, job, slot, token }) => {
      const has = (earlier: JobEvent['kind']): boolean => seen.has(`${job} ${slot} ${earlier}`);
      const rules = {
        K1: job === 'start' && kind === 'began' && has('began'),
        K2: job === 'end' && kind === 'returned' && !has('ended'),
        K3: job === 'end' && kind === 'began' && token !== undefined && has('returned'),
        K4: token !== undefined && token < tokens[job],
      };
      seen.add(`${job} ${slot} ${kind}`);
      tokens[job] = Math.max(tokens[job], token ?? 0);
      return Object.entries(rules).flatMap(([rule, isViolated]) =>
        isViolated ? [`${rule}: slot ${slot} of the job "${job}" ${kind}`] : [],
      );
    });
}
