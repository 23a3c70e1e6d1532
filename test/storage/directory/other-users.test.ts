import { execFile } from 'node:child_process';
import { chownSync, linkSync, lstatSync, promises, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { resetDataDir } from '../../../src/host/embedded/reset-data-dir.ts';
import { backupOfStoppedNode } from '../../../src/host/embedded/stopped-node.ts';
import { temporaryDirectory } from '../../api/real-cluster.ts';
import { DirectoriesCopy } from '../../formats/golden.ts';

const cli = fileURLToPath(new URL('../../../dist/src/cli/main.js', import.meta.url));

const service = 54_321;
const isRoot = process.geteuid?.() === 0;

const pathsIn = (root: string): readonly string[] => [
  root,
  ...readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name)),
];

/** The data directory of a stopped node, which root gives to the service user. */
async function stoppedNode(parent: string): Promise<string> {
  const dataDir = join(parent, 'data');
  using recorded = new DirectoriesCopy({ release: '0.2.0', name: 'three-nodes-killed' });
  await promises.cp(recorded.of('a'), dataDir, { recursive: true });
  if (isRoot) for (const path of pathsIn(dataDir)) chownSync(path, service, service);
  return dataDir;
}

const { copyFile, readdir } = promises;

function replaceInFs(functions: object): void {
  Object.assign(promises, functions);
  syncBuiltinESMExports();
}

afterEach(() => replaceInFs({ copyFile, readdir }));

describe.skipIf(!isRoot)('in the data directory of another user', () => {
  it.each([
    ['a reset', (dataDir: string) => resetDataDir(dataDir)],
    ['a backup', (dataDir: string) => backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)],
  ])('%s by root leaves no files of root', async (_name, work) => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);

    await work(dataDir);

    expect(pathsIn(dataDir).filter((path) => lstatSync(path).uid !== service)).toEqual([]);
  });

  it('a backup by root has no files of root there while it copies, so it can be interrupted', async () => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    const owners = new Set<number>();
    const lookAndCopy = async (from: string, to: string): Promise<void> => {
      for (const path of pathsIn(dataDir)) owners.add(lstatSync(path).uid);
      await copyFile(from, to);
    };
    replaceInFs({ copyFile: lookAndCopy });

    await backupOfStoppedNode(dataDir, `${dataDir}.jsonl`);

    expect([...owners]).toEqual([service]);
  });

  it('a reset by root leaves a volume of root open to the group of the service', async () => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    chownSync(dataDir, 0, service);
    await promises.chmod(dataDir, 0o770);

    await resetDataDir(dataDir);

    expect(lstatSync(dataDir).mode & 0o777).toBe(0o770);
  });

  it.runIf(process.platform === 'linux')('root follows no link that replaces a folder while it is read', async () => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    const [inside, outside] = [join(dataDir, 'quarantine', 'inside'), join(directory.path, 'outside')];
    for (const folder of [inside, outside]) {
      await promises.mkdir(folder, { recursive: true });
      writeFileSync(join(folder, 'notes'), '');
    }
    const readAndReplace = async (path: string): Promise<readonly string[]> => {
      const names = await readdir(path);
      if (names.includes('notes')) {
        await promises.rename(inside, join(directory.path, 'moved'));
        symlinkSync(outside, inside);
      }
      return names;
    };
    replaceInFs({ readdir: readAndReplace });

    await resetDataDir(dataDir);

    expect(lstatSync(inside).isSymbolicLink()).toBe(true);
    expect(lstatSync(join(outside, 'notes')).uid).toBe(0);
  });

  it('root does not give away files that links lead to', async () => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    const outside = join(directory.path, 'outside');
    writeFileSync(outside, '');
    linkSync(outside, join(dataDir, 'lock', 'hard'));
    symlinkSync(outside, join(dataDir, 'lock', 'soft'));

    await resetDataDir(dataDir);

    expect(lstatSync(outside).uid).toBe(0);
  });

  it('a user who can only read the files gets a backup', async ({ skip }) => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    await promises.chmod(directory.path, 0o777);
    for (const path of pathsIn(dataDir)) await promises.chmod(path, 0o555);
    const runAsService = (...words: readonly string[]) =>
      promisify(execFile)(process.execPath, [cli, ...words], { uid: service, gid: service, cwd: directory.path });
    await runAsService('--version').catch(() => skip('other users cannot read this clone, or this Node.js'));

    const { stdout } = await runAsService('backup', 'last.jsonl', '--data-dir', dataDir, '--json');

    expect(JSON.parse(stdout)).toMatchObject({ file: 'last.jsonl', clusterId: expect.any(String) });
  });
});

describe('beside a node that the lock has not kept out', () => {
  it('a backup is refused if a file changes while it is copied', async () => {
    await using directory = await temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    const copyAndChange = async (from: string, to: string): Promise<void> => {
      await copyFile(from, to);
      if (from.endsWith('identity.json')) await promises.appendFile(from, '\n');
    };
    replaceInFs({ copyFile: copyAndChange });

    await expect(backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)).rejects.toMatchObject({
      code: 'DATA_DIR_IN_USE',
      message: expect.stringContaining('has changed while it was read'),
    });
  });
});
