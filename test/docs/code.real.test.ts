import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withoutShownLosses } from '../shown-losses.ts';
import { withoutSlowStarts } from '../slow-starts.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freeAddress } from '../support/ports.ts';
import { type Ending, runToEnd, Subprocess } from '../support/subprocess.ts';
import { type Block, blocksOf, documents } from './markdown.ts';

/** A block may start a cluster; on a busy machine that takes its time. */
const blockMsMax = 60_000;

const root = fileURLToPath(new URL('../../', import.meta.url));

/** The blocks that say of themselves that they run. */
const runnable = documents.flatMap((from) =>
  blocksOf(from)
    .filter(({ lead }) => lead.startsWith('<!-- runs'))
    .map((block) => ({ path: from.path, line: block.line, block })),
);

/** Blocks that need nothing beside them. */
const plain = runnable.filter(({ block }) => block.lead.startsWith('<!-- runs -->'));

/** Blocks that show only a few lines, and leave the rest to `surroundings`. */
const fragments = runnable.filter(({ block }) => block.lead === '<!-- runs as a fragment -->');

/** Blocks that are started once for each member of a cluster, with its id as their argument. */
const members = runnable.filter(({ block }) => block.lead === '<!-- runs as a b c -->');

/** What fragments leave to the reader's program. These are globals, so a fragment can declare the same names. */
const surroundings = (name: string): string => `
  import { randomBytes } from 'node:crypto';
  import { Holdfast } from 'holdfast';

  const node = await Holdfast.open({ dataDir: './.data/${name}' });
  const work = async () => undefined;
  Object.assign(globalThis, {
    node, randomBytes, work, book: work, importFile: work, lead: work, pay: work, store: work,
    lock: node.createLock('invoices'),
    locks: async () => node,
    signal: new AbortController().signal,
    token: (await node.acquireReadLock('rates')).fencingToken,
    file: 'prices.csv', files: ['prices.csv'], invoice: {}, order: { id: 7 },
  });
  await import('./${name}.mjs');
  await node.close({ gracePeriod: 1 });
  console.log('has run');
`;

const addressesIn = (code: string): readonly string[] => [...new Set(code.match(/127\.0\.0\.1:\d+/g) ?? [])];

/** The same code on addresses that are free on this machine. */
async function elsewhere(code: string, known: ReadonlyMap<string, string>): Promise<string> {
  let moved = code;
  for (const address of addressesIn(code)) {
    moved = moved.replaceAll(address, known.get(address) ?? (await freeAddress()));
  }
  return moved;
}

const transpiled = ({ language, code }: Block): string =>
  language === 'js'
    ? code
    : ts.transpileModule(code, {
        compilerOptions: { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ESNext },
      }).outputText;

const folder = temporaryDirectory({ removedBy: afterAll }).path;

/** A project that has installed the package. */
beforeAll(async () => {
  await mkdir(join(folder, 'node_modules'));
  await symlink(root, join(folder, 'node_modules', 'holdfast'), 'dir');
  for (const name of ['fastify', 'vitest']) {
    await symlink(join(root, 'node_modules', name), join(folder, 'node_modules', name), 'dir');
  }
});

interface Ended {
  readonly code: Ending;
  readonly out: string;
  readonly stderr: string;
}

const runner = join(root, 'node_modules', 'vitest', 'vitest.mjs');

async function run(name: string, code: string): Promise<Ended> {
  await writeFile(join(folder, `${name}.mjs`), code);
  return start([`${name}.mjs`]);
}

/**
 * Runs the blocks in one process, one after the other: most of their time would go into starting processes. Each must
 * print something, and none may keep the process from ending.
 */
async function runInTurn(
  name: string,
  codes: readonly string[],
): Promise<Ended & { readonly silent: readonly number[] }> {
  const files = codes.map((_, at) => `${name}-${at}.mjs`);
  await Promise.all(files.map((file, at) => writeFile(join(folder, file), codes[at] ?? '')));
  const imports = files.map((file) => `await import('./${file}');\nconsole.log('${separator}');`);
  const ended = await run(name, imports.join('\n'));
  const outputs = ended.out.split(`${separator}\n`);
  return { ...ended, silent: codes.map((_, at) => at).filter((at) => (outputs[at] ?? '') === '') };
}

const separator = '-- end of the block --';

/** The block is a file of tests. */
async function runInVitest(name: string, code: string): Promise<Ended> {
  await writeFile(join(folder, `${name}.test.mjs`), code);
  return start([runner, 'run', '--root', folder, `--testTimeout=${blockMsMax}`, `${name}.test.mjs`]);
}

async function start(args: readonly string[]): Promise<Ended> {
  const { code, stdout, stderr } = await runToEnd(args, { cwd: folder });
  return { code, out: stdout, stderr };
}

/** A node at `address` that ends when its standard input does. */
async function servedAt<T>(address: string, work: () => Promise<T>): Promise<T> {
  const code = `
    import { Holdfast } from 'holdfast';
    const node = await Holdfast.open({ dataDir: './data/served', listen: '${address}' });
    console.log('ready');
    process.stdin.resume().once('end', () => void node.close());
  `;
  const path = join(folder, 'served.mjs');
  await writeFile(path, code);
  const node = new Subprocess([path], { cwd: folder });
  try {
    await node.nextLine();
    return await work();
  } finally {
    node.child.stdin?.end();
    await node.end();
  }
}

describe('code in documents', () => {
  it('is found', () => {
    expect(runnable.filter(({ path }) => path === 'README.md').length).toBeGreaterThanOrEqual(4);
    expect(new Set(runnable.map(({ path }) => path)).size).toBeGreaterThan(1);
  });

  it.each([...new Set(plain.map(({ path }) => path))])(
    'of %s runs',
    async (path) => {
      const blocks = plain.filter((each) => each.path === path);
      const codes = await Promise.all(blocks.map(({ block }) => elsewhere(transpiled(block), new Map())));

      const { code, stderr, silent } = await runInTurn(path.replace(/\W/g, '-'), codes);

      expect({ code, stderr: withoutSlowStarts(withoutShownLosses(stderr)) }).toEqual({ code: 0, stderr: '' });
      expect(silent.map((at) => `line ${blocks[at]?.line}`)).toEqual([]);
    },
    blockMsMax,
  );

  it(
    'runs if it is a fragment',
    async () => {
      const names = fragments.map(({ path, line }) => `${path.replace(/\W/g, '-')}-${line}`);
      await Promise.all(fragments.map(({ block }, at) => writeFile(join(folder, `${names[at]}.mjs`), block.code)));

      const { code, stderr, silent } = await runInTurn('fragments', names.map(surroundings));

      expect({ code, stderr: withoutSlowStarts(stderr), silent }).toEqual({ code: 0, stderr: '', silent: [] });
    },
    blockMsMax,
  );

  it.each(members)(
    'of $path runs in three processes until Ctrl+C, line $line',
    async ({ block }) => {
      await writeFile(join(folder, 'member.mjs'), await elsewhere(block.code, new Map()));
      await using a = new Subprocess(['member.mjs', 'a'], { cwd: folder });
      await using b = new Subprocess(['member.mjs', 'b'], { cwd: folder });
      await using c = new Subprocess(['member.mjs', 'c'], { cwd: folder });

      const lines = await Promise.all([a, b, c].map((each) => each.nextLine()));
      const endings = await Promise.all([a, b, c].map((each) => each.kill('SIGINT')));

      expect(new Set(lines.map((line) => /token (\d+)/.exec(line)?.[1])).size).toBe(3);
      expect(endings).toEqual([0, 0, 0]);
    },
    blockMsMax,
  );

  it.each(runnable.filter((each) => ![...plain, ...fragments, ...members].includes(each)))(
    'of $path runs, line $line',
    async ({ path, line, block }) => {
      const served = /with a cluster at (\S+)/.exec(block.lead)?.[1];
      const known = new Map(served === undefined ? [] : [[served, await freeAddress()]]);
      const code = await elsewhere(transpiled(block), known);
      const name = `${path.replace(/\W/g, '-')}-${line}`;
      const address = served === undefined ? undefined : known.get(served);
      const perform = (): Promise<Ended> => (block.lead.includes('in vitest') ? runInVitest : run)(name, code);

      const ended = await (address === undefined ? perform() : servedAt(address, perform));

      expect({ ...ended, stderr: withoutSlowStarts(withoutShownLosses(ended.stderr)) }).toMatchObject({
        code: 0,
        stderr: '',
      });
      expect(ended.out).not.toBe('');
    },
    blockMsMax,
  );
});
