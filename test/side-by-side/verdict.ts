export interface CallRecord {
  readonly kind: string;
  readonly isDuringFault: boolean;
  /** `success`, or the code and outcome of an error. */
  outcome: string;
  tookMs: number;
}

export interface RunResult {
  readonly calls: readonly CallRecord[];
  /** Of those that each process keeps for the whole run. */
  readonly lostLocks: number;
}

/** In what the second run serves callers worse than the first: by subject, a text with the figures. */
export function regressions(before: RunResult, after: RunResult): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const [lostBefore, lostAfter] = [lossesOf(before), lossesOf(after)];
  if (lostAfter > lostBefore) found.set('lost locks', `${lostAfter}, not ${lostBefore}`);
  const compare = (subject: string, includes: (call: CallRecord) => boolean): void => {
    const text = regressionOf(before.calls.filter(includes), after.calls.filter(includes));
    if (text !== undefined) found.set(subject, text);
  };
  for (const kind of new Set(before.calls.map((call) => call.kind))) {
    compare(kind, (call) => call.kind === kind);
    compare(`${kind}, during the fault`, (call) => call.kind === kind && call.isDuringFault);
  }
  return found;
}

/** Adds the errors of a run to `counts`, by kind of call, code and outcome. */
export function countErrors({ calls }: RunResult, counts: Map<string, number>): void {
  for (const { kind, outcome } of calls) {
    const key = `${kind}: ${outcome}`;
    if (outcome !== 'success') counts.set(key, (counts.get(key) ?? 0) + 1);
  }
}

const lossesOf = ({ lostLocks, calls }: RunResult): number =>
  lostLocks + calls.filter(({ outcome }) => outcome.startsWith('LOCK_LOST')).length;

/** Waits are compared only if nearly all calls succeed, because serving more callers can mean serving slower ones. */
function regressionOf(before: readonly CallRecord[], after: readonly CallRecord[]): string | undefined {
  if (before.length === 0) return undefined;
  const [was, is] = [figuresOf(before), figuresOf(after)];
  if (is.percent <= was.percent - 10) return `${is.percent} % succeed, not ${was.percent}`;
  const isSlower = was.percent >= 90 && is.percent <= was.percent && is.p90Ms > 2 * was.p90Ms + 100;
  return isSlower ? `p90 is ${is.p90Ms} ms, not ${was.p90Ms}` : undefined;
}

function figuresOf(calls: readonly CallRecord[]): { readonly percent: number; readonly p90Ms: number } {
  const times = calls.filter(({ outcome }) => outcome === 'success').map(({ tookMs }) => tookMs);
  times.sort((one, other) => one - other);
  return {
    percent: Math.round((100 * times.length) / calls.length),
    p90Ms: times[Math.floor(0.9 * times.length)] ?? 0,
  };
}
