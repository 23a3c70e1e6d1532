// What a new user does first, with the built package on this system. Needs nothing but Node.js.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Holdfast } from '../../dist/src/index.js';
import { freePorts } from '../../dist/unbundled/src/cli/demo/free-ports.js';

const root = new URL('../../', import.meta.url);
const node = async (...args) => (await promisify(execFile)(process.execPath, args, { timeout: 120_000 })).stdout;
const holdfast = (...args) => node(fileURLToPath(new URL('dist/src/cli/main.js', root)), ...args);

/** Runs the code of the README, with further options, and returns the token that it prints. */
async function quickStart(options = '') {
  const [, code] = /## Quick start.*?```js\n(.*?)```/s.exec(readFileSync(new URL('README.md', root), 'utf8'));
  const entry = JSON.stringify(new URL('dist/src/index.js', root));
  assert.match(code, /open\(\{/);
  writeFileSync('start.mjs', code.replace("'holdfast'", entry).replace('open({', `open({ ${options}`));
  return Number(/token (\d+)/.exec(await node('start.mjs'))[1]);
}

async function quickStartTwice(options) {
  const first = await quickStart(options);
  assert.ok(first < (await quickStart(options)), 'the token rises over a restart');
}

async function withNode(options, work) {
  const opened = await Holdfast.open({ dataDir: 'data', ...options });
  try {
    await work(opened);
  } finally {
    await opened.close();
  }
}

async function backUpAndRestore(thread) {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  await withNode({ listen, thread }, async (running) => {
    await running.createLock('invoices').use((guard) => running.createRegister('last').set('4711', { guard }));
    // The second backup replaces the first.
    for (let count = 0; count < 2; count += 1) await holdfast('backup', 'running.jsonl', '--endpoints', listen);
    await assert.rejects(holdfast('wipe', 'data', '--yes'), /in use by another process/);
  });
  await holdfast('backup', 'stopped.jsonl', '--data-dir', 'data');
  for (const file of ['running.jsonl', 'stopped.jsonl']) {
    await holdfast('wipe', 'data', '--yes');
    await withNode({ listen, thread, sealed: true }, async (restored) => {
      await holdfast('restore', file, '--no-wait', '--endpoints', listen);
      assert.equal((await restored.createRegister('last').get()).value, '4711');
    });
  }
}

async function shareNode() {
  const host = await Holdfast.open({ dataDir: 'data', shared: true });
  await withNode({ shared: true }, async (other) => {
    const before = await other.createLock('invoices').use((handle) => handle.fencingToken);
    await host.close();
    assert.ok((await other.acquireLock('invoices', { timeout: 60_000 })).fencingToken > before);
  }).finally(() => host.close());
}

async function loseManifestOfLock() {
  await withNode({}, () => undefined);
  const manifest = readdirSync('data/lock').find((name) => name.startsWith('MANIFEST'));
  rmSync(join('data/lock', manifest));
  await withNode({}, (opened) => opened.acquireLock('invoices'));
}

/** A node checks its directory each second. */
const outlastChecks = (thread) =>
  withNode({ thread }, async (opened) => {
    const handle = await opened.acquireLock('invoices');
    await assert.rejects(opened.acquireLock('invoices', { timeout: 3_500 }), { code: 'TIMEOUT' });
    assert.ok(await handle.verify());
  });

const steps = {
  'quick start, twice': () => quickStartTwice(),
  'quick start with a thread, twice': () => quickStartTwice('thread: true,'),
  demo: () => holdfast('demo'),
  'backups of a running and a stopped node, wipe and restore': () => backUpAndRestore(false),
  'the same with a thread': () => backUpAndRestore(true),
  'a lock outlasts the checks of the data directory': () => outlastChecks(false).then(() => outlastChecks(true)),
  'a shared node changes its host': shareNode,
  'a start without the MANIFEST of the directory lock': loseManifestOfLock,
};

console.log(`Node.js ${process.version} on ${process.platform}`);
for (const [name, step] of Object.entries(steps)) {
  // With a space, like many home directories.
  const folder = mkdtempSync(join(tmpdir(), 'holdfast steps-'));
  process.chdir(folder);
  try {
    await step();
    console.log(`passed  ${name}`);
  } catch (error) {
    console.log(`FAILED  ${name}\n`, error);
    process.exitCode = 1;
  }
  process.chdir(tmpdir());
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
