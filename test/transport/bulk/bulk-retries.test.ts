import { expect, it } from 'vitest';
import { BulkRetries } from '../../../src/transport/bulk/retries.ts';
import { defaultTransportTiming } from '../../../src/transport/limits.ts';

const minute = 60_000;

it('a bulk connection that cannot be opened is tried again within a minute', () => {
  const retries = new BulkRetries(defaultTransportTiming);
  const seconds = Array.from({ length: 8 }, () => {
    retries.failed('boot', 0);
    return retries.waitFor('boot', 0) / 1_000;
  });

  expect(seconds).toEqual([1, 2, 4, 8, 16, 32, 60, 60]);
});

it('a bulk connection that keeps breaking backs off to one try a day, until one has worked for an hour', () => {
  const retries = new BulkRetries(defaultTransportTiming);
  const minutes = [0, 1, 0, 59, 0, 0, 60].map((open) => {
    retries.broke('boot', 0, open * minute);
    return retries.waitFor('boot', 0) / minute;
  });

  expect(minutes).toEqual([1, 10, 100, 1_000, 1_440, 1_440, 1]);
});

it('a restarted peer gets a bulk connection at once, and its earlier failures do not count', () => {
  const retries = new BulkRetries(defaultTransportTiming);
  retries.broke('first', 0, 0);
  expect(retries.waitFor('second', 0)).toBe(0);

  retries.broke('second', 0, 0);
  expect(retries.waitFor('second', 0)).toBe(minute);
});
