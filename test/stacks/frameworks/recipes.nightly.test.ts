import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { HoldfastProvider } from 'holdfast';
import { beforeAll, expect, it } from 'vitest';
import { document } from '../../docs/markdown.ts';
import { userProject } from '../../runtimes/user-project.ts';
import { freePorts } from '../../support/ports.ts';
import { redisServer } from '../../support/servers.ts';
import { type Ending, Subprocess } from '../../support/subprocess.ts';
import {
  build,
  env,
  everySecond,
  expectFinishedRequest,
  installForBuilds,
  listening,
  movedOutput,
  slotsOf,
  twoOfThree,
} from '../web/built-servers.ts';
import {
  answers,
  application,
  cluster,
  compile,
  expectLockedRoute,
  type Files,
  filesOf,
  printed,
  shipAt,
  whileRunning,
} from '../web/recipes.ts';

const project = userProject('stacks-frameworks', new URL('project', import.meta.url));
const modules = join(project.path, 'node_modules');
beforeAll(() => installForBuilds(project));

/** The server gets SIGTERM during a request and a batch. The batch ends last, when only the recipe keeps the process alive. */
async function expectGracefulStop(
  server: Subprocess,
  port: number,
  node: HoldfastProvider,
  ending: Ending,
): Promise<void> {
  await printed(server, 'begins a batch');
  await expectLockedRoute(server, port);
  const request = shipAt(port, '7');
  await printed(server, 'begins order 7');
  const elected = node
    .createElection('scheduler')
    .campaign('successor')
    .then(() => performance.now());
  await expect.poll(async () => (await node.inspect('scheduler')).waiting).toBe(1);

  server.signal('SIGTERM');
  await whileRunning(server, 'the end of its listener', async () => !(await answers(port)));
  server.write('order 7\n');
  expect(await (await request).json()).toEqual({ shipped: '7' });
  await node.createLock('orders/7').use(() => undefined);
  expect((await node.inspect('scheduler')).waiting).toBe(1);
  const batchEndsAt = performance.now();
  server.child.stdin?.end('a batch\n');

  const successorMs = (await elected) - batchEndsAt;
  if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log({ successorMs });
  expect(successorMs).toBeLessThan(2_000);
  expect(await server.end()).toBe(ending);
  const ends = server.out.filter((line) => line.startsWith('ends ')).slice(1);
  expect(ends).toEqual(['ends order 7 under its lock', 'ends a batch under its lock']);
}

const next = join(modules, 'next/dist/bin/next');
const nextPage = document('docs/nextjs.md');

/** The application lies in a folder of the project, which Next.js must be told. Its build checks the types. */
function nextApplication(files: Files, settings: object, moved?: Files): string {
  const all = JSON.stringify({ turbopack: { root: project.path }, outputFileTracingRoot: project.path, ...settings });
  const around = {
    'recipe.config.ts': files['next.config.ts'] ?? '',
    'next.config.ts': `import recipe from './recipe.config';\nexport default { ...recipe, ...(${all} as object) };`,
    'tsconfig.json': JSON.stringify({
      compilerOptions: { strict: true, target: 'es2022', module: 'esnext', moduleResolution: 'bundler' },
    }),
  };
  return application(project.path, { ...files, ...around }, moved);
}

it('a built Next.js server with a client finishes its request and its batch at SIGTERM, and a successor leads within 2 s', async () => {
  const [{ node, address }, [port = 0]] = await Promise.all([cluster(), freePorts(1)]);
  const [withClient = ''] = nextPage.text.split('## An embedded node');
  const cwd = nextApplication(filesOf({ ...nextPage, text: withClient }), {}, { '127.0.0.1:7400': address });
  await build([next, 'build'], cwd);
  await using server = new Subprocess([next, 'start', '-H', '127.0.0.1'], { cwd, env: listening(port) });

  await expectGracefulStop(server, port, node, 143);
});

it('a standalone Next.js server with a node stops in the same way, and refuses a relative dataDir', async () => {
  const cwd = nextApplication(filesOf(nextPage), { output: 'standalone' });
  await build([next, 'build'], cwd);
  const [{ node, variables }, [port = 0]] = await Promise.all([twoOfThree(), freePorts(1)]);
  const args = [join('.next/standalone', basename(cwd), 'server.js')];
  await using server = new Subprocess(args, { cwd, env: { ...listening(port), ...variables } });

  await expectGracefulStop(server, port, node, 143);
  expect(server.stderr).not.toContain('the next build deletes');

  await using relative = new Subprocess(args, {
    cwd,
    env: { ...listening(port), ...variables, HOLDFAST_DATA_DIR: './.data' },
  });
  await whileRunning(relative, 'a refusal', () =>
    relative.stderr.includes('inside .next, which the next build deletes'),
  );
  expect(await relative.end()).toBe(1);
  expect(existsSync(join(cwd, '.next/standalone', basename(cwd), '.data'))).toBe(false);
});

it('a built Nitro server with a node finishes its request and its batch at SIGTERM, and exits', async () => {
  const cwd = application(project.path, filesOf(document('docs/nitro.md')));
  await compile(cwd, '--noEmit');
  await build([join(modules, '.bin/nitro'), 'build'], cwd);
  const output = movedOutput(cwd);
  const [{ node, variables }, [port = 0]] = await Promise.all([twoOfThree(), freePorts(1)]);
  const settings = { ...listening(port), ...variables, NODE_ENV: 'production', SERVER_SHUTDOWN_TIMEOUT: '20' };
  await using server = new Subprocess(['server/index.mjs'], { cwd: output, env: settings });

  await expectGracefulStop(server, port, node, 0);
});

it('two Nitro servers run each slot of the scheduled task once, but both run it with scheduledTime', async () => {
  const { address } = await cluster();
  const recipe = filesOf(document('docs/nitro.md'));
  const unrounded = (recipe['tasks/report.ts'] ?? '')
    .replace('run()', 'run({ payload })')
    .replace(/const slot = .*/, 'const slot = Number(payload.scheduledTime);')
    .replace(/'report', slot, writeReport/, "'unrounded', slot, () => console.log('unrounded ' + slot)");
  const files = {
    ...recipe,
    'locks.ts': `import { Holdfast } from 'holdfast';
export const holdfast = await Holdfast.connect({ endpoints: ['${address}'] });`,
    'tasks/unrounded.ts': unrounded,
  };
  const cwd = application(project.path, files, { ...everySecond, ": 'report' }": ": ['report', 'unrounded'] }" });
  await build([join(modules, '.bin/nitro'), 'build'], cwd);
  const [a = 0, b = 0] = await freePorts(2);
  await using first = new Subprocess(['.output/server/index.mjs'], { cwd, env: listening(a) });
  await using second = new Subprocess(['.output/server/index.mjs'], { cwd, env: listening(b) });
  const secondsOf = (server: Subprocess): number[] =>
    slotsOf(server, 'unrounded').map((slot) => Math.floor(slot / 1_000));
  const reports = (): number[] => [first, second].flatMap((server) => slotsOf(server, 'report'));

  await expect.poll(() => secondsOf(first).filter((at) => secondsOf(second).includes(at)).length).toBeGreaterThan(2);
  await expect.poll(() => reports().length).toBeGreaterThan(2);

  expect(reports().filter((slot) => slot % 1_000 !== 0)).toEqual([]);
  expect(reports()).toEqual([...new Set(reports())]);
});

it('a built SvelteKit server with a prerendered page finishes its request at SIGTERM, and exits', async () => {
  const cwd = application(project.path, {
    ...filesOf(document('docs/sveltekit.md')),
    'package.json': '{ "type": "module", "dependencies": { "holdfast": "*" } }',
    'tsconfig.json': JSON.stringify({
      extends: '$app/tsconfig',
      compilerOptions: {
        strict: true,
        skipLibCheck: true,
        allowImportingTsExtensions: true,
        types: ['$app/types', 'node'],
      },
      include: ['src'],
    }),
    'vite.config.js': `import adapter from '@sveltejs/adapter-node';
import { sveltekit } from '@sveltejs/kit/vite';
export default { plugins: [sveltekit({ adapter: adapter() })] };`,
    'src/app.html': '<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>',
    'src/work.ts': "export * from '../work.ts';",
    'src/routes/+page.svelte': '<h1>Shop</h1>',
    'src/routes/+page.ts': 'export const prerender = true;',
  });
  await build([join(modules, 'vite/bin/vite.js'), 'build'], cwd);
  await compile(cwd, '--noEmit');
  const [{ node, variables }, [port = 0]] = await Promise.all([twoOfThree(), freePorts(1)]);
  await using server = new Subprocess(['build/index.js'], { cwd, env: { ...listening(port), ...variables } });

  await expectFinishedRequest(server, port, node);
});

const main = `import './worker.ts';
process.once('SIGTERM', () => console.log('has the signal'));`;

/** Adds a job for each argument, and prints the attempts of each when all have completed. */
const producer = `import { Queue, QueueEvents } from 'bullmq';
const connection = { host: '127.0.0.1', port: 6379 };
const [queue, events] = [new Queue('orders', { connection }), new QueueEvents('orders', { connection })];
await events.waitUntilReady();
const jobs = await queue.addBulk(process.argv.slice(2).map((id) => ({ name: 'ship', data: { id } })));
await Promise.all(jobs.map((job) => job.waitUntilFinished(events)));
console.log((await queue.getCompleted()).map((job) => job.attemptsMade).join());
await Promise.all([queue.close(), events.close()]);`;

it.skipIf(redisServer.missing)(
  'jobs of BullMQ for a busy order occupy no slot, and a stop finishes the running job',
  async () => {
    await using redis = await redisServer.start();
    const { address } = await cluster();
    const files = { ...filesOf(document('docs/bullmq.md')), 'producer.ts': producer, 'main.ts': main };
    const cwd = application(project.path, files, { '127.0.0.1:7400': address, 6379: `${redis.port}` });
    await compile(cwd);
    await using first = new Subprocess(['main.js'], { cwd, env });
    await using jobs = new Subprocess(['producer.js', '7', '7', '8'], { cwd, env });

    // The worker has two slots, and the second job for order 7 comes before this one.
    await printed(first, 'begins order 8');
    first.write('order 8\n');
    await printed(first, 'ends order 8 under its lock');
    first.signal('SIGTERM');
    await printed(first, 'has the signal');
    first.child.stdin?.end('order 7\n');
    expect(await first.end()).toBe(0);
    expect(first.out.filter((line) => line.includes('order 7'))).toEqual([
      'begins order 7',
      'ends order 7 under its lock',
    ]);

    await using second = new Subprocess(['worker.js'], { cwd, env });
    await printed(second, 'begins order 7');
    second.write('order 7\n');
    expect(await jobs.nextLine()).toBe('1,1,1');
  },
);

/** Closes Holdfast before the worker, and then asks who has the lock. */
const earlyClose = `process.once('SIGUSR2', async () => {
  const closed = holdfast.close().then(() => 'has closed');
  const holders = holdfast.inspect('orders/7').then(({ holders }) => holders.length + ' holder');
  console.log('closing: ' + (await Promise.race([closed, holders.catch(String)])));
  console.log(await closed);
});`;

it.skipIf(redisServer.missing)('close() keeps the lock of a job of BullMQ until that job has ended', async () => {
  await using redis = await redisServer.start();
  const { node, address } = await cluster();
  const recipe = filesOf(document('docs/bullmq.md'));
  const files = { 'worker.ts': `${recipe['worker.ts']}\n${earlyClose}`, 'producer.ts': producer };
  const cwd = application(project.path, files, { '127.0.0.1:7400': address, 6379: `${redis.port}` });
  await compile(cwd);
  await using worker = new Subprocess(['worker.js'], { cwd, env });
  await using _jobs = new Subprocess(['producer.js', '7'], { cwd, env });
  await printed(worker, 'begins order 7');

  worker.signal('SIGUSR2');

  await expect.poll(() => worker.out.find((line) => line.startsWith('closing'))).toBeDefined();
  expect(worker.out).toEqual(['begins order 7', 'closing: 1 holder']);
  worker.write('order 7\n');
  await printed(worker, 'has closed');
  expect((await node.inspect('orders/7')).holders).toEqual([]);
});
