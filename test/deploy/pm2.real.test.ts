import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { Subprocess } from '../support/subprocess.ts';
import { needsPosix } from '../systems.ts';

interface App {
  readonly script: string;
  readonly args?: string;
  readonly env: Readonly<Record<string, string>>;
}

const repository = fileURLToPath(new URL('../..', import.meta.url));
const { apps }: { readonly apps: readonly App[] } = createRequire(import.meta.url)(
  '../../deploy/pm2/ecosystem.config.cjs',
);

vi.setConfig({ testTimeout: 60_000 });

const folder = temporaryDirectory({ removedBy: afterAll }).path;
const processes: Subprocess[] = [];
afterEach(async () => {
  await Promise.all(processes.map((subprocess) => subprocess.kill()));
});

/** Starts an app of the file as PM2 does, with a channel for messages, and waits until it has sent "ready". */
async function start(app: App | undefined, environment: Readonly<Record<string, string>>): Promise<Subprocess> {
  const script = app?.script.replace(/^node_modules\/holdfast/, repository) ?? '';
  const path = script.startsWith(repository) ? script : join(repository, 'deploy/pm2', script);
  const { PATH, TMPDIR } = process.env;
  const subprocess = new Subprocess([path, ...(app?.args?.split(' ') ?? [])], {
    cwd: folder,
    env: { PATH, TMPDIR, ...app?.env, ...environment },
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  processes.push(subprocess);
  const [message] = await once(subprocess.child, 'message');
  expect(message).toBe('ready');
  return subprocess;
}

it('the apps of the PM2 file report readiness, work together, and exit cleanly on the stop signal', async () => {
  needsPosix('SIGINT');
  const [node, app] = apps;
  const [listen = 0, health = 0, port = 0] = await freePorts(3);
  const address = `127.0.0.1:${listen}`;
  const server = await start(node, { HOLDFAST_LISTEN: address, HOLDFAST_HEALTH_LISTEN: `127.0.0.1:${health}` });
  const worker = await start(app, { HOLDFAST_ENDPOINTS: address, PORT: String(port) });

  const answer = await (await fetch(`http://127.0.0.1:${port}/`)).text();

  expect(answer).toMatch(/^\d+ made the report with token \d+\n$/);
  expect(await worker.kill('SIGINT')).toBe(0);
  expect(await server.kill('SIGINT')).toBe(0);
});
