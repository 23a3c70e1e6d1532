import { expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { builtRelease, commitOf } from '../released-build.ts';

it('a node of 0.9.0 gets each release behind its write, and keeps the connection', async (context) => {
  const built = await builtRelease(commitOf['0.9.0']);
  const release = 'missing' in built ? context.skip(built.missing) : built.root;
  await using cluster = await ProcessCluster.start(['a'], { release });
  const warnings: string[] = [];
  const note = (_fields: unknown, text: string) => void warnings.push(text);
  const logger = { debug: () => undefined, info: () => undefined, warn: note, error: note };
  await using client = await cluster.connect({ logger });

  for (let day = 1; day <= 20; day += 1) {
    const job = () => client.oncePerTick('job', new Date(2030, 0, day), () => day, { at: 'end' });
    expect([await job(), await job()]).toEqual([{ ran: true, value: day }, { ran: false }]);
    expect(await client.singleFlight('flight', () => day)).toEqual({ ran: true, value: day });
  }

  expect(warnings).toEqual([]);
  expect(JSON.stringify(cluster.node('a').out)).not.toMatch(/malformed|disconnect/);
});
