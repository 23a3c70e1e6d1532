import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Cli, run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { pollMsMax, until } from '../../support/waiting.ts';
import { changedMembers } from '../changed-members.ts';

const three = ['a', 'b', 'c'] as const;

/** Turns one bit among the writes in the oldest segment of the log. */
function flipBit(dataDir: string): void {
  const folder = join(dataDir, 'segments');
  const oldest = readdirSync(folder)
    .filter((name) => name.endsWith('.seg'))
    .toSorted()
    .at(0);
  if (oldest === undefined) throw new Error('no log file');
  const path = join(folder, oldest);
  const bytes = readFileSync(path);
  const at = 4 * 512 + 20;
  bytes[at] = (bytes[at] ?? 0) ^ 0x10;
  writeFileSync(path, bytes);
}

/** Waits until an empty node has met these members, and says why it stays outside. */
const isRejected = async (blank: Cli, peers: readonly string[]): Promise<unknown> =>
  await until('the empty node to have met the others', () =>
    peers.every((peer) =>
      blank.out.some((line) => line.includes('holdfast replace') && line.includes(`"peer":"${peer}"`)),
    ),
  );

describe('a node with a flipped bit in its log', () => {
  it('refuses to serve and reports why, the others continue, and replace brings it back', async () => {
    await using serving = await ProcessCluster.start(three);
    await using client = await serving.connect();
    const held = await client.acquireLock('held');
    for (let turn = 0; turn < 100; turn += 1) await (await client.acquireLock(`turn/${turn}`)).release();
    await serving.node('c').kill();
    flipBit(serving.dataDir('c'));

    const damaged = serving.start('c');
    expect(await damaged.end()).toBe(73);
    expect(damaged.stderr).toMatch(/quarantine/i);
    expect(damaged.stderr).toMatch(/see "A disk is lost".*with --join.*holdfast replace c/s);
    await (await client.acquireLock('without c', { timeout: pollMsMax })).release();

    const wiped = await run(['wipe', serving.dataDir('c'), '--yes']);
    expect(wiped).toMatchObject({ code: 0, stderr: '' });
    await isRejected(serving.start('c'), ['a', 'b']);
    const replaced = await run(['replace', 'c', '--endpoints', `${serving.addressOf('a')},${serving.addressOf('b')}`]);
    expect(replaced).toMatchObject(changedMembers);

    // Only with the vote of the new c is there a quorum now.
    await serving.node('b').kill();
    const next = await client.acquireLock('with c', { timeout: pollMsMax });
    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
    expect(held.isHeld).toBe(true);

    // A replacement that does not finish is awaited for as long as asked, and no longer.
    serving.wipe('b');
    const stopped = serving.start('b');
    await isRejected(stopped, ['a', 'c']);
    stopped.signal('SIGSTOP');
    const endpoints = `${serving.addressOf('a')},${serving.addressOf('c')}`;
    const startedAt = performance.now();
    const unfinished = await run(['replace', 'b', '--endpoints', endpoints, '--timeout', '1500ms']);
    expect(performance.now() - startedAt).toBeLessThan(15_000);
    expect(unfinished).toMatchObject({ code: 69, stderr: expect.stringContaining('holdfast status') });
  });
});
