import { describe, expect, it } from 'vitest';
import { type Command, defaultTableLimits } from '../../../src/commands/index.ts';
import { LockDelayTimers } from '../../../src/node/leader/hold-timers.ts';
import { Table } from '../../../src/table/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { openOn, readyCluster, type TestClient } from '../client.ts';

const delayMs = 5_000;
const turn = { session: 1, mark: 0 } as const;
const by = { actor: 'ann', reason: 'it hangs' } as const;

/** The timers of a leader. Its table has two permits of one semaphore with a lock delay. */
function setUp() {
  const table = new Table(defaultTableLimits);
  const proposed: { readonly command: Command; readonly refused: () => void }[] = [];
  let time = 0;
  const newTimers = (): LockDelayTimers =>
    new LockDelayTimers({
      table: () => table,
      clock: { now: () => time },
      propose: (command, refused) => proposed.push({ command, refused }),
    });
  const timers = newTimers();
  const applyAt = (now: number, command: Command): void => {
    time = now;
    table.apply(table.appliedIndex + 1, 1, command, (event) => timers.onEvent(event));
  };
  applyAt(0, { kind: 'open', nonce: 'a'.repeat(32), ttlMs: 10_000, home: undefined, label: 'x' });
  for (const sequence of [1, 2]) {
    applyAt(0, {
      ...turn,
      kind: 'acquire-all',
      sequence,
      waits: true,
      owner: undefined,
      reenters: false,
      parts: [{ name: 's', mode: 'S', permits: 1, limit: 2 }],
      options: { delayMs },
    });
  }
  let sequence = 10;
  const force = (now: number, token: number | undefined): void => {
    sequence += 1;
    applyAt(now, { ...turn, ...by, kind: 'force-release', sequence, name: 's', token });
  };
  const tokens = (): readonly number[] =>
    proposed.flatMap(({ command }) => ('token' in command ? (command.token ?? []) : []));
  return { table, timers, newTimers, proposed, force, tokens };
}

describe('the leader times a lock delay', () => {
  it('from when it applies the end of the hold, and proposes its expiry once and not early', () => {
    const { timers, force, proposed } = setUp();
    timers.caughtUp(0);
    force(1_000, 1);

    timers.sweep(1_000 + delayMs - 1);
    const early = proposed.length;
    timers.sweep(1_000 + delayMs);
    timers.sweep(1_000 + delayMs + 1);

    expect(early).toBe(0);
    expect(proposed.map(({ command }) => command)).toEqual([{ kind: 'delay-over', name: 's', token: 1 }]);
  });

  it('again in full when it becomes leader', () => {
    const { newTimers, force, tokens } = setUp();
    force(0, 1);
    const timers = newTimers();
    timers.caughtUp(4_000);

    timers.sweep(4_000 + delayMs - 1);
    const early = tokens();
    timers.sweep(4_000 + delayMs);

    expect([early, tokens()]).toEqual([[], [1]]);
  });

  it('again after its proposal was refused', () => {
    const { timers, force, proposed } = setUp();
    timers.caughtUp(0);
    force(0, 1);
    timers.sweep(delayMs);

    proposed[0]?.refused();
    timers.sweep(delayMs + 1);

    expect(proposed).toHaveLength(2);
  });

  it('from the start when another hold of the name is lost, and stops once an operator ends it', () => {
    const { table, timers, force, tokens } = setUp();
    timers.caughtUp(0);
    force(0, 1);
    force(3_000, 2);
    timers.sweep(3_000 + delayMs - 1);
    const early = tokens();
    force(3_000 + delayMs - 1, 2);

    timers.sweep(3_000 + delayMs);

    expect([early, tokens()]).toEqual([[], []]);
    expect(table.views.inspect('s')).toBeUndefined();
  });
});

/** A client that holds `x` with a lock delay and then disconnects, and another one that waits for it. */
function lostAt(cluster: SimulatedCluster, [first, second]: readonly [string, string]) {
  const holder = openOn(cluster, first, 1, { ttlMs: 2_000, isHome: false });
  const rival = openOn(cluster, second, 2, { ttlMs: 3_600_000 });
  cluster.runtime(first).submit({
    kind: 'acquire-all',
    session: holder.session,
    sequence: 1,
    mark: 0,
    waits: true,
    owner: undefined,
    reenters: false,
    options: { delayMs: 20_000 },
    parts: [{ name: 'x', mode: 'X', permits: 1, limit: 0 }],
  });
  cluster.time.until(() => holder.answers.get(1)?.kind === 'granted', 5_000, 'x is granted');
  const waiting = rival.acquire('x');
  cluster.time.until(() => delayAt(cluster, second) !== undefined, 10_000, 'the session expires');
  return { rival, waiting, lostAt: cluster.time.now };
}

const delayAt = (cluster: SimulatedCluster, nodeId: string): number | null | undefined => {
  let seen: number | null | undefined;
  cluster.runtime(nodeId).query({ kind: 'inspect', name: 'x', consistency: 'local' }, (outcome) => {
    const view = outcome.ok ? (outcome.value as { readonly lockDelay: number | null } | null) : null;
    seen = view?.lockDelay ?? undefined;
  });
  cluster.time.advance(1);
  return seen;
};

const untilGranted = (cluster: SimulatedCluster, rival: TestClient, waiting: number): number => {
  cluster.time.until(() => rival.answers.get(waiting)?.kind === 'granted', 120_000, 'the rival is granted');
  return cluster.time.now;
};

describe('a lock whose holder stopped sending heartbeats', () => {
  it('is granted to the waiter soon after the delay has passed, and not before', () => {
    const { cluster, followers } = readyCluster();
    const { rival, waiting, lostAt: at } = lostAt(cluster, followers);

    const passed = untilGranted(cluster, rival, waiting) - at;

    expect(passed).toBeGreaterThan(20_000 - 1_000);
    expect(passed).toBeLessThan(20_000 + 1_000);
  });

  it('restarts its full delay after a change of leader, and is delayed no longer than that', () => {
    const { cluster, leader, followers } = readyCluster();
    const { rival, waiting } = lostAt(cluster, followers);
    cluster.time.advance(15_000);
    cluster.kill(leader);
    const killedAt = cluster.time.now;

    const passed = untilGranted(cluster, rival, waiting) - killedAt;

    expect(passed).toBeGreaterThan(20_000);
    expect(passed).toBeLessThan(30_000);
  });
});
