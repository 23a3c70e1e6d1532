import { expect, it } from 'vitest';
import { Reports } from '../../../src/host/thread/worker/reports.ts';

it('a thread drops debug lines before errors while its application is blocked, and then tells how many', () => {
  const lines: unknown[][] = [];
  const reports = new Reports({ tell: (_name, ...args) => void lines.push(args), tellPlain: () => undefined });

  for (let line = 0; line < 10_005; line += 1) reports.logger.debug({}, 'a detail');
  reports.logger.error({}, 'the disk has failed');
  reports.send(undefined);

  expect(lines.slice(9_999)).toEqual([
    ['debug', {}, 'a detail'],
    ['error', {}, 'the disk has failed'],
    ['warn', { dropped: 5 }, 'lines of this log were dropped while the application was blocked'],
  ]);
});
