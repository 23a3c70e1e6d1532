import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { withinLimit } from '../../bench/adapters/time-limit.ts';
import type { Held } from '../../bench/load-generator/lock-client.ts';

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
      (error) => events.push(error.code),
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
