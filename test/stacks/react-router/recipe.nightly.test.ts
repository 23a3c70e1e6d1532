import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { blocksOf, document } from '../../docs/markdown.ts';
import { userProject } from '../../runtimes/user-project.ts';
import { freePorts } from '../../support/ports.ts';
import { Subprocess } from '../../support/subprocess.ts';
import {
  build,
  expectFinishedRequest,
  installForBuilds,
  listening,
  locksFile,
  twoOfThree,
} from '../web/built-servers.ts';
import { answers, application, compile, type Files, filesOf, printed, whileRunning, work } from '../web/recipes.ts';

const project = userProject('stacks-react-router', new URL('project', import.meta.url));
const modules = join(project.path, 'node_modules');
beforeAll(() => installForBuilds(project));

const compilerOptions = {
  strict: true,
  skipLibCheck: true,
  module: 'esnext',
  moduleResolution: 'bundler',
  target: 'es2023',
  jsx: 'react-jsx',
  types: ['node'],
  rootDirs: ['.', '.react-router/types'],
  allowImportingTsExtensions: true,
};

/** The recipe's action serves a route without a page, and one with a page. */
const around: Files = {
  'package.json': JSON.stringify({ type: 'module', dependencies: { '@react-router/node': '*', isbot: '*' } }),
  'tsconfig.json': JSON.stringify({ compilerOptions, include: ['app', '.react-router/types/**/*'] }),
  'vite.config.js': `import { reactRouter } from '@react-router/dev/vite';
export default { plugins: [reactRouter()] };`,
  'react-router.config.ts': "export default { prerender: ['/'] };",
  'app/locks.server.ts': locksFile,
  'app/work.server.ts': work,
  'app/root.tsx': `import { Outlet } from 'react-router';
export default () => <html lang="en"><body><Outlet /></body></html>;`,
  'app/routes.ts': `import { route } from '@react-router/dev/routes';
export default [route('orders/:id/ship', 'routes/ship.ts'), route('orders/:id', 'routes/order.tsx')];`,
  'app/routes/order.tsx': `import type { Route } from './+types/order';
export { action } from './ship.ts';
export default ({ actionData }: Route.ComponentProps) => <p>{'has shipped ' + actionData?.shipped}</p>;
export const ErrorBoundary = () => <p>try again</p>;`,
};

const manual = document('docs/react-router.md');
const [serving] = blocksOf(manual).filter(({ language }) => language === 'js');
const [stop] = /^async function stop\(.+?^process\.once.+?$/ms.exec(document('docs/production.md').text) ?? [];
const recipe = { ...filesOf(manual), 'server.mjs': `${serving?.code}\n${stop}` };

async function built(port: number): Promise<string> {
  const cwd = application(project.path, { ...around, ...recipe }, { 3000: `${port}` });
  const cli = join(modules, '.bin/react-router');
  await build([cli, 'typegen'], cwd);
  await compile(cwd, '--noEmit');
  await build([cli, 'build'], cwd);
  return cwd;
}

/** Submits the form of an order's page. */
function submit(port: number, id: string, agent?: Agent): Promise<{ status: number | undefined; page: string }> {
  return new Promise((resolve, reject) => {
    request(`http://127.0.0.1:${port}/orders/${id}`, { method: 'POST', agent }, (response) =>
      text(response).then((page) => resolve({ status: response.statusCode, page }), reject),
    )
      .on('error', reject)
      .end();
  });
}

it('a built React Router server with a prerendered page finishes its request at SIGTERM, and exits', async () => {
  const [port = 0] = await freePorts(1);
  const cwd = await built(port);
  const { node, variables } = await twoOfThree();
  await using server = new Subprocess(['server.mjs'], { cwd, env: { ...listening(port), ...variables } });

  await expectFinishedRequest(server, port, node);
});

it('a page gets the data of the action, its error boundary gets a refusal, and a busy connection does not prevent the stop', async () => {
  const [port = 0] = await freePorts(1);
  const cwd = await built(port);
  const { node, variables } = await twoOfThree();
  await using server = new Subprocess(['server.mjs'], { cwd, env: { ...listening(port), ...variables } });
  await node.createLock('ready').use(() => undefined);
  await whileRunning(server, 'an answer', () => answers(port));
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  const first = submit(port, '7', agent);
  await printed(server, 'begins order 7');

  expect(await submit(port, '7')).toEqual({ status: 503, page: expect.stringContaining('try again') });

  server.signal('SIGTERM');
  await whileRunning(server, 'the end of its listener', async () => !(await answers(port)));
  server.child.stdin?.end('order 7\n');

  expect(await first).toEqual({ status: 200, page: expect.stringContaining('has shipped 7') });
  // Under `react-router-serve`, this connection would be served for as long as it is used.
  await expect.poll(() => submit(port, '7/missing', agent).catch(() => 'refused')).toBe('refused');
  expect(await server.end()).toBe(0);
});
