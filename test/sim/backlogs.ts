import type { NodeLimits, Runtime } from '../../src/node/index.ts';
import { RandomStream } from '../../src/testing/index.ts';

export type BacklogEvent =
  | 'requests that wait in a lane'
  | 'requests beyond the fixed bound'
  | 'heartbeats beside a backlog'
  | 'closes behind a backlog'
  | 'connections that end with a backlog'
  | 'lists that overtake a backup'
  | 'queries that wait for a slice';

/** With these limits, two calls of a process are like a burst of thousands, and each list is like one of a huge table. */
export const smallBounds = {
  inProgressMax: 1,
  aloneInProgressMax: 2,
  querySliceMs: 0,
  namesPerStep: 1,
  factsPerStep: 1,
} as const satisfies Partial<NodeLimits>;

export const hasSmallBounds = (seed: number): boolean => new RandomStream(seed, 'bounds').chance(0.35);

/** Counts what happens at a node while requests or queries wait for their turn. It wraps methods of the runtime in place. */
export function countBacklogEvents(runtime: Runtime, count: (event: BacklogEvent) => void): void {
  const counting =
    <A extends unknown[]>(method: (...args: A) => void, event: BacklogEvent, change: 1 | -1) =>
    (...args: A): void => {
      const before = runtime.backlog.requests;
      method.apply(runtime, args);
      if (Math.sign(runtime.backlog.requests - before) === change) count(event);
    };
  runtime.submit = counting(runtime.submit, 'requests that wait in a lane', 1);
  runtime.end = counting(runtime.end, 'closes behind a backlog', -1);
  runtime.detach = counting(runtime.detach, 'connections that end with a backlog', -1);
  const [beat, query] = [runtime.beat.bind(runtime), runtime.query.bind(runtime)];
  let counted = 0;
  runtime.beat = (session, counter) => {
    for (; counted < runtime.backlog.sentByWindow; counted += 1) count('requests beyond the fixed bound');
    if (runtime.backlog.requests > 0) count('heartbeats beside a backlog');
    beat(session, counter);
  };
  let openBackups = 0;
  runtime.query = (asked, done) => {
    if (asked.kind === 'backup') openBackups += 1;
    const isBehindBackup = openBackups > 0;
    query(asked, (outcome) => {
      if (asked.kind === 'backup') openBackups -= 1;
      if (asked.kind === 'list' && asked.limit > 0 && runtime.backlog.queries > 0) {
        count('queries that wait for a slice');
        if (isBehindBackup && openBackups > 0) count('lists that overtake a backup');
      }
      done(outcome);
    });
  };
}
