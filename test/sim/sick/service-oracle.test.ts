import { describe, expect, it } from 'vitest';
import { VirtualTime } from '../../../src/testing/index.ts';
import { Journal } from '../world/journal.ts';
import { ServiceOracle } from './service-oracle.ts';

const healthy = { name: 'c1', isHealthy: true };

function afterOnset() {
  const time = new VirtualTime();
  const journal = new Journal(time);
  const oracle = new ServiceOracle({ time, journal, rules: ['H1', 'H2', 'H3'], ttlMs: 10_000, count: () => {} });
  oracle.disturbed();
  return { time, oracle, violated: () => [...journal.violations.keys()] };
}

describe('the oracle of the service beside a sick node', () => {
  it.each([
    [true, ['H1', 'H2']],
    [false, []],
  ])('reports losses and refusals only of healthy processes (healthy: %s)', (isHealthy, rules) => {
    const { oracle, violated } = afterOnset();

    oracle.lost({ name: 'n1', isHealthy }, 'a lock');
    oracle.refused({ name: 'n1', isHealthy }, 'no room');

    expect(violated()).toEqual(rules);
  });

  it.each([
    [9_999, []],
    [10_000, ['H1']],
  ])('excuses a loss for one TTL after there was no healthy majority (%i ms)', (ms, rules) => {
    const { time, oracle, violated } = afterOnset();
    oracle.lacksMajority();

    time.advance(ms);
    oracle.lost(healthy, 'a lock');

    expect(violated()).toEqual(rules);
  });

  it.each([
    [16_000, []],
    [16_001, ['H3']],
  ])('gives an unfinished pair one second beyond the time to settle (%i ms)', (ms, rules) => {
    const { time, oracle, violated } = afterOnset();
    oracle.beganPair(healthy);

    time.advance(ms);
    oracle.checkPairs();

    expect(violated()).toEqual(rules);
  });

  it.each([
    [1_000, 15_000, []],
    [1_000, 15_001, ['H3']],
    [20_000, 4_000, []],
    [20_000, 4_001, ['H3']],
  ])('gives a pair until four seconds after a transfer that may be late (at %i, %i ms)', (beganAt, ms, rules) => {
    const { time, oracle, violated } = afterOnset();
    time.advance(beganAt);
    oracle.beganPair(healthy);
    oracle.mayHandOnLate();

    time.advance(ms);
    oracle.checkPairs();

    expect(violated()).toEqual(rules);
  });

  it.each([
    [400, 1_001, ['H3']],
    [900, 1_900, []],
    [900, 1_901, ['H3']],
  ])('gives a client of a crowded node two answers that it tolerates (%i ms each, %i ms)', (toleratedMs, ms, rules) => {
    const { time, oracle, violated } = afterOnset();
    time.advance(20_000);
    oracle.beganPair({ ...healthy, toleratedMs });

    time.advance(ms);
    oracle.checkPairs();

    expect(violated()).toEqual(rules);
  });

  it.each([
    [20_000, 1_500, []],
    [20_000, 1_501, ['H3']],
    [2_000, 14_001, ['H3']],
  ])('gives a pair that also opens a session 1.5 s from its start (at %i, %i ms)', (beganAt, ms, rules) => {
    const { time, oracle, violated } = afterOnset();
    time.advance(beganAt);
    oracle.beganPair(healthy, true);

    time.advance(ms);
    oracle.checkPairs();

    expect(violated()).toEqual(rules);
  });
});
