import { expect, it } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import { grantedTo, openOn, readyCluster, three } from '../client.ts';

it('every node logs a quota that fills and empties, but not each time that it crosses a mark', () => {
  const { cluster, leader } = readyCluster({ limits: { table: { ...defaultTableLimits, locksMax: 10 } } });
  const client = openOn(cluster, leader, 1, { ttlMs: 60_000 });
  const tokens: number[] = [];
  const linesAt = (...counts: readonly number[]): readonly string[] => {
    const lines: string[] = [];
    cluster.logged = (nodeId, text) => {
      if (text.includes('quota')) lines.push(`${nodeId}: ${text.split(',')[0]}`);
    };
    for (const count of counts) {
      while (tokens.length < count) tokens.push(grantedTo(cluster, client, `lock/${tokens.length}`));
      while (tokens.length > count) client.release(`lock/${tokens.length - 1}`, tokens.pop() ?? 0);
      cluster.time.advance(1_000);
    }
    return lines.sort();
  };
  const atAll = (text: string): readonly string[] => three.map((id) => `${id}: ${text}`);
  const almostFull = atAll('a quota is almost full: the cluster has 8 of 10 locks (80 %)');
  const full = atAll('a quota is full: the cluster has 10 of 10 locks (100 %)');

  expect(linesAt(7)).toEqual([]);
  expect(linesAt(8, 7, 8, 9)).toEqual(almostFull);
  expect(linesAt(10, 8, 10)).toEqual(full);
  expect(linesAt(7, 10)).toEqual(full);
  expect(linesAt(6, 7, 0)).toEqual(atAll('a quota has room again'));
  expect(linesAt(8)).toEqual(almostFull);
});
