import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast, type HoldfastNode } from 'holdfast';
import { expect, onTestFinished } from 'vitest';
import { blocksOf, type Document } from '../../docs/markdown.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freeAddress } from '../../support/ports.ts';
import { runToEnd, type Subprocess } from '../../support/subprocess.ts';
import { until } from '../../support/waiting.ts';

export type Files = Readonly<Record<string, string>>;

/** The files of a recipe: each block of TypeScript names its file in its first line. A later one replaces an earlier one. */
export const filesOf = (page: Document): Files =>
  Object.fromEntries(
    blocksOf(page)
      .filter(({ language }) => language === 'ts')
      .map(({ code }) => [code.slice('// '.length, code.indexOf('\n')), code]),
  );

/** What the recipes leave to their reader. Each piece of work prints its begin and its end, and lasts until a line names it. */
export const work = `
import { createInterface } from 'node:readline';
import type { LockHandle } from 'holdfast';

const shared = globalThis as { input?: ReturnType<typeof createInterface> };

async function perform(what: string, handle: LockHandle): Promise<void> {
  const input = (shared.input ??= createInterface({ input: process.stdin }));
  await new Promise<void>((resolve) => {
    input.on('line', (line) => line === what && resolve());
    console.log('begins ' + what);
  });
  console.log('ends ' + what + (handle.isHeld ? ' under its lock' : ' without its lock'));
}

export const ship = (id: string, handle: LockHandle): Promise<void> => perform('order ' + id, handle);
export const runBatch = (handle: LockHandle): Promise<void> => perform('a batch', handle);
export const writeReport = (): string => 'written';
`;

const compilerOptions = {
  strict: true,
  skipLibCheck: true,
  module: 'nodenext',
  target: 'es2023',
  lib: ['esnext', 'dom'],
  types: ['node'],
  rewriteRelativeImportExtensions: true,
};

/** Writes files into a new folder of an installed project, for the running test. `moved` replaces addresses in them. */
export function application(project: string, files: Files, moved: Files = {}): string {
  const folder = mkdtempSync(join(project, 'application-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const given = { 'package.json': '{ "type": "module" }', 'tsconfig.json': JSON.stringify({ compilerOptions }) };
  const places = new RegExp(Object.keys(moved).map(RegExp.escape).join('|') || '(?!)', 'g');
  for (const [name, text] of Object.entries({ ...given, 'work.ts': work, ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(
      join(folder, name),
      text.replace(places, (place) => moved[place] ?? place),
    );
  }
  return folder;
}

const tsc = fileURLToPath(new URL('../../../node_modules/@typescript/native/bin/tsc', import.meta.url));

/** Compiles the folder as strict TypeScript, and writes the JavaScript beside the sources. */
export async function compile(folder: string, ...flags: readonly string[]): Promise<void> {
  expect(await runToEnd([tsc, '-p', folder, ...flags])).toMatchObject({ code: 0, stdout: '' });
}

/** A single node for the running test. */
export async function cluster(): Promise<{ readonly node: HoldfastNode; readonly address: string }> {
  const address = await freeAddress();
  const node = await Holdfast.open({
    dataDir: temporaryDirectory({ removedBy: onTestFinished }).path,
    listen: address,
  });
  onTestFinished(() => node.close());
  return { node, address };
}

/** Waits for a condition, and fails with the output of the process if that ends first. */
export async function whileRunning(
  server: Subprocess,
  what: string,
  check: () => boolean | Promise<boolean>,
): Promise<void> {
  await until(what, async () => {
    if (await check()) return true;
    if (!server.isRunning) await server.end();
    if (server.isRunning || (await check())) return !server.isRunning;
    throw new Error(`the process ended before ${what}: ${server.out.join('\n')}\n${server.stderr}`);
  });
}

export const printed = (server: Subprocess, line: string): Promise<void> =>
  whileRunning(server, `the line "${line}"`, () => server.out.includes(line));

/** Whether a server answers at this port. Trying to listen there could take the port from one that starts. */
export const answers = (port: number): Promise<boolean> =>
  fetch(`http://127.0.0.1:${port}/missing`, { headers: { connection: 'close' } }).then(
    (response) => response.arrayBuffer().then(() => true),
    () => false,
  );

/** Without a type, SvelteKit would refuse it as a form of another site. */
export const shipAt = (port: number, id: string): Promise<Response> =>
  fetch(`http://127.0.0.1:${port}/orders/${id}/ship`, {
    method: 'POST',
    headers: { connection: 'close', 'content-type': 'application/json' },
  });

/** The route of the recipes holds the lock of its order, whichever way the id is spelled, and refuses a second request. */
export async function expectLockedRoute(server: Subprocess, port: number): Promise<void> {
  await whileRunning(server, 'an answer', () => answers(port));
  const first = shipAt(port, '%C3%A9');
  await printed(server, 'begins order é');
  const [second, invalid] = await Promise.all([shipAt(port, '%c3%a9'), shipAt(port, 'x'.repeat(600))]);
  server.write('order é\n');

  expect([second.status, invalid.status]).toEqual([503, 400]);
  expect(await second.text()).not.toMatch(/not acquired|the lock is held|token/);
  expect(await (await first).json()).toEqual({ shipped: 'é' });
  await printed(server, 'ends order é under its lock');
}
