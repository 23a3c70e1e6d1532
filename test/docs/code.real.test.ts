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
  await symlink(join(root, 'node_modules', 'vitest'), join(folder, 'node_modules', 'vitest'), 'dir');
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

  it.each(runnable.filter((each) => !plain.includes(each)))(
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
