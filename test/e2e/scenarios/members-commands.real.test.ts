import { expect, it } from 'vitest';
import { run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { changedMembers } from '../changed-members.ts';

it('members are added, made leader, removed and replaced while the cluster serves, with one command each', async () => {
  await using serving = await ProcessCluster.start(['a', 'b', 'c'], { joining: ['d'] });
  const [endpoint = ''] = serving.endpoints;
  const holdfast = async (...args: readonly string[]): Promise<void> =>
    expect(await run([...args, '--endpoints', endpoint])).toMatchObject(changedMembers);
  await using client = await serving.connect();
  const held = await client.acquireLock('held');

  const joining = serving.start('d');
  expect(await run(['members', 'add', 'd', '--endpoints', endpoint])).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('warning: 4 voters survive no more failures than 3'),
  });
  await holdfast('members', 'transfer-leader', 'b');
  await until('the client to know the new leader', async () => (await client.status()).leader === 'b');
  await holdfast('members', 'remove', 'd', '--force');
  expect(await joining.end()).toBe(73);

  await serving.node('c').kill();
  expect(await run(['wipe', serving.dataDir('c'), '--yes'])).toMatchObject({ code: 0, stderr: '' });
  const blank = serving.start('c');
  await until('the blank node to have met the others', () => blank.out.join('\n').includes('holdfast replace'));
  await holdfast('replace', 'c');

  expect((await client.members()).map(({ id, role }) => [id, role === 'standby'])).toEqual([
    ['a', false],
    ['b', false],
    ['c', false],
  ]);
  expect(await client.verify(held)).toBe(true);
});
