import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Command,
  leaseLimitMs,
  leaseTtlMs,
  type RequestBody,
  timeLimitsLevel,
  withHeader,
} from '../../../src/commands/index.ts';
import { LimitDeadlines } from '../../../src/node/leader/limit-deadlines.ts';
import { LimitClock } from '../../../src/node/time-limits/limit-clock.ts';
import { secretOf } from '../../table/choices.ts';
import {
  abandon,
  acquireWith,
  begun,
  nonceOf,
  permits,
  release,
  TableHarness,
  upgrade,
} from '../../table/table-harness.ts';
import { type LimitKind, limitCommands, limitKinds } from '../time-limits/limit-commands.ts';

const timeLimitsPerStep = 8;

const hour = 3_600_000;

/** A table with its clock, and a leader whose proposals are applied when the test says so. */
class Leader {
  readonly harness = new TableHarness();
  readonly proposed: { readonly command: Command; readonly refused: () => void }[] = [];
  readonly recordsAt: number[] = [];
  now = 0;
  #sequence = 0;
  #clock = new LimitClock(this.harness.table.timeLimits, { now: () => this.now });
  #duty: LimitDeadlines | undefined;

  constructor(level = timeLimitsLevel) {
    this.harness.apply({ kind: 'raise-level', level });
    this.elect();
  }

  get running(): number {
    return [...this.harness.table.timeLimits.running].length;
  }

  start(kind: LimitKind, ms: number): void {
    this.harness.open(1);
    for (const command of limitCommands(kind, ms, this.harness.table.lastToken + 1)) this.harness.apply(command);
  }

  stepDown(): void {
    this.#duty?.close();
  }

  elect(): void {
    this.#duty = new LimitDeadlines({
      table: () => this.harness.table,
      limitClock: () => this.#clock,
      wake: () => undefined,
      timeLimitsPerStep,
      timeLimitsPerRead: 2 * timeLimitsPerStep,
      propose: (command, refused) => this.proposed.push({ command, refused }),
    });
    this.#duty.caughtUp();
  }

  restart(): void {
    this.harness.restart();
    this.#clock = new LimitClock(this.harness.table.timeLimits, { now: () => this.now });
    this.elect();
  }

  stop(isAllApplied = true): void {
    this.#duty?.logBeforeStop(this.now, isAllApplied, () => undefined);
  }

  sweepAt(now: number): void {
    this.now = now;
    this.#duty?.sweep(now);
  }

  flush(): void {
    this.#duty?.flush(this.now);
  }

  /** Commits a request of session 1, after all that was proposed before it. */
  ask(body: RequestBody): string {
    this.#sequence += 1;
    const command = withHeader(body, { session: 1, sequence: this.#sequence, mark: 0 });
    this.#duty?.beforeProposing([command]);
    this.commit();
    const answer = this.harness.ask(command);
    this.#duty?.onEvent({ kind: 'answered', session: 1, sequence: this.#sequence, answer });
    return answer.kind;
  }

  commit(): void {
    for (const { command } of this.proposed.splice(0)) {
      if (command.kind === 'time-passed') this.recordsAt.push(this.now);
      this.harness.apply(command);
    }
  }

  /** Runs until no limit is left, but at most for `ms`. Returns the time. */
  run(ms = hour): number {
    for (const end = this.now + ms; this.now < end && this.running > 0; this.commit()) this.sweepAt(this.now + 100);
    return this.now;
  }
}

describe.each(limitKinds)('%s', (kind) => {
  it('gets one proposal of its end, not early, and another after a refusal', () => {
    const leader = new Leader(5);
    leader.now = 1_000;
    leader.start(kind, 5_000);

    leader.sweepAt(5_999);
    expect(leader.proposed).toHaveLength(0);
    leader.sweepAt(6_000);
    leader.sweepAt(6_001);
    expect(leader.proposed).toHaveLength(1);
    leader.proposed.pop()?.refused();

    expect(leader.run()).toBe(6_101);
  });

  it('is counted by a follower, which goes on as a leader, also below the level of time records', () => {
    const leader = new Leader(5);
    leader.stepDown();
    leader.start(kind, 5_000);
    leader.now = 4_000;
    leader.elect();

    expect(leader.run()).toBe(5_000);
    expect(leader.recordsAt).toEqual([]);
  });

  it('keeps the time between its first and last time record through a restart, and none from before its start', () => {
    const leader = new Leader();
    leader.now = hour;
    leader.start(kind, 100_000);
    leader.run(51_000);
    leader.restart();

    // The time records were at 2 to 50 s.
    expect(leader.run() - hour).toBe(103_000);
  });

  it('ends although its node restarts more often than its interval of time records', () => {
    const leader = new Leader();
    leader.start(kind, 600_000);

    while (leader.run(7_000) < hour && leader.running > 0) leader.restart();

    expect(leader.now).toBeLessThan(2 * 600_000);
  });

  it('is never early, however late time records are applied and whenever the node restarts', async () => {
    const step = fc.oneof(fc.nat(3_000), fc.constantFrom('commit', 'restart', 'elect'));
    await fc.assert(
      fc.property(fc.array(step, { minLength: 80 }), fc.nat(20), (steps, first) => {
        const leader = new Leader();
        leader.start('keepFor', 90_000);
        let dueAt = 0;
        for (const [index, each] of steps.entries()) {
          if (index === first) {
            leader.start(kind, 20_000);
            dueAt = leader.now + 20_000;
          }
          if (typeof each === 'number') leader.sweepAt(leader.now + each);
          else leader[each]();
          const isEnding = leader.proposed.some(({ command }) => 'token' in command && command.token === 2);
          if (isEnding) expect(leader.now).toBeGreaterThanOrEqual(dueAt);
        }
      }),
    );
  });
});

describe('an extended limit', () => {
  /** Takes the lease at the first call, and extends it at later ones. Returns until when it must last for that call. */
  const leasing = (leader: Leader): ((ttlMs: number) => number) => {
    const lease = { session: leader.harness.open(1), sequence: 0, mark: 0, name: 'x', id: 'i' };
    return (ttlMs) => {
      lease.sequence += 1;
      leader.harness.apply({ ...lease, kind: lease.sequence === 1 ? 'take-lease' : 'extend-lease', ttlMs });
      return leader.now + leaseLimitMs(ttlMs);
    };
  };

  it.each([100, 5_000])('ignores an end that was proposed before its extension to %i ms', (ttlMs) => {
    const leader = new Leader();
    const secure = leasing(leader);
    leader.sweepAt(secure(1_000));
    expect(leader.proposed.map(({ command }) => command.kind)).toEqual(['overdue']);

    const end = secure(ttlMs);
    const running = [end - 1, end].map((at) => {
      leader.sweepAt(at);
      leader.commit();
      return leader.running;
    });

    expect(running).toEqual([1, 0]);
  });

  it('is sent with a ttl that lasts for its expireAfter, and at most 2 ms longer', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 201, max: Number.MAX_SAFE_INTEGER }), (ms) => {
        expect([0, 1, 2]).toContain(leaseLimitMs(leaseTtlMs(ms)) - ms);
      }),
    );
  });

  it.each([1_000, 5_000])('loses no time and gains none at a stop after its extension to %i ms', (ttlMs) => {
    const leader = new Leader();
    const secure = leasing(leader);
    secure(2_000);
    leader.run(2_400);
    const end = secure(ttlMs);
    leader.now += 200;

    leader.stop();
    leader.commit();
    leader.restart();

    expect(leader.run()).toBeGreaterThanOrEqual(end);
    expect(leader.now).toBeLessThanOrEqual(end + 100);
  });

  it('gets no time from before its start if that was not applied when the node began to stop', () => {
    const leader = new Leader();
    const secure = leasing(leader);
    secure(1_000);
    leader.now = 900;

    leader.stop(false);
    const end = secure(2_000);
    leader.commit();
    leader.restart();

    expect(leader.run()).toBeGreaterThanOrEqual(end);
  });

  it('ends with the latest of all its times, and at most two intervals later for each restart', async () => {
    const step = fc.record({ ttlMs: fc.integer({ min: 100, max: 9_000 }), sweeps: fc.nat(40), restarts: fc.nat(3) });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), (steps) => {
        const leader = new Leader();
        const secure = leasing(leader);
        const pass = (sweeps: number): void => {
          for (let left = sweeps; left > 0 && leader.running > 0; left -= 1) {
            leader.sweepAt(leader.now + 100);
            leader.commit();
          }
        };
        let [end, lateMsMax] = [0, 100];
        for (const { ttlMs, sweeps, restarts } of steps) {
          end = Math.max(end, secure(ttlMs));
          pass(sweeps);
          if (leader.running === 0) break;
          if (restarts > 0) continue;
          leader.restart();
          lateMsMax += 2_000;
        }
        pass(1_000);

        expect(leader.now).toBeGreaterThanOrEqual(end);
        expect(leader.now).toBeLessThanOrEqual(end + lateMsMax);
      }),
      { numRuns: 500 },
    );
  });
});

describe('maxHold', () => {
  const hold = { name: 'maxHold 1', token: 1 };

  it('does not restart when its start is reported again, nor at an upgrade', () => {
    const leader = new Leader();
    leader.start('maxHold', 5_000);
    leader.run(4_000);

    leader.harness.apply(begun([1, 3], hold));
    leader.harness.apply(upgrade([1, 4], hold));

    expect(leader.run()).toBe(5_000);
  });

  it('gets another proposal of its end if an upgrade has overtaken the first', () => {
    const leader = new Leader();
    leader.start('maxHold', 5_000);
    leader.sweepAt(5_000);

    leader.harness.apply(upgrade([1, 3], hold));
    leader.commit();

    expect(leader.run()).toBe(5_100);
  });

  it('causes no entry if its hold is released within the interval of time records', () => {
    const leader = new Leader();
    leader.now = hour;
    leader.start('maxHold', 600_000);
    leader.sweepAt(hour + 11_000);

    leader.harness.apply(release([1, 3], hold.name, 1));
    leader.sweepAt(2 * hour);

    expect(leader.proposed).toEqual([]);
  });

  it.each([
    [timeLimitsLevel, 25_000],
    [5, 65_000],
  ])('that was never reported begins when its session has ended and the level is raised: level %i', (level, endAt) => {
    const leader = new Leader(level);
    leader.harness.open(1);
    for (const command of limitCommands('maxHold', 5_000).slice(0, 1)) leader.harness.apply(command);
    leader.now = 20_000;
    leader.harness.apply({ kind: 'close', session: 1 });

    if (level === 5) leader.now = 60_000;
    leader.harness.apply({ kind: 'raise-level', level: timeLimitsLevel });

    expect(leader.run()).toBe(endAt);
    expect(leader.harness.table.views.inspect(hold.name)).toBeUndefined();
  });

  it.each([true, false])('of a backup gets its full time when the cluster is unsealed: begun %s', (hasBegun) => {
    const leader = new Leader();
    const options = { holdMsMax: 5_000, sticky: true, secret: secretOf(0) } as const;
    const fact = { kind: 'hold', ...hold, mode: 'X', permits: 1, limit: 0, owner: null, options, hasBegun } as const;
    const facts = [{ kind: 'counters', tokens: 1, versions: 0, succeeds: [] }, fact] as const;
    leader.harness.apply({ kind: 'seal', above: 1 });
    leader.harness.apply({ kind: 'restore', restore: nonceOf(1), part: 0, parts: 1, facts });
    leader.run(20_000);

    leader.harness.apply({ kind: 'unseal' });

    expect(leader.run()).toBe(25_000);
  });
});

it('a lock delay starts again when another hold of its lock is lost', () => {
  const leader = new Leader();
  const { harness } = leader;
  harness.open(1);
  for (const at of [1, 2]) harness.apply(acquireWith({ delayMs: 5_000 }, undefined, [1, at], permits('s', 1, 2)));
  harness.apply(abandon([1, 3], { name: 's', token: 1 }));
  leader.run(3_000);

  harness.apply(abandon([1, 4], { name: 's', token: 2 }));
  expect(leader.running).toBe(1);
  leader.restart();

  expect(leader.run()).toBe(8_000);
});

describe('time records', () => {
  it('come once a second for hundreds of short limits', () => {
    const leader = new Leader();

    for (let count = 0; count < 200; count += 1) {
      leader.start('keepFor', 5_000 + count);
      leader.run(100);
    }

    expect(leader.recordsAt).toEqual(Array.from({ length: 20 }, (_, second) => 1_000 * (second + 1)));
  });

  it('come every three minutes for a limit of a day', () => {
    const leader = new Leader();
    leader.now = hour;
    leader.start('keepFor', 24 * hour);

    leader.run(hour);

    expect(leader.recordsAt).toHaveLength(20);
  });

  it('do not pile up while nothing is committed, and go on after a refusal', () => {
    const leader = new Leader();
    leader.start('keepFor', 30_000);

    for (const now of [1_000, 2_000, 3_000]) leader.sweepAt(now);
    leader.proposed.pop()?.refused();
    leader.sweepAt(4_000);

    expect(leader.proposed.map(({ command }) => command)).toEqual([{ kind: 'time-passed', fromMs: 0, ms: 4_000 }]);
  });
});

describe('many leases', () => {
  const take = (at: number, ttlMs = 500): RequestBody => ({ kind: 'take-lease', name: `${at}`, id: 'i', ttlMs });
  const dueAt = leaseLimitMs(500);

  function withLeases(count: number): Leader {
    const leader = new Leader();
    leader.harness.open(1);
    for (let at = 0; at < count; at += 1) leader.ask(take(at));
    return leader;
  }

  it.each([
    [63, []],
    [64, [100]],
  ])('get an early time record from eight steps on: %i', (count, recordsAt) => {
    const leader = withLeases(count);

    leader.run(500);

    expect(leader.recordsAt).toEqual(recordsAt);
  });

  it('end in steps, each as soon as the last was applied', () => {
    const leader = withLeases(20);
    leader.sweepAt(dueAt);

    const left = [1, 2, 3].map(() => {
      leader.flush();
      leader.flush();
      leader.commit();
      return leader.running;
    });

    expect(left).toEqual([12, 4, 0]);
  });

  it('end at one step a sweep while no commit returns', () => {
    const leader = withLeases(200);

    leader.sweepAt(dueAt);
    leader.sweepAt(dueAt + 100);

    expect(leader.proposed.filter(({ command }) => command.kind === 'overdue')).toHaveLength(2 * timeLimitsPerStep);
  });

  it('do not delay the end of one that starts while a new leader reads them', () => {
    const leader = withLeases(0);
    for (let at = 0; at < 60; at += 1) leader.ask(take(at, hour));
    leader.stepDown();
    leader.elect();
    leader.ask(take(60));

    leader.sweepAt(dueAt);
    leader.commit();

    expect(leader.running).toBe(60);
  });

  it('end in the turn in which a new leader reads them, if they are due and have waiters', () => {
    const leader = withLeases(32);
    leader.ask({ kind: 'acquire', name: '31', mode: 'X', waits: true });
    leader.stepDown();
    leader.now = dueAt;
    leader.elect();

    leader.flush();

    expect(leader.proposed[0]?.command).toMatchObject({ kind: 'overdue', name: '31' });
  });

  it.each([
    [-1, 0],
    [0, 20],
  ])('are read first by a new leader if they have waiters: %i ms after they are due, %i end', (ms, count) => {
    const leader = withLeases(200);
    const names = Array.from({ length: 20 }, (_, at) => `${180 + at}`);
    for (const name of names) leader.ask({ kind: 'acquire', name, mode: 'X', waits: true });
    leader.stepDown();
    leader.now = dueAt + ms;
    leader.elect();

    leader.flush();
    leader.commit();

    expect(names.filter((name) => !leader.harness.table.views.hasWaiters(name))).toHaveLength(count);
  });

  it('are read first for each part of a request of another session', () => {
    const leader = withLeases(200);
    const parts = ['198', '199'].map((name) => ({ name, mode: 'X', permits: 1, limit: 0 }) as const);
    const header = { session: leader.harness.open(2), sequence: 1, mark: 0 };
    leader.harness.apply({ ...header, kind: 'acquire-all', parts, waits: true, owner: undefined, reenters: false });
    leader.stepDown();
    leader.elect();

    leader.sweepAt(dueAt);

    expect(leader.proposed.slice(0, 2)).toMatchObject(parts.map(({ name }) => ({ command: { name } })));
  });

  it('end faster than new ones are taken', () => {
    const leader = withLeases(120);
    leader.sweepAt(dueAt);
    for (let at = 120; at < 150; at += 1) leader.ask(take(at));

    leader.flush();

    expect(leader.proposed).toHaveLength(30 + timeLimitsPerStep);
  });

  it('end at once if they have waiters', () => {
    const leader = withLeases(200);
    for (let at = 20; at < 150; at += 1) leader.ask({ kind: 'acquire', name: `${at}`, mode: 'X', waits: true });

    leader.sweepAt(dueAt);
    leader.commit();

    expect(leader.harness.table.views.counts().waiters).toBe(0);
  });

  it('are free for a caller exactly when they are due, and all end, through refusals and changes of leader', async () => {
    const step = fc.oneof(fc.nat(59), fc.constantFrom('sweep', 'sweep', 'flush', 'commit', 'refuse', 'elect'));
    let endedForCallers = 0;
    await fc.assert(
      fc.property(fc.array(step, { minLength: 60 }), (steps) => {
        const leader = withLeases(200);
        const ends = new Map<number, number>();
        for (const each of steps) {
          if (each === 'elect') {
            leader.stepDown();
            leader.proposed.length = 0;
          }
          if (each === 'refuse') for (const { refused } of leader.proposed.splice(0)) refused();
          else if (each === 'sweep') leader.sweepAt(leader.now + 400);
          else if (typeof each === 'string') leader[each]();
          else {
            leader.sweepAt(leader.now);
            leader.commit();
            const isDue = leader.now >= (ends.get(each) ?? dueAt);
            if (isDue && leader.harness.table.views.leaseAt(`${each}`) !== undefined) endedForCallers += 1;
            expect(leader.ask(take(each))).toBe(isDue ? 'leased' : 'busy');
            if (isDue) ends.set(each, leader.now + dueAt);
          }
        }
        for (let turn = 0; turn < 20; turn += 1) leader.flush();
        // Every lease is due within `dueAt`. From then on, each sweep of 100 ms ends one step of them.
        leader.run(dueAt + 100 * Math.ceil(leader.running / timeLimitsPerStep));
        expect(leader.running).toBe(0);
      }),
      // The slowest case: no lease is due yet, and only the sweeps end them.
      { examples: [[['elect']]] },
    );

    expect(endedForCallers).toBeGreaterThan(50);
  });

  it('go to a few waiters exactly when they are due, however many limits a new leader has yet to read', async () => {
    const step = fc.oneof(fc.nat(9), fc.constantFrom('sweep', 'flush', 'refuse', 'elect'));
    let grantsAfterElections = 0;
    await fc.assert(
      fc.property(fc.array(step, { minLength: 12, maxLength: 16 }), (steps) => {
        const leader = withLeases(200);
        const { views } = leader.harness.table;
        const names = new Set<string>();
        let inherited = 0;
        for (const each of steps) {
          if (each === 'elect') {
            leader.stepDown();
            leader.proposed.length = 0;
            inherited = names.size;
          }
          if (each === 'refuse') for (const { refused } of leader.proposed.splice(0)) refused();
          else if (each === 'sweep') leader.sweepAt(dueAt - 1);
          else if (typeof each === 'string') leader[each]();
          else {
            names.add(`${20 * each}`);
            leader.ask({ kind: 'acquire', name: `${20 * each}`, mode: 'X', waits: true });
          }
        }
        const leased = [dueAt - 1, dueAt].map((at) => {
          leader.sweepAt(at);
          leader.commit();
          return [...names].filter((name) => views.leaseAt(name) !== undefined).length;
        });
        expect(leased).toEqual([names.size, 0]);
        grantsAfterElections += inherited;
      }),
    );

    expect(grantsAfterElections).toBeGreaterThan(50);
  });
});
