import { describe, expect, it } from 'vitest';
import { type Command, defaultTableLimits } from '../../../src/commands/index.ts';
import { SessionDeadlines } from '../../../src/node/leader/session-deadlines.ts';
import { Table } from '../../../src/table/index.ts';

const ttlMs = 5_000;
const beat = { session: 1, counter: 7 };

/** The deadlines of a leader whose table knows session 1. */
function leading(hasCaughtUp = true, sweepIntervalMs = 1_000_000) {
  const table = new Table(defaultTableLimits);
  table.apply(1, 1, { kind: 'open', nonce: 'a'.repeat(32), ttlMs, home: undefined, label: 'x' }, () => {});
  const expiries: (() => void)[] = [];
  const rounds: ((isLeader: boolean) => void)[] = [];
  let time = 0;
  const deadlines = new SessionDeadlines({
    table: () => table,
    clock: { now: () => time },
    reads: { confirm: (_now, done) => rounds.push(done) },
    sweepIntervalMs,
    electionTimeoutMs: 2_000_000,
    serves: () => true,
    wake: () => undefined,
    propose: (_command, refused) => expiries.push(refused),
  });
  if (hasCaughtUp) deadlines.caughtUp(0);
  const acknowledged: unknown[] = [];
  const heard = (now: number): void => {
    time = now;
    deadlines.beat([beat], (beats) => acknowledged.push(...beats));
    deadlines.flush(now);
  };
  const confirm = (now: number): void => {
    time = now;
    rounds[0]?.(true);
  };
  const open = (session: number): void => {
    const command = { kind: 'open', nonce: 'b'.repeat(32), ttlMs, home: undefined, label: 'x' } as const;
    table.apply(session, 1, command, (event) => deadlines.onEvent(event));
  };
  const sweep = (now: number): void => {
    time = now;
    deadlines.sweep();
  };
  return { deadlines, sweep, open, expiries, rounds, acknowledged, heard, confirm };
}

describe('a heartbeat', () => {
  it.each([
    [1_999_999, [beat]],
    [2_000_000, []],
  ])('waits for a leader that catches up, but not for an election timeout: %i ms', (ms, expected) => {
    const { deadlines, confirm, acknowledged } = leading(false);
    deadlines.catchingUp(0);
    deadlines.beat([beat], (beats) => acknowledged.push(...beats));

    deadlines.catchingUp(ms);
    deadlines.caughtUp(ms);
    deadlines.flush(ms);
    confirm(ms);

    expect(acknowledged).toEqual(expected);
  });

  it('is acknowledged once the round that was sent after it is answered', () => {
    const { confirm, acknowledged, heard } = leading();

    heard(10);
    const before = [...acknowledged];
    confirm(20);

    expect(before).toEqual([]);
    expect(acknowledged).toEqual([beat]);
  });

  it('keeps its session from expiring while it waits for the round', () => {
    const { sweep, expiries, heard } = leading();

    heard(ttlMs - 1);
    sweep(ttlMs);

    expect(expiries).toEqual([]);
  });

  it('is not acknowledged when the expiry of its session was proposed while the round was under way (S85)', () => {
    const { sweep, confirm, expiries, acknowledged, heard } = leading();

    heard(ttlMs - 1);
    sweep(2 * ttlMs);
    confirm(2 * ttlMs + 1);

    expect(expiries).toHaveLength(1);
    expect(acknowledged).toEqual([]);
  });

  it('is not acknowledged when the leader has stepped down before the round is confirmed', () => {
    const { deadlines, confirm, acknowledged, heard } = leading();

    heard(10);
    deadlines.close();
    confirm(20);

    expect(acknowledged).toEqual([]);
  });

  it('of a session that the leader does not know is acknowledged only if it knows it after the round', () => {
    const { deadlines, confirm, acknowledged, open } = leading();
    const opening = { session: 2, counter: 1 };
    const unknown = { session: 3, counter: 1 };

    deadlines.beat([opening, unknown], (beats) => acknowledged.push(...beats));
    deadlines.flush(10);
    open(2);
    confirm(20);

    expect(acknowledged).toEqual([opening]);
  });

  it('starts no round while the expiry of its session is proposed, and does again once that was refused', () => {
    const { sweep, rounds, expiries, heard } = leading();
    sweep(ttlMs);

    heard(ttlMs + 1);
    const meanwhile = rounds.length;
    expiries[0]?.();
    heard(ttlMs + 2);

    expect(meanwhile).toBe(0);
    expect(rounds).toHaveLength(1);
  });
});

describe('a silent session', () => {
  /** Sweeps with these gaps in turn. Returns when the expiry was proposed. */
  function expiryWith(gapsMs: readonly number[]): number {
    const { sweep, expiries } = leading(true, 100);
    let now = 0;
    for (let at = 0; expiries.length === 0 && at < 1_000; at += 1) {
      now += gapsMs[at % gapsMs.length] ?? 0;
      sweep(now);
    }
    return now;
  }
  const sweeps = (count: number): readonly number[] => Array.from({ length: count }, () => 100);

  it('expires later by the time that gaps between sweeps exceed two intervals, and no more', () => {
    expect(expiryWith([...sweeps(20), 200 + 600])).toBe(ttlMs + 2 * 600);
  });

  it('does not expire right after a pause, when its heartbeat may be unread', () => {
    expect(expiryWith([...sweeps(49), 400])).toBe(4_900 + 400 + 100);
  });

  it('expires even if a pause precedes every sweep', () => {
    expect(expiryWith([600])).toBe((ttlMs / 200 + 1) * 600);
  });

  it('gets no new TTL from a refused expiry', () => {
    const { sweep, expiries } = leading();
    sweep(ttlMs);

    expiries[0]?.();
    sweep(ttlMs + 100);

    expect(expiries).toHaveLength(2);
  });
});

describe('many silent sessions (S86)', () => {
  it('expire in batches, each after the previous one was decided', () => {
    const table = new Table(defaultTableLimits);
    const count = 10_000;
    for (let number = 1; number <= count; number += 1) {
      const nonce = number.toString(16).padStart(32, '0');
      table.apply(number, 1, { kind: 'open', nonce, ttlMs, home: undefined, label: 'x' }, () => {});
    }
    const proposed: Command[] = [];
    let time = 0;
    const deadlines = new SessionDeadlines({
      table: () => table,
      clock: { now: () => time },
      reads: { confirm: () => {} },
      sweepIntervalMs: 1_000_000,
      electionTimeoutMs: 2_000_000,
      serves: () => true,
      wake: () => undefined,
      propose: (command) => proposed.push(command),
    });
    deadlines.caughtUp(0);
    const sweep = (now: number): void => {
      time = now;
      deadlines.sweep();
    };

    sweep(ttlMs - 1);
    const early = proposed.length;
    sweep(ttlMs);
    sweep(ttlMs + 100);
    const first = [...proposed];
    for (const command of first) table.apply(table.appliedIndex + 1, 1, command, (event) => deadlines.onEvent(event));
    sweep(ttlMs + 200);

    expect(early).toBe(0);
    expect(first.length).toBeLessThan(count / 10);
    expect(proposed).toHaveLength(2 * first.length);
    expect(new Set(proposed.map((command) => JSON.stringify(command))).size).toBe(proposed.length);
  });
});
