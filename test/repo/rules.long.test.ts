import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { folders } from './folders.ts';
import { violationsIn } from './rules.ts';
import type { Source } from './source.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

const sourcesUnder = (folder: string): readonly string[] =>
  readdirSync(`${root}${folder}`, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && /\.m?ts$/.test(entry.name))
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(root.length).replaceAll('\\', '/'))
    .filter((path) => !path.includes('/node_modules/'));

const paths = ['raft', 'storage', 'src', 'test', 'bench', 'examples', 'web']
  .filter((folder) => existsSync(`${root}${folder}`))
  .flatMap(sourcesUnder)
  .concat('vitest.config.ts');

const repository: readonly Source[] = paths.map((path) => ({ path, text: readFileSync(`${root}${path}`, 'utf8') }));

describe('the repository', () => {
  it('finds the files of every folder', () => {
    for (const folder of folders) {
      expect(
        repository.some(({ path }) => folder.owns(path)),
        folder.name,
      ).toBe(true);
      for (const entry of folder.entries) expect(existsSync(`${root}${entry}`), entry).toBe(true);
    }
  });

  it('says at the top of each index.ts what its folder is responsible for', () => {
    for (const { name } of folders.filter((folder) => !folder.name.endsWith('.ts'))) {
      expect(readFileSync(`${root}${name}/index.ts`, 'utf8'), name).toMatch(/^\/\*\*/);
    }
  });

  it('breaks no rule', () => {
    expect(violationsIn(repository)).toEqual([]);
  });
});

/** What the rules say of one planted file, apart from that it is imported by nobody. */
const violationsFor = (path: string, text: string): readonly string[] =>
  violationsIn([{ path, text }]).filter((violation) => !violation.includes('nobody imports it'));

describe('a planted violation is reported', () => {
  it.each([
    ['an upward import', 'raft/core.ts', "import { keep } from '../storage/index.ts';"],
    ['an import between equals', 'raft/core.ts', "import type { Command } from '../src/commands/index.ts';"],
    ['an import that bypasses the entry', 'storage/store.ts', "import { Core } from '../raft/core.ts';"],
    ['values where types are allowed', 'src/node/replica.ts', "import { LevelDbStore } from '../../storage/index.ts';"],
    ['a re-export of values', 'src/index.ts', "export { Core } from '../raft/index.ts';"],
    ['a dynamic import', 'src/cli/program.ts', "export const table = () => import('../table/index.ts');"],
    ['a package of another folder', 'storage/store.ts', "import { Server } from '@grpc/grpc-js';"],
    ['a package of the command line', 'src/index.ts', "import { pino } from 'pino';"],
    ["Node's modules in a pure folder", 'src/table/rows.ts', "import { crc32 } from 'node:zlib';"],
    ['an import of a test', 'src/api/locks/lock.ts', "import { noMutant } from '../../../test/sim/mutant.ts';"],
  ])('%s', (_name, path, text) => {
    expect(violationsFor(path, text)).toHaveLength(1);
  });

  it.each([
    ['the wall clock', 'Date.now()'],
    ['the monotonic clock', 'performance.now()'],
    ['chance', 'Math.random()'],
    ['timers', 'setTimeout(() => {}, 1)'],
    ['the process', 'process.env'],
    ["the reader's language", "'a'.localeCompare('b')"],
    ["the reader's number format", '(1).toLocaleString()'],
    ['the garbage collector', 'new WeakRef({})'],
    ['waiting', 'async () => {}'],
  ])('%s in a pure folder', (_name, expression) => {
    const text = `export const planted = ${expression};`;

    expect(violationsFor('raft/core.ts', text)).toHaveLength(1);
    expect(violationsFor('src/platform/system-clock.ts', text)).toEqual([]);
  });

  it('instanceof of a built-in class, outside the command line', () => {
    const text = 'export const isError = (thrown: unknown) => thrown instanceof Error;';

    expect(violationsFor('src/api/locks/lock.ts', text)).toHaveLength(1);
    expect(violationsFor('src/cli/main.ts', text)).toEqual([]);
  });

  it.each([
    ['a long file', '// a line\n'.repeat(601), '601 lines'],
    ['a spread of an object literal', 'export const both = { ...{ a: 1 }, b: 2 };', 'a spread of a literal'],
    ['a spread of an array literal', 'export const both = [...[1], 2];', 'a spread of a literal'],
    ['a marker of unfinished work', `// ${'TO'}${'DO'}: later`, 'finish it'],
  ])('%s', (_name, text, report) => {
    expect(violationsFor('src/api/locks/lock.ts', text)).toEqual([expect.stringContaining(report)]);
  });

  it('subfolders that import each other, although their files do not', () => {
    const violations = violationsIn([
      { path: 'storage/index.ts', text: "export { a } from './log/a.ts';" },
      { path: 'storage/log/a.ts', text: "import { type B } from '../table/b.ts';" },
      { path: 'storage/table/b.ts', text: "import { c } from '../log/c.ts';" },
      { path: 'storage/log/c.ts', text: 'export const c = 1;' },
    ]);

    expect(violations).toEqual(['storage/log > storage/table > storage/log: an import cycle']);
  });

  it('a source folder with more than 35 files', () => {
    const reportsFor = (count: number) =>
      violationsIn(Array.from({ length: count }, (_, at) => ({ path: `storage/log/${at}.ts`, text: '' }))).filter(
        (violation) => !violation.includes('nobody imports it'),
      );

    expect(reportsFor(35)).toEqual([]);
    expect(reportsFor(36)).toEqual([expect.stringContaining('storage/log: 36 files')]);
  });

  it('a file that only its test imports', () => {
    const dead = violationsIn([
      { path: 'storage/forgotten.ts', text: 'export const forgotten = 1;' },
      { path: 'test/storage/forgotten.test.ts', text: "import { forgotten } from '../../storage/forgotten.ts';" },
    ]);

    expect(dead).toEqual(['storage/forgotten.ts: nobody imports it, and it is no entry']);
  });
});

describe('what is allowed is not reported', () => {
  it.each([
    ['types through the entry', 'src/node/replica.ts', "import type { Store } from '../../storage/index.ts';"],
    ['inline types', 'src/node/replica.ts', "import { type Store } from '../../storage/index.ts';"],
    ['its own folder', 'raft/core.ts', "import { Log } from './log.ts';"],
    ['its own package', 'storage/leveldb-store.ts', "import { Level } from 'level';"],
    [
      'the host of a node',
      'src/host/embedded/node-host.ts',
      "import { LevelDbStore } from '../../../storage/index.ts';",
    ],
    ['words in comments and fields', 'raft/core.ts', '/** No Date. */\nexport const o = { random: 1, process: 2 };'],
    ['600 lines', 'src/api/locks/lock.ts', '// a line\n'.repeat(600)],
    ['a spread of a choice', 'raft/core.ts', 'export const f = (a: boolean) => ({ ...(a ? { a } : {}) });'],
  ])('%s', (_name, path, text) => {
    expect(violationsFor(path, text)).toEqual([]);
  });
});
