import { afterEach, describe, expect, it } from 'vitest';
import { catalogue } from '../../src/metrics/catalogue.ts';
import { document, rowsOf, sectionOf } from '../docs/markdown.ts';
import { closeAll, start } from './clusters.ts';
import { parseText } from './parse-text.ts';

afterEach(closeAll);

const page = document('docs/monitoring.md');

const plain = (cell = ''): string => cell.replaceAll('`', '');

/** The rows of all tables of metrics. */
const rows = ['### Metrics of locks', '### Metrics of nodes', '### Metrics of the cluster']
  .flatMap((heading) => rowsOf(sectionOf(page, heading)).slice(2))
  .map(([name, type, labels, meaning]) => ({ name: plain(name), type, labels: plain(labels), meaning: meaning ?? '' }));

describe('the tables of metrics', () => {
  it('have a row for each metric in the order of the output, with its type', () => {
    expect(rows.map(({ name, type }) => [name, type])).toEqual(catalogue.map(({ name, type }) => [name, type]));
    expect(rows.filter(({ meaning }) => meaning.length < 10)).toEqual([]);
  });

  it('name the labels that the metrics have', async () => {
    const cluster = await start();
    const leader = cluster.node(cluster.leader ?? '');
    await (await leader.acquireLock('x', { owner: 'o' })).release();
    await leader.acquireLock('y', { owner: 'o' });
    await expect(leader.acquireLock('y', { owner: 'o' })).rejects.toMatchObject({ code: 'DEADLOCK' });

    const families = parseText(leader.metrics());

    const common = ['node', 'cluster', 'le'];
    for (const { name, samples } of families) {
      const labels = Object.keys(samples[0]?.labels ?? {}).filter((label) => !common.includes(label));
      expect(`${name}: ${rows.find((row) => row.name === name)?.labels}`).toBe(`${name}: ${labels.join(', ')}`);
    }
    expect(families.length).toBeGreaterThan(25);
  });
});
