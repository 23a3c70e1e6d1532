import { mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { processWarnings } from '../../adapters/warnings.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';

/** The warnings of a node without a logger that concern a build. */
async function warningsFor(dataDir: string, options: object): Promise<readonly string[]> {
  const warnings = processWarnings();
  const node = await Holdfast.open({ ...quick, logger: undefined, dataDir, ...options });
  await node.close();
  return warnings.filter((text) => text.includes('build'));
}

/** Starts two founders elsewhere, and returns the options of the third. */
async function joining(): Promise<object> {
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const fleet = { join: 'auto', founders: { a, b, c }, sessionTtl: 2_000 } as const;
  const { path } = temporaryDirectory({ removedBy: onTestFinished });
  for (const [nodeId, listen] of Object.entries({ a, b })) {
    const own = { nodeId, listen, dataDir: join(path, nodeId), waitForLeader: false };
    const founder = await Holdfast.open({ ...fleet, ...own });
    onTestFinished(() => founder.close());
  }
  return { ...fleet, nodeId: 'c', listen: c };
}

describe.each<[string, () => Promise<object>]>([
  ['an embedded node', async () => ({})],
  ['a shared node', async () => ({ shared: true })],
  ['a node with a thread', async () => ({ thread: true })],
  ['a node that joins by itself', joining],
])('%s', (_mode, options) => {
  it('creates nothing in a folder that a build deletes', async () => {
    using directory = temporaryDirectory();
    const opening = warningsFor(join(directory.path, '.next/standalone/.data'), await options());

    await expect(opening).rejects.toMatchObject({
      name: 'TypeError',
      code: 'INVALID_ARGUMENT',
      message: expect.stringMatching(/^dataDir: .* inside \.next.*Give an absolute path/),
    });
    expect(readdirSync(directory.path)).toEqual([]);
  });

  it('opens the data that it has there, and warns once', async () => {
    using directory = temporaryDirectory();
    const given = await options();
    await warningsFor(join(directory.path, 'before/data'), given);
    renameSync(join(directory.path, 'before'), join(directory.path, '.output'));

    expect(await warningsFor(join(directory.path, '.output/data'), given)).toEqual([
      expect.stringMatching(/inside \.output.*move the directory/),
    ]);
  });

  it('does not warn if a link leads out of that folder, to one with a similar name', async () => {
    using directory = temporaryDirectory();
    const [link, volume] = [join(directory.path, '.output/data'), join(directory.path, 'my.next')];
    for (const folder of [join(directory.path, '.output'), volume]) mkdirSync(folder);
    symlinkSync(volume, link, 'junction');

    expect(await warningsFor(join(link, 'node'), await options())).toEqual([]);
  });
});
