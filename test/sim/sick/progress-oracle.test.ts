import { describe, expect, it } from 'vitest';
import { VirtualTime } from '../../../src/testing/index.ts';
import { Journal } from '../world/journal.ts';
import { ProgressOracle } from './progress-oracle.ts';

function started() {
  const time = new VirtualTime();
  const journal = new Journal(time);
  return { time, oracle: new ProgressOracle(time, journal), violated: () => [...journal.violations.keys()] };
}

describe('the oracle of progress beside the sick disks of a majority', () => {
  it.each([
    [2_000, []],
    [2_001, ['H6']],
  ])('reports a grant only if it is late (%i ms)', (ms, rules) => {
    const { time, oracle, violated } = started();
    oracle.expectGrant(2_000);

    time.advance(ms);
    oracle.granted();

    expect(violated()).toEqual(rules);
  });

  it.each([
    [false, []],
    [true, ['H6']],
  ])('expects a further grant only if it is told to (%s)', (repeats, rules) => {
    const { time, oracle, violated } = started();
    oracle.expectGrant(2_000, { repeats });
    oracle.granted();

    time.advance(2_001);
    oracle.check(0);

    expect(violated()).toEqual(rules);
  });

  it.each([
    [12, []],
    [13, ['H7']],
  ])('reports a log only if it exceeds its limit (%i entries)', (lastIndex, rules) => {
    const { oracle, violated } = started();
    oracle.limitLog(10, 2);

    oracle.check(lastIndex);

    expect(violated()).toEqual(rules);
  });
});
