import { expect, it } from 'vitest';
import { knownLevels } from '../../src/commands/index.ts';
import { codeOf, start } from './start.ts';

const levels = Array.from({ length: knownLevels.max }, (_, at) => at + 1);

it.each([...levels, undefined])('a test cluster begins at level %s, by default the highest', async (level) => {
  const cluster = await start({ level });
  const { fencingToken } = await cluster.node('a').acquireLock('job');

  expect(fencingToken).toBe(1);
  for (const id of cluster.nodeIds) expect(cluster.node(id).status().level).toBe(level ?? knownLevels.max);
});

it('after holdLevel, a call that needs a higher level fails until the level is raised', async () => {
  const cluster = await start({ level: 1 });
  const node = cluster.node('a');
  const call = (): Promise<unknown> => cluster.settle(codeOf(node.singleFlight('rates', () => 'value')));

  await node.holdLevel();
  expect(await call()).toBe('UPGRADE_PENDING');
  await cluster.settle(node.raiseLevel());
  expect(await call()).toBe('none');
});

it.each([0, 1.5, knownLevels.max + 1])('the level %d is refused', async (level) => {
  await expect(start({ level })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining('level'),
  });
});
