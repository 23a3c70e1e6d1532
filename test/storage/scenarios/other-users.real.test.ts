import { execFile } from 'node:child_process';
import {
  chownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  promises,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { backupOfStoppedNode, resetDataDir } from '../../../src/host/embedded/stopped-node.ts';
import { DirectoriesCopy } from '../../formats/golden.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { Subprocess } from '../../support/subprocess.ts';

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

/** A stopped node with an empty `lock`, and a folder of root. `plant` makes a link from the one into the other. */
async function besideFilesOfRoot(parent: string) {
  const [dataDir, outside] = [await stoppedNode(parent), join(parent, 'outside')];
  rmSync(join(dataDir, 'lock'), { recursive: true, force: true });
  for (const folder of [outside, join(dataDir, 'lock')]) mkdirSync(folder);
  chownSync(join(dataDir, 'lock'), service, service);
  writeFileSync(join(outside, 'notes'), 'of root');
  const plant = (link: (target: string, path: string) => void, name: string, target: string): void => {
    rmSync(join(dataDir, name), { recursive: true, force: true });
    link(join(outside, target), join(dataDir, name));
  };
  return { dataDir, outside, plant };
}

const contentOf = (folder: string): readonly unknown[] =>
  pathsIn(folder).map((path) => [path, lstatSync(path).uid, lstatSync(path).isFile() && readFileSync(path, 'utf8')]);

/** Takes the file lock without a claim, as a node in another container appears to do. */
async function lockInOtherProcess(dataDir: string): Promise<AsyncDisposable> {
  const script = `const lock = new (require('level').Level)(process.argv[1]);
    lock.open().then(() => console.log('locked'));
    process.stdin.on('end', () => lock.close()).resume();`;
  const holder = new Subprocess(['-e', script, join(dataDir, 'lock')]);
  await holder.nextLine();
  return {
    async [Symbol.asyncDispose]() {
      holder.child.stdin?.end();
      await holder.end();
    },
  };
}

const { copyFile, mkdtemp, rename } = promises;

function replaceInFs(functions: object): void {
  Object.assign(promises, functions);
  syncBuiltinESMExports();
}

afterEach(() => {
  replaceInFs({ copyFile, mkdtemp, rename });
  vi.unstubAllEnvs();
});

describe.skipIf(!isRoot)('in the data directory of another user', () => {
  it.each([
    ['a reset', (dataDir: string) => resetDataDir(dataDir)],
    ['a backup', (dataDir: string) => backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)],
  ])('%s by root leaves no files of root', async (_name, work) => {
    using directory = temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);

    await work(dataDir);

    expect(pathsIn(dataDir).filter((path) => lstatSync(path).uid !== service)).toEqual([]);
  });

  it('a backup by root has no files of root there while it copies, so it can be interrupted', async () => {
    using directory = temporaryDirectory();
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
    using directory = temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    chownSync(dataDir, 0, service);
    await promises.chmod(dataDir, 0o770);

    await resetDataDir(dataDir);

    expect(lstatSync(dataDir).mode & 0o777).toBe(0o770);
  });

  describe.each([
    ['a reset', (dataDir: string) => resetDataDir(dataDir)],
    ['a backup', (dataDir: string) => backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)],
  ])('%s by root changes nothing outside', (_name, work) => {
    it.each([
      ['.claim', 'notes'],
      ['.claim', 'missing'],
      ['lock', '.'],
      ['lock/LOCK', 'missing'],
    ])('and is refused, if %s is a symbolic link to %s', async (name, target) => {
      using directory = temporaryDirectory();
      const { dataDir, outside, plant } = await besideFilesOfRoot(directory.path);
      const before = contentOf(outside);
      plant(symlinkSync, name, target);

      await expect(work(dataDir)).rejects.toThrow(`${join(dataDir, name)} is a link or a special file`);

      expect(contentOf(outside)).toEqual(before);
    });

    it.each([
      ['.claim', linkSync],
      ['lock/LOCK', linkSync],
      ['lock/MANIFEST-000001', symlinkSync],
      ['lock/MANIFEST-000001', linkSync],
    ])('if %s is a link to a file of root (%#)', async (name, link) => {
      using directory = temporaryDirectory();
      const { dataDir, outside, plant } = await besideFilesOfRoot(directory.path);
      const before = contentOf(outside);
      plant(link, name, 'notes');

      await work(dataDir);

      expect(contentOf(outside)).toEqual(before);
    });

    it('and is refused while the node runs', async () => {
      using directory = temporaryDirectory();
      const dataDir = await stoppedNode(directory.path);
      await using _holder = await lockInOtherProcess(dataDir);

      await expect(work(dataDir)).rejects.toMatchObject({
        code: 'DATA_DIR_IN_USE',
        message: expect.stringContaining(`${join(dataDir, 'lock')} is in use`),
      });
    });
  });

  describe.each([
    ['a reset', (dataDir: string) => resetDataDir(dataDir)],
    ['a backup', (dataDir: string) => backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)],
  ])('without a temporary directory, %s by root', (_name, work) => {
    it('works, and leaves no files of root', async () => {
      using directory = temporaryDirectory();
      const dataDir = await stoppedNode(directory.path);
      vi.stubEnv('TMPDIR', join(directory.path, 'missing'));

      await work(dataDir);

      expect(pathsIn(dataDir).filter((path) => lstatSync(path).uid !== service)).toEqual([]);
    });

    it('is refused while the node runs', async () => {
      using directory = temporaryDirectory();
      const dataDir = await stoppedNode(directory.path);
      await using _holder = await lockInOtherProcess(dataDir);
      vi.stubEnv('TMPDIR', join(directory.path, 'missing'));

      await expect(work(dataDir)).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
    });

    it.each([
      ['a link', (path: string, outside: string) => symlinkSync(outside, path)],
      [
        'a folder of the owner',
        (path: string) => {
          mkdirSync(path, { mode: 0o700 });
          chownSync(path, service, service);
        },
      ],
    ])('is refused if %s replaces the folder that it has made instead', async (_what, put) => {
      using directory = temporaryDirectory();
      const { dataDir, outside } = await besideFilesOfRoot(directory.path);
      const before = contentOf(outside);
      vi.stubEnv('TMPDIR', join(directory.path, 'missing'));
      const makeAndReplace = async (prefix: string): Promise<string> => {
        const path = await mkdtemp(prefix);
        if (!prefix.endsWith('.lock-')) return path;
        rmSync(path, { recursive: true });
        put(path, outside);
        return path;
      };
      replaceInFs({ mkdtemp: makeAndReplace });

      await expect(work(dataDir)).rejects.toThrow(/\.lock-\w+ is (a link|not a new folder)/);

      expect(contentOf(outside)).toEqual(before);
    });
  });

  it('a reset by root is refused if the quarantine is a link', async () => {
    using directory = temporaryDirectory();
    const { dataDir, outside, plant } = await besideFilesOfRoot(directory.path);
    const before = contentOf(outside);
    plant(symlinkSync, 'quarantine', '.');

    await expect(resetDataDir(dataDir)).rejects.toThrow('quarantine is a link or a special file');

    expect(contentOf(outside)).toEqual(before);
  });

  it('a backup by root is refused if a link is among the data', async () => {
    using directory = temporaryDirectory();
    const { dataDir, plant } = await besideFilesOfRoot(directory.path);
    plant(symlinkSync, 'table-99', '.');

    await expect(backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)).rejects.toThrow('table-99 is a link');
  });

  it.runIf(process.platform === 'linux').each(['quarantine/reset-1', 'quarantine', '.'])(
    'a reset by root follows no link that replaces %s while the data is moved',
    async (name) => {
      using directory = temporaryDirectory();
      const { dataDir, outside } = await besideFilesOfRoot(directory.path);
      for (const folder of ['reset-1', 'quarantine/reset-1']) mkdirSync(join(outside, folder), { recursive: true });
      const before = contentOf(outside);
      const replaceAndRename = async (from: string, to: string): Promise<void> => {
        replaceInFs({ rename });
        await rename(join(dataDir, name), join(directory.path, 'moved'));
        symlinkSync(outside, join(dataDir, name));
        await rename(from, to);
      };
      replaceInFs({ rename: replaceAndRename });

      await resetDataDir(dataDir);

      expect(lstatSync(join(dataDir, name)).isSymbolicLink()).toBe(true);
      expect(contentOf(outside)).toEqual(before);
    },
  );

  it('a user who can only read the files gets a backup', async ({ skip }) => {
    using directory = temporaryDirectory();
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
    using directory = temporaryDirectory();
    const dataDir = await stoppedNode(directory.path);
    const copyAndChange = async (from: string, to: string): Promise<void> => {
      await copyFile(from, to);
      if (from.endsWith('identity.json')) await promises.appendFile(from, '\n');
    };
    replaceInFs({ copyFile: copyAndChange });

    await expect(backupOfStoppedNode(dataDir, `${dataDir}.jsonl`)).rejects.toMatchObject({
      code: 'DATA_DIR_IN_USE',
      message: expect.stringContaining('changed while it was being read'),
    });
  });
});
