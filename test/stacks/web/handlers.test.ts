import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import type { HoldfastNode } from 'holdfast';
import { beforeAll, expect, it } from 'vitest';
import { document } from '../../docs/markdown.ts';
import { bun, deno, nodeJs, offline, type Runtime } from '../../runtimes/runtimes.ts';
import { userProject } from '../../runtimes/user-project.ts';
import { freePorts } from '../../support/ports.ts';
import { runToEnd, Subprocess } from '../../support/subprocess.ts';
import {
  answers,
  application,
  cluster,
  compile,
  expectLockedRoute,
  filesOf,
  printed,
  whileRunning,
} from './recipes.ts';

const project = userProject('stacks-web', new URL('project', import.meta.url));
beforeAll(() => {
  project.install();
  userProject('runtimes', new URL('../../runtimes/project', import.meta.url)).installPackages();
});

const start = ({ program, flags }: Runtime, cwd: string, args: readonly string[]): Subprocess =>
  new Subprocess([...flags, ...args], {
    program,
    cwd,
    env: { ...process.env, ...offline, NODE_ENV: 'production' },
  });

const honoServer = `import { serve } from '@hono/node-server';
import app from './hono.ts';
serve({ fetch: app.fetch, hostname: '127.0.0.1', port: 3000 });`;

it.for(['express.js', 'serve-hono.js', 'koa.js'])('the recipe %s compiles and locks its route', async (file) => {
  const [{ address }, [port = 0]] = await Promise.all([cluster(), freePorts(1)]);
  const files = { ...filesOf(document('docs/handlers.md')), 'serve-hono.ts': honoServer };
  const folder = application(project.path, files, { '127.0.0.1:7400': address, 3000: `${port}` });
  await compile(folder);
  await using server = start(nodeJs, folder, [file]);

  await expectLockedRoute(server, port);
});

it('the download and the server-sent events of the manual end their locks, also if their clients leave', async () => {
  const [{ node, address }, [port = 0]] = await Promise.all([cluster(), freePorts(1)]);
  const rows = 'a,1\n'.repeat(8_000_000);
  const files = { 'streams.ts': filesOf(document('docs/handlers.md'))['streams.ts'] ?? '' };
  const folder = application(project.path, files, { '127.0.0.1:7400': address, 3000: `${port}` });
  writeFileSync(join(folder, 'orders.csv'), rows);
  await compile(folder);
  await using server = start(nodeJs, folder, ['streams.js']);
  await whileRunning(server, 'an answer', () => answers(port));
  const url = `http://127.0.0.1:${port}`;

  for (const [path, name, first] of [
    ['export', 'export', /^a,1/],
    ['events', 'ticker', /^data: \d+\n\n/],
  ] as const) {
    const reader = (await fetch(`${url}/${path}`)).body?.getReader();
    expect(String(Buffer.from((await reader?.read())?.value ?? []))).toMatch(first);
    expect(await node.tryAcquireLock(name)).toBeNull();
    await reader?.cancel();
    await node.createLock(name).use(() => undefined);
  }
  expect((await (await fetch(`${url}/export`)).text()) === rows).toBe(true);
  const events = await fetch(`${url}/events`);
  await node.forceRelease('ticker', { actor: 'ann', reason: '' });

  expect(await events.text()).toMatch(/^data: /);
  expect([server.isRunning, server.stderr]).toEqual([true, expect.not.stringContaining('giving up the lock')]);
});

it('the 500 after a loss has the headers of a middleware of Hono, and none of the handler', async () => {
  const { stdout, stderr } = await runToEnd(['hono-loss.mjs'], { cwd: project.path });

  const failure = { status: 500, body: 'Internal Server Error', 'content-type': 'text/plain; charset=utf-8' };
  const before = { 'cache-control': 'no-store', 'set-cookie': 'visit=1' };
  const behindCors = { ...failure, ...before, 'access-control-allow-origin': '*' };
  const expected = [failure, { ...failure, ...before }, behindCors].flatMap((each) => [each, each, each]);
  expect(JSON.parse(stdout || '[]'), stderr).toEqual(expected);
});

interface Served {
  readonly server: Subprocess;
  readonly node: HoldfastNode;
  readonly url: string;
}

/** A second request must wait while the first has paused in its work, and get the lock afterwards. */
async function contend({ server, node, url }: Served, shape: string, leaves: boolean): Promise<void> {
  const id = `${shape}-${leaves ? 'leaves' : 'stays'}`;
  const client = get(`${url}/${shape}/${id}`, { agent: false });
  const first = new Promise<string>((resolve) => {
    client.on('error', () => resolve('left'));
    client.on('response', (response) => {
      const text = (chunks: readonly Buffer[]): void => resolve(`${response.statusCode} ${chunks.join('')}`);
      response.toArray().then(text, () => resolve('left'));
    });
  });
  await printed(server, `begins order ${id}`);
  if (leaves) {
    client.destroy();
    await printed(server, `closed /${shape}/${id}`);
  }
  let isAnswered = false;
  const second = fetch(`${url}/plain/${id}`).finally(() => {
    isAnswered = true;
  });
  await whileRunning(
    server,
    `a waiter for ${id}`,
    async () => isAnswered || (await node.inspect(`work/${id}`)).waiting === 1,
  );
  expect(isAnswered, id).toBe(false);
  server.write(`order ${id}\n`);

  expect(await (await second).text()).toBe('ab');
  await printed(server, `ends order ${id} under its lock`);
  if (!leaves) expect(await first).toMatch(shape === 'error' ? /^500 / : /^200 ab$/);
}

async function expectCancelledWait({ server, node, url }: Served): Promise<void> {
  await using held = await node.acquireLock('work/queue');
  const client = get(`${url}/plain/queue`, { agent: false }).on('error', () => undefined);
  const waiting = (count: number) =>
    whileRunning(server, `${count} waiters`, async () => (await node.inspect(held.name)).waiting === count);
  await waiting(1);
  client.destroy();
  await waiting(0);
}

const ofExpress = ['await', 'error', 'stream', 'callback', 'next'];
const ofFetch = ['await', 'error', 'stream'];

it.for([
  ...[nodeJs, bun, deno].flatMap((runtime) =>
    ['Express', 'Hono'].map((framework) => ({ framework, on: runtime.name, runtime })),
  ),
  { framework: 'Bun.serve', on: bun.name, runtime: bun },
  { framework: 'Deno.serve', on: deno.name, runtime: deno },
])(
  'with $framework on $on, handlers do not overlap after a disconnect, an error, a stream or a callback',
  async ({ framework, runtime }) => {
    const [{ node, address }, [port = 0]] = await Promise.all([cluster(), freePorts(1)]);
    const folder = application(project.path, {
      'overlap.ts': readFileSync(new URL('project/overlap/main.ts', import.meta.url), 'utf8'),
    });
    await compile(folder);
    await using server = start(runtime, folder, ['overlap.js', framework, `${port}`, address]);
    await whileRunning(server, 'an answer', () => answers(port));
    const served = { server, node, url: `http://127.0.0.1:${port}` };

    const shapes = framework === 'Express' ? ofExpress : ofFetch;
    await Promise.all(shapes.flatMap((shape) => [true, false].map((leaves) => contend(served, shape, leaves))));
    if (framework === 'Hono') await contend(served, 'helper', false);
    await expectCancelledWait(served);

    const head = await fetch(`${served.url}/plain/last`, { method: 'HEAD' });
    const empty = await fetch(`${served.url}/empty/last`);
    const plain = await fetch(`${served.url}/plain/last`);
    expect([head.status, await plain.text()]).toEqual([200, 'ab']);
    if (framework !== 'Express') expect([empty.status, plain.headers.get('content-type')]).toEqual([204, 'text/csv']);
    // No lock has needed a time limit to end.
    expect(server.stderr).not.toContain('releasing the lock');
  },
);
