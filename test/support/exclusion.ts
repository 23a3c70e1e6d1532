/** A hold of an exclusive lock, by a clock that all processes share. */
export interface TimedHold {
  readonly lock: string;
  readonly token: number;
  /** Its caller has certainly had the lock all the time from here until `to`. */
  readonly from: number;
  readonly to: number;
  /** It is only known to have had it at some moment of that time. */
  readonly isVague?: boolean;
}

/** Each entry describes two holds. */
export interface BrokenExclusion {
  readonly overlaps: readonly string[];
  /** Those with the same token, and those whose later one has a lower token. */
  readonly fallingTokens: readonly string[];
}

/** The check for two holders in tests with real processes. */
export function brokenExclusionIn(holds: readonly TimedHold[]): BrokenExclusion {
  const [overlaps, fallingTokens]: [string[], string[]] = [[], []];
  for (const lock of new Set(holds.map((hold) => hold.lock))) {
    const byToken = new Map<number, TimedHold>();
    let open: readonly TimedHold[] = [];
    let highestEnded: TimedHold | undefined;
    for (const next of holds.filter((hold) => hold.lock === lock).sort(byStart)) {
      for (const former of open) {
        if (former.to > next.from) {
          if (isInside(next, former)) overlaps.push(JSON.stringify([former, next]));
        } else if (former.token > (highestEnded?.token ?? 0)) highestEnded = former;
      }
      const higher = highestEnded !== undefined && highestEnded.token > next.token ? highestEnded : undefined;
      const rival = byToken.get(next.token) ?? higher;
      if (rival !== undefined) fallingTokens.push(JSON.stringify([rival, next]));
      byToken.set(next.token, next);
      open = [...open.filter(({ to }) => to > next.from), next];
    }
  }
  return { overlaps, fallingTokens };
}

const byStart = (one: TimedHold, other: TimedHold): number =>
  one.from - other.from || Number(one.isVague === true) - Number(other.isVague === true) || one.to - other.to;

/** Whether a hold that began during the time of `former` has certainly existed beside it. */
const isInside = (next: TimedHold, former: TimedHold): boolean =>
  former.isVague !== true && (next.isVague !== true || next.to <= former.to);
