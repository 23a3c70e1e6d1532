import { expect, it } from 'vitest';
import { start } from './start.ts';

it.each([{}, { level: 7 }, { nodes: 1 }] as const)(
  'a test cluster with %j begins at level 7, and with token 1',
  async (options) => {
    const cluster = await start(options);

    for (const id of cluster.nodeIds) expect(cluster.node(id).status().level).toBe(7);
    expect((await cluster.node('a').acquireLock('job')).fencingToken).toBe(1);
  },
);

it.each([6, 8])('the level %d is refused, with the step to take', async (level) => {
  await expect(start({ level: level as 7 })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringMatching(/level.*leave this option out/),
  });
});
