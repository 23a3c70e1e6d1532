/** The rules that a run checks. README.md says what each one means. */
export const rules = [
  'two-holders',
  'token-order',
  'held-after-end',
  'forced-loss-unnoticed',
  'max-hold',
  'lease',
  'lock-delay',
  'overdue-entry',
  'tick-twice',
  'tick-skipped',
  'flight-twice',
  'wrong-result',
  'error-not-shared',
  'flight-stalls',
  'own-overlaps',
  'unbalanced',
  'more-than-a-share',
  'answer-not-final',
  'lost-event',
  'lost-twice',
  'work-broken-off',
  'loss-after-release',
  'hidden-loss',
  'disguised-loss',
  'work-without-lock',
  'needless-loss',
  'endless-doubt',
  'hung-holder',
  'unreported-start',
  'revocation-unseen',
  'callback-context',
  'callback-order',
  'late-timeout',
  'late-abort',
  'late-close',
  'late-loss',
  'late-withdrawal',
  'never-settles',
  'starving-waiter',
  'needless-grace',
  'grant-while-closing',
  'wrong-error',
  'wrong-outcome',
  'false-deadlock',
  'false-busy',
  'left-by-call',
  'polls-after-call',
  'left-behind',
  'exception',
] as const;

export type Rule = (typeof rules)[number];

/** What happened in one run: its story, how often each situation occurred, and the first violation of each rule. */
export class Journal {
  readonly lines: string[] = [];
  readonly counts = new Map<string, number>();
  readonly violations = new Map<Rule, string>();
  readonly #now: () => number;
  #moment = 0;
  #isClosed = false;

  /** `now`: milliseconds since the first step. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** A number that rises with each call. It orders events of the same millisecond. */
  moment(): number {
    this.#moment += 1;
    return this.#moment;
  }

  /** Records what the test does. */
  step(text: string): void {
    this.lines.push(`${this.#now().toFixed(0).padStart(6)} ms  ${text}`);
  }

  /** Records what a process observes. */
  observe(text: string): void {
    this.step(`    -> ${text}`);
  }

  /** The run is over. What the closing of the cluster does to the processes is not counted or judged, except exceptions. */
  close(): void {
    this.#isClosed = true;
  }

  count(situation: string): void {
    if (this.#isClosed) return;
    this.counts.set(situation, this.countOf(situation) + 1);
  }

  countOf(situation: string): number {
    return this.counts.get(situation) ?? 0;
  }

  violate(rule: Rule, text: string): void {
    if (this.violations.has(rule) || (this.#isClosed && rule !== 'exception')) return;
    this.violations.set(rule, text);
    this.step(`VIOLATION of ${rule}: ${text}`);
  }
}
