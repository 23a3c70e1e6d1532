import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { document } from '../../docs/markdown.ts';
import { userProject } from '../../runtimes/user-project.ts';
import { freePorts } from '../../support/ports.ts';
import { Subprocess } from '../../support/subprocess.ts';
import {
  build,
  everySecond,
  expectFinishedRequest,
  installForBuilds,
  listening,
  locksFile,
  movedOutput,
  slotsOf,
  twoOfThree,
} from '../web/built-servers.ts';
import { answers, application, compile, filesOf, printed, shipAt, work } from '../web/recipes.ts';

const project = userProject('stacks-nuxt', new URL('project', import.meta.url));
beforeAll(() => installForBuilds(project));

const config = `export default defineNuxtConfig({
  nitro: { prerender: { routes: ['/'] }, experimental: { tasks: true }, scheduledTasks: { '0 * * * *': ['report', 'clock'] } },
});`;

/** The task of Nitro's recipe, with the imports of Nuxt. */
const report = (filesOf(document('docs/nitro.md'))['tasks/report.ts'] ?? '')
  .replaceAll(/^import .*$/gm, '')
  .replace('holdfast.', '(await locks()).');

const clock = `export default defineTask({
  run({ payload }) {
    console.log('scheduledTime ' + payload.scheduledTime);
    return {};
  },
});`;

const stream = `import { withLock } from 'holdfast/fetch';
export default fromWebHandler(
  withLock(locks, 'stream', (handle, _request: Request) => {
    const start = (controller: ReadableStreamDefaultController) => {
      controller.enqueue(new Uint8Array(1));
      void ship('of a stream', handle).then(() => controller.close());
    };
    return new Response(new ReadableStream({ start }));
  }),
);`;

/** A stream whose client has left goes on under its lock. */
async function expectUnnoticedDisconnect(server: Subprocess, port: number): Promise<void> {
  const response = await fetch(`http://127.0.0.1:${port}/stream`);
  await response.body?.cancel();
  expect(await answers(port)).toBe(true);
  server.write('order of a stream\n');
  await printed(server, 'ends order of a stream under its lock');
}

/** Nitro 2 decodes a part of the path itself, and the recipe the rest. */
async function expectDecodedOnce(server: Subprocess, port: number): Promise<void> {
  const request = shipAt(port, '%2541');
  await expect.poll(() => server.out.findLast((line) => line.startsWith('begins'))).toBe('begins order %41');
  server.write('order %41\n');
  expect(await (await request).json()).toEqual({ shipped: '%41' });
}

it('a built Nuxt server with a prerendered page runs its task in each slot, finishes its request at SIGTERM, and exits', async () => {
  const files = {
    ...filesOf(document('docs/nuxt.md')),
    'nuxt.config.ts': config,
    'app/app.vue': '<template><h1>Shop</h1></template>',
    'server/utils/locks.ts': locksFile,
    'server/utils/work.ts': work,
    'server/routes/stream.ts': stream,
    'server/tasks/report.ts': report,
    'server/tasks/clock.ts': clock,
  };
  const cwd = application(project.path, files, everySecond);
  const nuxt = join(project.path, 'node_modules/nuxt/bin/nuxt.mjs');
  await build([nuxt, 'prepare'], cwd);
  await compile(join(cwd, '.nuxt/tsconfig.server.json'), '--noEmit');
  await build([nuxt, 'build'], cwd);
  const output = movedOutput(cwd);
  expect(existsSync(join(output, 'public/index.html'))).toBe(true);
  const [{ node, variables }, [port = 0]] = await Promise.all([twoOfThree(), freePorts(1)]);

  await using refused = new Subprocess(['server/index.mjs'], { cwd: output, env: listening(port) });
  expect(await refused.end()).toBe(1);
  expect(refused.stderr).toContain('HOLDFAST_');

  await using server = new Subprocess(['server/index.mjs'], { cwd: output, env: { ...listening(port), ...variables } });
  await expect.poll(() => new Set(slotsOf(server, 'report')).size).toBeGreaterThan(2);
  expect(new Set(slotsOf(server, 'scheduledTime')).size).toBe(1);
  await expectDecodedOnce(server, port);
  await expectUnnoticedDisconnect(server, port);
  await expectFinishedRequest(server, port, node);
});
