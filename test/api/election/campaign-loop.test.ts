import { describe, expect, it } from 'vitest';
import { CampaignLoop } from '../../../src/api/election/campaign-loop.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { requestOf } from '../../acquire-params.ts';
import { type Process, simulatedProcesses, ttlMs } from '../../session/process.ts';

const retryDelayMs = 1_000;

/** A leader that ends its term when the test says so, and records its events. */
class Leader {
  readonly events: string[] = [];
  readonly candidacy: CampaignLoop;
  hold: Hold | undefined;
  fatal: { readonly error: unknown } | undefined;
  end: (failure?: { readonly error: unknown }) => void = () => undefined;

  constructor(process: Process, clock: ReturnType<typeof simulatedProcesses>['clock'], again = true) {
    const parts = [{ name: 'x', mode: 'X', permits: 1, limit: 0 }] as const;
    const request = requestOf({ name: 'x', parts, waits: true, options: { metadata: 'value' } });
    this.candidacy = new CampaignLoop(
      { request, again, retryDelayMs },
      { pool: process.pool, clock },
      {
        leads: (hold, ended) => {
          this.hold = hold;
          this.end = ended;
          this.events.push('leads');
        },
        stops: () => this.events.push('is to stop'),
        failed: (error) => {
          this.events.push(`failed: ${codeOf(error)}`);
          return this.fatal;
        },
        over: (failure) => this.events.push(failure === undefined ? 'over' : `over: ${codeOf(failure.error)}`),
      },
    );
    this.candidacy.begin();
  }
}

const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : String(error);

const setUp = (again = true) => {
  const { clock, cluster, process, holders } = simulatedProcesses();
  const [one, other] = [process(), process()];
  const leader = new Leader(one, clock, again);
  clock.pass(10);
  return { clock, cluster, one, other, leader, process, holders };
};

describe('a candidate', () => {
  it('leads until it ends its term, and waits before it campaigns again', () => {
    const { clock, other, leader, holders } = setUp();
    const next = other.acquire('x');
    clock.pass(10);
    const before = next.summary;

    leader.end();
    clock.pass(10);
    const granted = next.summary;
    next.hold.release(() => undefined);
    clock.pass(10);
    const resting = holders('x').length;
    clock.pass(retryDelayMs);

    expect([before, granted, resting]).toEqual(['open', 'granted', 0]);
    expect(leader.events).toEqual(['leads', 'leads']);
    expect(holders('x')).toEqual([leader.hold?.token]);
  });

  it('does not wait after a long term', () => {
    const { clock, leader } = setUp();
    clock.pass(retryDelayMs);

    leader.end();
    clock.pass(10);

    expect(leader.events).toEqual(['leads', 'leads']);
  });

  it('waits longer with each consecutive failure, up to half a minute', () => {
    const { clock, leader } = setUp();
    const rests: number[] = [];
    for (let failures = 1; failures <= 8; failures += 1) {
      const terms = leader.events.filter((event) => event === 'leads').length;
      leader.end({ error: failures });
      let restMs = 0;
      while (leader.events.filter((event) => event === 'leads').length === terms) {
        clock.pass(100);
        restMs += 100;
      }
      rests.push(Math.round(restMs / 1_000));
    }

    expect(rests).toEqual([1, 2, 4, 8, 16, 30, 30, 30]);
  });

  it('resets its backoff after a successful term', () => {
    const { clock, leader } = setUp();
    for (const failure of [{ error: 1 }, { error: 2 }, undefined, { error: 3 }]) {
      leader.end(failure);
      clock.pass(2 * retryDelayMs + 20);
    }
    leader.end({ error: 4 });
    clock.pass(2 * retryDelayMs - 20);

    expect(leader.events.at(-1)).toBe('failed: 4');
    clock.pass(100);
    expect(leader.events.at(-1)).toBe('leads');
  });

  it('signals its work to stop, and resigns once the work has ended', () => {
    const { clock, other, leader } = setUp();
    const next = other.acquire('x');
    clock.pass(10);

    leader.candidacy.stop();
    clock.pass(5_000);
    const meanwhile = [next.summary, leader.hold?.isHeld];
    leader.end();
    clock.pass(10);

    expect(meanwhile).toEqual(['open', true]);
    expect(leader.events).toEqual(['leads', 'is to stop', 'over']);
    expect(next.summary).toBe('granted');
  });

  it('cancels its campaign when it is stopped', () => {
    const { clock, other, process, leader, holders } = setUp();
    const second = new Leader(process(), clock);
    clock.pass(10);

    second.candidacy.stop();
    clock.pass(10);
    leader.end();
    clock.pass(10);

    expect(second.events).toEqual(['over']);
    expect(holders('x')).toEqual([]);
    expect(other.events).toEqual([]);
  });

  it('cancels its retry delay when it is stopped', () => {
    const { clock, leader } = setUp();
    leader.end();
    clock.pass(10);

    leader.candidacy.stop();
    const atOnce = [...leader.events];
    clock.pass(10 * retryDelayMs);

    expect(atOnce).toEqual(['leads', 'over']);
    expect(leader.events).toEqual(atOnce);
  });

  it('that has lost its lease campaigns again only when its term has ended', () => {
    const { clock, one, other, leader } = setUp();
    const former = leader.hold;
    const next = other.acquire('x');
    one.gateway.cut();
    clock.pass(2 * ttlMs);
    const whenLost = [next.summary, former?.isHeld, former?.loss?.code];
    one.gateway.heal();
    clock.pass(5_000);
    const waiting = leader.events.length;
    next.hold.release(() => undefined);
    clock.pass(10);

    leader.end();
    clock.pass(retryDelayMs);

    expect(whenLost).toEqual(['granted', false, 'LOCK_LOST']);
    expect(waiting).toBe(1);
    expect(leader.events).toEqual(['leads', 'leads']);
    expect(leader.hold?.token).toBeGreaterThan(former?.token ?? 0);
  });

  it('reports a retryable error and campaigns again', () => {
    const { clock, process } = simulatedProcesses();
    const one = process();
    one.gateway.openingRefusal = { ok: false, failure: { code: 'CONNECTION', text: 'nobody there' } };
    const leader = new Leader(one, clock);
    clock.pass(10);
    one.gateway.openingRefusal = undefined;
    clock.pass(retryDelayMs + 10);

    expect(leader.events).toEqual(['failed: CONNECTION', 'leads']);
  });

  it('ends on a non-retryable error, or on one that its listener declares fatal', () => {
    const { clock, process } = simulatedProcesses();
    const [one, other] = [process(), process()];
    one.gateway.openingRefusal = { ok: false, failure: { code: 'BACKEND', text: 'gone' } };
    const [first, second] = [new Leader(one, clock), new Leader(other, clock)];
    clock.pass(10);
    second.fatal = { error: 'the end' };
    second.end({ error: 'a failure' });
    clock.pass(10 * retryDelayMs);

    expect(first.events).toEqual(['over: BACKEND']);
    expect(second.events).toEqual(['leads', 'failed: a failure', 'over: the end']);
  });

  it('that is set not to repeat ends after one term, with its error or its loss', () => {
    const well = setUp(false);
    well.leader.end();
    well.clock.pass(10 * retryDelayMs);
    const badly = setUp(false);
    badly.leader.end({ error: 'mine' });
    badly.clock.pass(10 * retryDelayMs);
    const lost = setUp(false);
    lost.one.gateway.cut();
    lost.clock.pass(2 * ttlMs);
    lost.leader.end();
    lost.clock.pass(10 * retryDelayMs);

    expect(well.leader.events).toEqual(['leads', 'over']);
    expect(badly.leader.events).toEqual(['leads', 'over: mine']);
    expect(lost.leader.events).toEqual(['leads', 'over: LOCK_LOST']);
  });

  it('skips the retry delay once its provider is closed, and ends with SHUTTING_DOWN', () => {
    const resting = setUp();
    resting.leader.end({ error: 'a failure' });
    resting.clock.pass(10);
    resting.one.pool.close(() => undefined);
    const leading = setUp();
    leading.one.pool.close(() => undefined);
    const before = [...leading.leader.events];
    leading.leader.end();

    expect(resting.leader.events).toEqual(['leads', 'failed: a failure', 'over: SHUTTING_DOWN']);
    expect(before).toEqual(['leads']);
    expect(leading.leader.events).toEqual(['leads', 'over: SHUTTING_DOWN']);
  });

  it('handles the end of a term once', () => {
    const { clock, leader } = setUp();
    const { end } = leader;

    end();
    end({ error: 'late' });
    clock.pass(2 * retryDelayMs);
    end();
    clock.pass(2 * retryDelayMs);

    expect(leader.events).toEqual(['leads', 'leads']);
  });
});
