import { FencedResource } from './fenced-resource.ts';
import type { Problem } from './problems.ts';
import { flightKeys, type WorkEvent, type WorkRun } from './shared-work-log.ts';

/** What the workers of partitions and the callers of single flights have done. */
export interface SharedWorkCounts {
  /** Calls of `own`, and those of them in another process than the last one for that partition. */
  ownerships: number;
  partitionMoves: number;
  /** Runs of the work of a single flight. */
  flights: number;
  /** Results that a caller got from another one. */
  sharedResults: number;
  /** Calls of `own` and of work that threw. */
  failedRuns: number;
  /** Runs that had not ended when a later one began, as after a kill or in a pause. */
  supersededRuns: number;
  acceptedWrites: number;
  rejectedWrites: number;
}

export interface SharedWorkVerdict {
  readonly counts: SharedWorkCounts;
  /** The first of each kind. */
  readonly problems: readonly Problem[];
}

/** Checks the log of partitions and single flights. The fenced resource gets the writes in the order of the log. */
export function checkSharedWork(events: readonly WorkEvent[]): SharedWorkVerdict {
  const checker = new SharedWorkChecker(events);
  for (const event of events) checker.check(event);
  return { counts: checker.counts, problems: checker.problems };
}

/** All that the log says of a run. A time is infinite if that never happened. */
interface Run extends WorkRun {
  readonly beganAt: number;
  endedAt: number;
  hasReturned: boolean;
  /** When a run with a higher token first began. */
  supersededAt: number;
  /** When a caller first had its result. */
  deliveredAt: number;
}

type Result = Extract<WorkEvent, { readonly kind: 'result' }>;

const never = Number.POSITIVE_INFINITY;

const shown = ({ run, name, token }: WorkRun): string => `run ${run} of ${name} (token ${token})`;

class SharedWorkChecker {
  readonly counts: SharedWorkCounts = {
    ownerships: 0,
    partitionMoves: 0,
    flights: 0,
    sharedResults: 0,
    failedRuns: 0,
    supersededRuns: 0,
    acceptedWrites: 0,
    rejectedWrites: 0,
  };
  readonly problems: Problem[] = [];
  readonly #runs: ReadonlyMap<unknown, Run>;
  readonly #resource = new FencedResource();
  /** By the name of their lock: the runs that have begun so far. */
  readonly #begun = new Map<string, Run[]>();

  constructor(events: readonly WorkEvent[]) {
    this.#runs = runsIn(events);
  }

  check(event: WorkEvent): void {
    if (event.kind === 'result') return this.#checkResult(event);
    const run = this.#runs.get(event.run);
    if (run === undefined) throw new Error(`the log lacks the start of run ${event.run}`);
    if (event.kind === 'began') this.#checkStart(run);
    else if (event.kind === 'wrote') this.#checkWrite(run, event.at);
    else this.#checkEnd(run, event.knowsLoss);
  }

  #checkStart(run: Run): void {
    const earlier = this.#begun.get(run.name) ?? [];
    const keepMs = flightKeys[run.name];
    if (keepMs !== undefined) this.counts.flights += 1;
    else {
      this.counts.ownerships += 1;
      if ((earlier.at(-1) ?? run).host !== run.host) this.counts.partitionMoves += 1;
    }
    if (run.supersededAt < run.endedAt) this.counts.supersededRuns += 1;
    // The resource cannot tell these apart, and would accept the writes of both.
    const twin = earlier.find(({ token }) => token === run.token);
    if (twin !== undefined) this.#report('work was done twice', `${shown(run)} has the token of ${shown(twin)}`);
    const kept = earlier.find(
      ({ token, deliveredAt, endedAt }) =>
        token < run.token && deliveredAt < never && keepMs !== 0 && run.beganAt < endedAt + (keepMs ?? 0),
    );
    if (kept !== undefined) this.#report('work was done twice', `${shown(run)} begins while ${shown(kept)} is kept`);
    earlier.push(run);
    this.#begun.set(run.name, earlier);
  }

  /** A write may reach the resource late, and is then rejected. But its process must not have trusted its lock late. */
  #checkWrite(run: Run, heldAt: number): void {
    if (this.#resource.write(run.name, run.token)) this.counts.acceptedWrites += 1;
    else this.counts.rejectedWrites += 1;
    if (heldAt <= run.supersededAt) return;
    const lateMs = Math.ceil(heldAt - run.supersededAt);
    this.#report('work was done twice', `${shown(run)} has isHeld ${lateMs} ms after a later one has begun`);
  }

  #checkEnd(run: Run, knowsLoss: boolean): void {
    if (!run.hasReturned) this.counts.failedRuns += 1;
    if (run.supersededAt < run.endedAt && !knowsLoss)
      this.#report('work was done twice', `${shown(run)} went on beside a later one, and was not told of a loss`);
  }

  #checkResult(result: Result): void {
    if (!result.ran) this.counts.sharedResults += 1;
    const fault = faultOf(result, this.#runs.get(result.value));
    if (fault === undefined) return;
    this.#report('a result is wrong', `a caller of ${result.name} got ${JSON.stringify(result.value)}, ${fault}`);
  }

  #report(kind: Problem['kind'], text: string): void {
    if (this.problems.every((problem) => problem.kind !== kind)) this.problems.push({ kind, text });
  }
}

function faultOf({ name, at, calledAt, ran, ownRun }: Result, run: Run | undefined): string | undefined {
  if (run?.name !== name || !run.hasReturned || run.endedAt > at) return 'which no work of that key had returned';
  if (run.supersededAt < run.endedAt) return 'whose runner had lost its lock';
  if (ownRun !== (ran ? run.run : undefined)) return `with ran: ${ran}, although its own run was ${ownRun ?? 'none'}`;
  const isStale = flightKeys[name] === 0 && run.deliveredAt < calledAt;
  return isStale ? 'which is not kept, and which another caller had before this call' : undefined;
}

function runsIn(events: readonly WorkEvent[]): ReadonlyMap<unknown, Run> {
  const runs = new Map<unknown, Run>();
  for (const event of events) {
    const run = runs.get(event.kind === 'result' ? event.value : event.run);
    if (event.kind === 'began') {
      const times = { beganAt: event.at, endedAt: never, supersededAt: never, deliveredAt: never };
      runs.set(event.run, { ...event, ...times, hasReturned: false });
    } else if (run === undefined || event.kind === 'wrote') continue;
    else if (event.kind === 'result') run.deliveredAt = Math.min(run.deliveredAt, event.at);
    else Object.assign(run, { endedAt: event.at, hasReturned: event.kind === 'returned' });
  }
  const firstStarts = new Map<string, number>();
  for (const run of [...runs.values()].sort((one, other) => other.token - one.token)) {
    run.supersededAt = firstStarts.get(run.name) ?? never;
    firstStarts.set(run.name, Math.min(run.supersededAt, run.beganAt));
  }
  return runs;
}
