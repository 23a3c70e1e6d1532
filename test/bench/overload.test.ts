import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { withinLimit } from '../../bench/adapters/time-limit.ts';
import { Arrivals, labelOf } from '../../bench/load-generator/arrivals.ts';
import type { Held } from '../../bench/load-generator/lock-client.ts';
import { droppedPercent, errorsText, lossesText, merged, secondsUntilBack } from '../../bench/overload/timeline.ts';
import { processorsIn } from '../../bench/processes/pinning.ts';
import { TimeoutError } from '../../src/errors.ts';

describe('arrivals at a fixed rate', () => {
  it('follow the rate of each second, also if it is below one for each turn', () => {
    const arrivals = new Arrivals({ fromMs: 500, rates: [10, 40, 0] });

    for (let atMs = 0; atMs <= 3_500; atMs += 2) arrivals.take(atMs);

    // The last call of a second falls due as the next second begins.
    expect(arrivals.report()).toMatchObject({ offered: [9, 40, 1], dropped: 0 });
  });

  it('are dropped and counted if the generator is more than 100 ms behind', () => {
    const arrivals = new Arrivals({ fromMs: 0, rates: [1_000] });

    expect([125, 500, 4_000].map((atMs) => arrivals.take(atMs))).toEqual([100, 100, 0]);
    expect(arrivals.report()).toMatchObject({ offered: [200], dropped: 800 });
    expect(droppedPercent(arrivals.report())).toBe(80);
  });

  it('all begin after the generator itself was frozen, but not after a later delay', () => {
    const arrivals = new Arrivals({ fromMs: 0, rates: [1_000, 1_000, 1_000], frozenAtMs: 1_000 });

    expect([2_000, 2_500].map((atMs) => arrivals.take(atMs))).toEqual([2_000, 100]);
  });

  it('count a success in the second of its grant, and none after the end', () => {
    const arrivals = new Arrivals({ fromMs: 0, rates: [1, 1] });

    for (const atMs of [999, 1_000, 1_999, 2_000]) arrivals.succeeded(atMs);

    expect(arrivals.report().succeeded).toEqual([1, 2]);
  });

  it('label errors by code and outcome, and by name if the code is a number', () => {
    expect(labelOf(new TimeoutError('late', { outcome: 'unknown' }))).toBe('TIMEOUT unknown');
    expect(labelOf(Object.assign(new RangeError('full'), { code: 8 }))).toBe('RangeError');
  });
});

describe('successes after a fault', () => {
  it.each([
    ['at once', [100, 0, 90, 90, 90], 0],
    ['after the seconds that are below 90 %', [100, 0, 10, 89, 100, 100, 100], 2],
    ['not by one good second', [100, 0, 150, 0, 0, 100, 100, 100], 3],
    ['never if they stay away', [100, 0, 0, 0, 0, 0], undefined],
    ['never if the run ends too early to tell', [100, 0, 0, 0, 200, 200], undefined],
  ])('are back %s', (_, succeeded, seconds) => {
    expect(secondsUntilBack(succeeded, 2, 100)).toBe(seconds);
  });
});

describe('the report of an overload', () => {
  it('adds up all generators, and names the most frequent error first', () => {
    const all = merged([
      { offered: [1, 2], succeeded: [1, 0], dropped: 1, errors: { A: 1, B: 1 } },
      { offered: [10, 20], succeeded: [5, 6], dropped: 2, errors: { B: 2 } },
    ]);

    expect(all).toMatchObject({ offered: [11, 22], succeeded: [6, 6], dropped: 3 });
    expect(errorsText(all.errors)).toBe('3 B; 1 A');
  });

  it('does not pass a lock off as kept if the service did not tell', () => {
    expect(lossesText({ kept: 5, lost: 1, unknown: 2 })).toBe('1 of 8, 2 unknown');
  });
});

describe('the time limit for other services', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  /** An acquire of two steps, with a limit of 1 s. Returns what has happened after both. */
  async function eventsOf(firstMs: number, secondMs: number): Promise<readonly string[]> {
    const events: string[] = [];
    const held: Held = { release: async () => events.push('released') };
    const step = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
    withinLimit(1_000, async (throwIfLate) => {
      await step(firstMs);
      throwIfLate();
      events.push('sent');
      await step(secondMs);
      return held;
    }).then(
      () => events.push('granted'),
      (error) => events.push(labelOf(error)),
    );
    await vi.runAllTimersAsync();
    return events;
  }

  it('hands over a grant that comes in time', async () => {
    expect(await eventsOf(400, 599)).toEqual(['sent', 'granted']);
  });

  it('releases a grant that comes too late', async () => {
    expect(await eventsOf(400, 601)).toEqual(['sent', 'TIMEOUT', 'released']);
  });

  it('leaves out the steps that have not begun', async () => {
    expect(await eventsOf(1_001, 1)).toEqual(['TIMEOUT']);
  });
});

it('a list of processors has single numbers and ranges', () => {
  expect(processorsIn('0-2,8,10-11')).toEqual([0, 1, 2, 8, 10, 11]);
});
