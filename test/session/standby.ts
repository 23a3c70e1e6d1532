import { type Answer, defaultTableLimits, type Sequence } from '../../src/commands/index.ts';
import type { AcquireOutcome, SessionLimits } from '../../src/session/index.ts';
import { defaultSessionLimits } from '../../src/session/requests/session-limits.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { InstantCluster } from './instant-cluster.ts';
import { PendingAcquire, Process, ttlMs } from './process.ts';

export const exclusive = (name: string) => [{ name, mode: 'X', permits: 1, limit: 0 }] as const;

/**
 * A process with small limits, which holds `job` with a maximum hold time. A rival holds the lock `long`. The table has room for
 * `tableAnswersMax` answers, by default as many as the process expects.
 */
export function standby(given: Partial<SessionLimits> = {}, tableAnswersMax?: number) {
  const limits = { ...defaultSessionLimits, answersMax: 40, pinnedMax: 4, ...given };
  const clock = new VirtualClock();
  const table = { ...defaultTableLimits, answersPerSessionMax: tableAnswersMax ?? limits.answersMax };
  const cluster = new InstantCluster(['a'], { time: clock.time, limits: { table } });
  const pass = (ms = 10): void => clock.pass(ms);
  const [rival, a] = [new Process(cluster, clock), new Process(cluster, clock, ttlMs, undefined, limits)];
  const long = rival.acquire('long');
  pass();
  const ask = (name: string, more: Partial<AcquireSpec> = {}): PendingAcquire => {
    const asked = new PendingAcquire(a, { name, parts: exclusive(name), waits: true, limitMs: undefined, ...more });
    pass();
    return asked;
  };
  const job = ask('job', { options: { holdMsMax: 600_000 } });
  const session = cluster.table.views.inspect('job')?.holders[0]?.session ?? 0;
  /** Extends `job` one call after the other, and returns the errors. */
  const extend = (count: number): Error[] => {
    const errors: Error[] = [];
    for (let done = 0; done < count; done += 1) {
      job.hold.extend(600_000, (error) => void (error && errors.push(error)));
      pass(5);
    }
    return errors;
  };
  /** The sequence of the newest request for a hold. */
  const lastAcquire = (): Sequence => a.gateway.submitted.findLast(({ kind }) => kind === 'acquire-all')?.sequence ?? 0;
  return {
    cluster,
    a,
    job,
    rival,
    pass,
    ask,
    extend,
    lastAcquire,
    releaseLong: (): void => {
      long.hold.release(() => undefined);
      pass();
    },
    /** Repeats a request as a client does at its next node, and loses no more answers. */
    repeat: (sequence: Sequence): void => {
      a.gateway.losesAnswersTo = undefined;
      const request = a.gateway.submitted.find((each) => each.sequence === sequence);
      if (request !== undefined) a.gateway.submit(request);
      pass();
    },
    /** A request of the rival that never waits. */
    operate: (body: Parameters<Process['pool']['run']>[0]['body']): Answer | undefined => {
      let answer: Answer | undefined;
      rival.pool.run({ body, undone: 'not done' }, (outcome) => {
        answer = outcome.ok ? outcome.answer : undefined;
      });
      pass();
      return answer;
    },
    /** Starts an acquire without letting time pass. */
    start: (wanted: AcquireSpec, done: (outcome: AcquireOutcome) => void) =>
      a.pool.acquire(acquireParams(wanted), done),
    mark: (): Sequence => cluster.table.views.session(session)?.mark ?? 0,
    answers: (): number => [...cluster.table.canonicalRows()].filter(({ key }) => key.startsWith('x')).length,
    holders: (name: string) => cluster.table.views.inspect(name)?.holders ?? [],
    sessions: (): number => cluster.table.views.sessions().length - 1,
  };
}
