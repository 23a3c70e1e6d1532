import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { resetDataDir } from '../../src/host/embedded/index.ts';
import { backupOfStoppedNode } from '../../src/host/embedded/stopped-node.ts';
import { Holdfast } from '../../src/index.ts';
import { outcomeOf } from '../api/pair.ts';
import { DirectoriesCopy, levelOf, recorded, releases } from '../formats/golden.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';

/** The hashes of all files of a node but those of its lock. */
const filesOf = (dataDir: string): readonly string[] =>
  readdirSync(dataDir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/lock|\.claim/.test(`${entry.parentPath}/${entry.name}`))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .map((path) => `${path} ${createHash('sha256').update(readFileSync(path)).digest('hex')}`);

describe('a backup from disk', () => {
  it('contains everything that was acknowledged, and leaves the directory unchanged', async () => {
    using directory = temporaryDirectory();
    const dataDir = join(directory.path, 'data');
    const node = await Holdfast.open({ ...quick, dataDir });
    const guard = await node.acquireLock('x', { sticky: true });
    await node.createRegister('r').set('v', { guard });
    const whileRunning = await outcomeOf(backupOfStoppedNode(dataDir, join(directory.path, 'file')));
    await node.close();
    const before = filesOf(dataDir);

    const { clusterId, page } = await backupOfStoppedNode(dataDir, join(directory.path, 'file'));

    expect(whileRunning).toMatchObject({ code: 'DATA_DIR_IN_USE' });
    expect(page.facts.map((fact) => JSON.parse(fact))).toMatchObject([
      { kind: 'counters', tokens: guard.fencingToken },
      { kind: 'register', name: 'r', value: 'v' },
      { kind: 'hold', name: 'x', token: guard.fencingToken },
    ]);
    expect(clusterId).toBe(node.status().clusterId);
    expect(filesOf(dataDir)).toEqual(before);
    expect(readdirSync(directory.path)).toEqual(['data']);
  });

  it.each(releases)('can be taken of a killed node of release %s', async (release) => {
    const directories = { release, name: 'three-nodes-killed' } as const;
    using copy = new DirectoriesCopy(directories);
    using directory = temporaryDirectory();
    const [[nodeId, state] = ['', undefined]] = Object.entries(recorded(directories).state);

    const { clusterId, page } = await backupOfStoppedNode(copy.of(nodeId), join(directory.path, 'file'));

    expect([clusterId, page.level]).toEqual([state?.clusterId, levelOf[release] >= 6 ? 6 : 2]);
    expect(page.facts.length).toBeGreaterThan(1);
  });

  it('of a wiped node names the place where its data was kept', async () => {
    using directory = temporaryDirectory();
    const [dataDir, file] = [join(directory.path, 'data'), join(directory.path, 'file')];
    const node = await Holdfast.open({ ...quick, dataDir });
    await node.acquireLock('x');
    await node.close();
    await resetDataDir(dataDir);
    const kept = join(dataDir, 'quarantine', 'reset-1');

    await expect(backupOfStoppedNode(dataDir, file)).rejects.toThrow(kept);
    await expect(backupOfStoppedNode(kept, file)).resolves.toHaveProperty('clusterId');
  });

  it('names a damaged file by its own path, and never by that of the copy', async () => {
    using directory = temporaryDirectory();
    // A new node may close before it has moved its log into segments.
    using stopped = new DirectoriesCopy({ release: '0.5.0', name: 'one-node-stopped' });
    const dataDir = stopped.of('a');
    const [segment = ''] = readdirSync(join(dataDir, 'segments')).filter((name) => name.endsWith('.seg'));
    await writeFile(join(dataDir, 'segments', segment), Buffer.alloc(8_192, 'damage'));

    const error = await backupOfStoppedNode(dataDir, relative('.', join(directory.path, 'file'))).catch((e) => e);

    expect(error.message).toContain(` ${join(dataDir, 'segments', segment)} `);
    expect(`${error.message} ${error.cause?.message}`).not.toContain('.holdfast-copy-');
  });

  it('does not blame the path if the identity is damaged', async () => {
    using directory = temporaryDirectory();
    await writeFile(join(directory.path, 'identity.json'), '{"nodeId":');

    const failure = await outcomeOf(backupOfStoppedNode(directory.path, join(directory.path, 'file')));

    expect(failure).toMatchObject({ code: 'BACKEND', message: expect.stringContaining('identity.json is damaged') });
  });

  it('needs the data directory of a node', async () => {
    using directory = temporaryDirectory();
    const empty = join(directory.path, 'empty');
    await mkdir(empty);

    const failures = [empty, join(directory.path, 'nowhere')].map((path) =>
      outcomeOf(backupOfStoppedNode(path, join(directory.path, 'file'))),
    );

    expect(await Promise.all(failures)).toMatchObject([
      { code: 'BACKEND', message: expect.stringContaining('holds no data of a node') },
      { code: 'BACKEND', message: expect.stringContaining('holds no data of a node') },
    ]);
    expect(readdirSync(empty)).toEqual([]);
  });
});
