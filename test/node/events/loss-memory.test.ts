import { describe, expect, it } from 'vitest';
import { type Circumstances, LossMemory } from '../../../src/node/events/loss-memory.ts';

const at = (time: number, label = 'worker'): Circumstances => {
  return { session: 1, label, node: null, ttlMs: 10_000, index: time, time, cause: 'expired', by: null };
};

const read = (memory: LossMemory, present = 1e6) =>
  memory.read({ kind: 'losses', prefix: '', isExact: false, withinMs: undefined, limit: 2 }, present);

describe('the memory of losses', () => {
  it('keeps the last 10,000, and then remembers only since the newest that it dropped', () => {
    const memory = new LossMemory();
    for (let token = 1; token <= 25_000; token += 1) memory.add(`orders/${token}`, token, at(token));

    expect(read(memory)).toMatchObject({
      count: 10_000,
      since: 15_000,
      losses: [{ token: 25_000 }, { token: 24_999 }],
    });
  });

  it.each(['closed', 'handed-over'])('does not let routine losses displace the others: %s', (cause) => {
    const memory = new LossMemory({ lossesMax: 3, bytesMax: 30_000 });
    memory.add('x', 1, at(1));
    for (let token = 2; token <= 10; token += 1) memory.add('x', token, { ...at(token), cause });
    memory.add('x', 11, at(11));

    expect(read(memory)).toMatchObject({
      countsByCause: { expired: 2, [cause]: 3 },
      since: 7,
      losses: [{ token: 11 }, { token: 10 }],
    });
  });

  it('keeps fewer if their names are long, and more again when they are short', () => {
    const memory = new LossMemory({ lossesMax: 100, bytesMax: 30_000 });
    for (let token = 1; token <= 100; token += 1) memory.add('x'.repeat(500), token, at(token));
    const { count, since } = read(memory);
    for (let token = 101; token <= 300; token += 1) memory.add('x', token, at(token));

    expect(count).toBeLessThanOrEqual(30);
    expect(since).toBe(100 - count);
    expect(read(memory).count).toBe(100);
  });

  it('counts the label of a session once for all its locks', () => {
    const memory = new LossMemory({ lossesMax: 100, bytesMax: 10_000 });
    const circumstances = at(1, 'w'.repeat(128));
    for (let token = 1; token <= 1_000; token += 1) memory.add('x', token, circumstances);

    expect(read(memory).count).toBe(100);
  });

  it('shows no time after the present, although the clock of a leader was ahead', () => {
    const memory = new LossMemory();
    memory.mayLackUpTo(8_000);
    memory.add('x', 1, at(9_000));

    expect(read(memory, 5_000)).toMatchObject({ since: 5_000, losses: [{ time: 5_000 }] });
  });
});
