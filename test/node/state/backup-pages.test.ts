import { expect, it } from 'vitest';
import { leasesLevel } from '../../../src/commands/index.ts';
import { BackupPages } from '../../../src/node/state/backup-pages.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { changeLimit, withThreeSessions } from '../../table/table-harness.ts';

/** A table with this many facts beside its counters, at the same index. */
function applied(index: number) {
  const harness = withThreeSessions();
  for (let at = 1; at <= index; at += 1) harness.apply(changeLimit([1, at], `${at}`, 2));
  const configuration = { index: 0, configuration: { voters: [], outgoing: [], learners: [] } };
  return { harness, table: harness.table, head: { position: { index, term: 1, chain: 0 }, configuration } };
}

it('backups that have begun when a snapshot replaces the table have the facts and the position of the new table', () => {
  const pages = new BackupPages(new VirtualClock());
  const applier = applied(1_100);
  const takes = ['a', 'b'].map((backup) => pages.take(backup, applier));
  expect(takes.map((take) => take.next().done)).toEqual([false, false]);

  Object.assign(applier, applied(1_200));
  for (const take of takes) Array.from(take);

  for (const backup of ['a', 'b']) {
    const page = pages.read({ backup, from: 0 });
    expect([page?.index, page?.facts.length]).toEqual([1_200, 1_201]);
  }
});

it.each([1, 2, 3, 6])('a backup whose last fact is its only lease has the level of leases, in steps of %i', (step) => {
  const pages = new BackupPages(new VirtualClock());
  const applier = applied(6);
  Array.from(pages.take('without', applier, step));

  applier.harness.ask({ kind: 'take-lease', session: 3, sequence: 1, mark: 0, name: 'x', id: 'ann', ttlMs: 60_000 });
  Array.from(pages.take('with', applier, step));

  expect(pages.read({ backup: 'without', from: 0 })?.level).toBeLessThan(leasesLevel);
  expect(pages.read({ backup: 'with', from: 0 })?.facts.at(-1)).toContain('ann');
  expect(pages.read({ backup: 'with', from: 0 })?.level).toBe(leasesLevel);
});
