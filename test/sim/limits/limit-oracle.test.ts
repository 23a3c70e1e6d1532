import { expect, it } from 'vitest';
import { LimitOracle } from './limit-oracle.ts';

/** A limit of 10 s has just begun. The clock of `b` is fast. */
function setUp() {
  const [time, violated] = [{ now: 0 }, new Set<string>()];
  const journal = { violate: (rule: string) => void violated.add(rule) };
  const oracle = new LimitOracle({ conditions: { rates: { a: 1, b: 1.25 } }, time, journal, count: () => undefined });
  const pass = (totalMs: number, nodeId: 'a' | 'b' | undefined, away: readonly string[] = []): readonly string[] => {
    const leader = nodeId && { nodeId, term: nodeId === 'a' ? 1 : 2 };
    for (let ms = 0; ms < totalMs; ms += 100) oracle.pass({ ms: 100, leader, away });
    time.now += totalMs;
    return [...violated];
  };
  oracle.begin('x', 'maxHold', 10_000);
  return { oracle, pass, violated };
}

it.each([
  [7_999, ['T1']],
  [8_000, []],
])('judges an end after %i ms by the fastest clock', (ms, rules) => {
  const { oracle, pass, violated } = setUp();
  pass(ms, 'a');
  oracle.expire('x');

  expect([...violated]).toEqual(rules);
});

it('allows for time without commits, but not for a change of leader', () => {
  const { pass } = setUp();
  pass(5_000, 'a');
  pass(60_000, undefined);

  expect([pass(5_900, 'b'), pass(200, 'b')]).toEqual([[], ['T2']]);
});

it.each([
  ['nothing if the node does not lead', 'a', 0],
  ['its absence and two intervals', 'b', 4_000],
] as const)('allows for a restart: %s', (_, leader, allowedMs) => {
  const { oracle, pass } = setUp();
  pass(5_000, 'a');
  pass(2_000, 'a', ['b']);
  oracle.reload('b', 'a restart');

  expect([pass(3_900 + allowedMs, leader), pass(200, leader)]).toEqual([[], ['T2']]);
});
