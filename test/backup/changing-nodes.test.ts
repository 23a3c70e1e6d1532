import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BackupReader } from '../../src/api/provider/backups.ts';
import { readBackup } from '../../src/backup/index.ts';
import type { Query } from '../../src/gateway/index.ts';
import { BackupPages } from '../../src/node/state/backup-pages.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { runs } from '../linearizability/runs.ts';
import { changeLimit, withThreeSessions } from '../table/table-harness.ts';
import { sealedCluster } from './sealed-cluster.ts';

/** The nodes that get one request, because the client resends it after each move. The last one's answer arrives. */
type Route = readonly ('a' | 'b')[];

const status = sealedCluster().runtime('a').status();

/** The table gains a semaphore at each log index. It sorts before the others, so it shifts all pages. */
const nameAt = (index: number): string => `s${999 - index}`;
const namesAt = (index: number): string[] => Array.from({ length: index }, (_, at) => nameAt(index - at));

/** Reads a backup in pages of three facts while the table grows. Requests beyond these routes go to node a. */
async function backUp(routes: readonly Route[]) {
  const clock = new VirtualClock();
  const harness = withThreeSessions();
  const nodes = { a: new BackupPages(clock), b: new BackupPages(clock) };
  const position = { index: 0, term: 1, chain: 0 };
  const configuration = { index: 0, configuration: { voters: [], outgoing: [], learners: [] } };
  const applier = { table: harness.table, head: { position, configuration } };
  const grow = (): void => {
    position.index += 1;
    harness.apply(changeLimit([1, position.index], nameAt(position.index), 2));
  };
  while (position.index < 4) grow();
  const remaining = [...routes];
  const indexes = new Map<string, Set<number>>();
  const ask = async (query: Query) => {
    if (query.kind !== 'backup') return { value: status };
    const answers = (remaining.shift() ?? ['a']).map((node) => {
      grow();
      if (query.from === 0) Array.from(nodes[node].take(query.backup, applier));
      return nodes[node].read(query);
    });
    const page = answers.at(-1);
    if (!page) return { value: null };
    indexes.set(query.backup, new Set(indexes.get(query.backup)).add(page.index));
    return { value: { ...page, facts: page.facts.slice(0, 3), hasMore: page.facts.length > 3 } };
  };
  const { head, facts } = await readBackup(new BackupReader(clock, ask).lines('linearizable'));
  return {
    index: head.index,
    names: facts.flatMap((fact) => (fact.kind === 'limit' ? [fact.name] : [])),
    metTwoCopies: [...indexes.values()].some(({ size }) => size > 1),
  };
}

describe('a backup whose client changes nodes', () => {
  it('begins anew if the client returns to a node that has made an earlier copy for it', async () => {
    const { index, names, metTwoCopies } = await backUp([['a', 'b'], ['a']]);

    expect(metTwoCopies).toBe(true);
    expect(names).toEqual(namesAt(index));
  });

  it('has the whole table as of its log position, whichever nodes answer', async () => {
    const route = fc.array(fc.constantFrom('a', 'b'), { minLength: 1, maxLength: 3 });
    let withTwoCopies = 0;

    // Seven routes spoil at most four of the five attempts.
    await fc.assert(
      fc.property(fc.array(route, { minLength: 2, maxLength: 7 }), async (routes) => {
        const { index, names, metTwoCopies } = await backUp(routes);
        if (metTwoCopies) withTwoCopies += 1;
        expect(names).toEqual(namesAt(index));
      }),
      { numRuns: runs(100) },
    );

    expect(withTwoCopies).toBeGreaterThan(0);
  });
});
