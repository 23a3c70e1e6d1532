import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { changedMembers } from '../changed-members.ts';
import { Load } from '../load.ts';

const three = ['a', 'b', 'c'] as const;

/** How often all members are restarted; see test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);

it('a cluster grows from one node to five and shrinks to three under load, one command per step, and loses no lock', async () => {
  const joining = ['b', 'c', 'd', 'e'];
  await using serving = await ProcessCluster.start(['a'], { joining });
  const started = joining.map((id) => serving.start(id));
  await using client = await serving.connect();
  const kept = await client.acquireLock('kept');
  const load = new Load(client, { callers: 64, locks: 32 });
  const members = async (...args: readonly string[]): Promise<number> => {
    const done = await run(['members', ...args, '--endpoints', serving.endpoints.join(',')]);
    expect(done).toMatchObject(changedMembers);
    return (await client.members()).filter(({ role }) => role !== 'standby').length;
  };

  const sizes = [
    await members('add', 'b', 'c'),
    await members('add', 'd', 'e'),
    await members('remove', 'a', 'e', '--force'),
  ];
  const removed = started.at(-1);

  expect(await load.end()).toBe('');
  expect(sizes).toEqual([3, 5, 3]);
  expect(await removed?.end()).toBe(73);
  expect(removed?.stderr).toContain('node e was removed from its cluster');
  expect(kept.isHeld).toBe(true);
  expect(await until('an answer of the new cluster', () => client.verify(kept))).toBe(true);
  if (process.env['HOLDFAST_TEST_ROUNDS'] !== undefined) {
    console.log(`${load.tokens.length} grants, at most ${load.longestGapMs.toFixed(0)} ms without one`);
  }
});

it('members that restart one second apart, with --replace-dead on, stay voters and keep a leader', async () => {
  await using serving = await ProcessCluster.start(three, { joining: ['d'] });
  const standby = serving.start('d');
  const members = async (...args: readonly string[]): Promise<void> => {
    const done = await run(['members', ...args, '--endpoints', serving.endpoints.join(',')]);
    expect(done).toMatchObject(changedMembers);
  };
  await members('add', 'd', '--standby');
  await members('policy', '--replace-dead', 'on', '--dead-after', '1m');
  await using client = await serving.connect();
  const load = new Load(client, { callers: 8, locks: 4 });

  for (let round = 0; round < rounds; round += 1) {
    for (const id of three) {
      await serving.restart(id);
      // A slow machine needs longer than a second for a start, and two nodes that are down would end the quorum.
      await Promise.all([pause(1_000), until(`${id} to follow`, async () => (await serving.status(id))?.leader)]);
    }
  }

  expect(await load.end()).toBe('');
  expect((await client.members()).map(({ id, role }) => [id, role === 'standby'])).toEqual([
    ...three.map((id) => [id, false]),
    ['d', true],
  ]);
  expect(standby.child.exitCode).toBeNull();
  if (process.env['HOLDFAST_TEST_ROUNDS'] !== undefined) {
    console.log(`${load.tokens.length} grants, at most ${load.longestGapMs.toFixed(0)} ms without one`);
  }
});
