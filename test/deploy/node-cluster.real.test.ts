import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { Subprocess } from '../support/subprocess.ts';
import { isAlive, until } from '../support/waiting.ts';
import { needsPosix } from '../systems.ts';

const app = fileURLToPath(new URL('../../deploy/node-cluster/app.mjs', import.meta.url));

vi.setConfig({ testTimeout: 60_000 });

/** What one of the workers answers on a connection of its own, or nothing. */
const answerFrom = (port: number | undefined): Promise<string> =>
  new Promise((resolve) => {
    // The primary may pass a connection to a worker that was just killed, and then nobody answers.
    const signal = AbortSignal.timeout(2_000);
    const request = get({ host: '127.0.0.1', port, agent: false, signal }, (response) => {
      text(response).then(resolve, () => resolve(''));
    });
    request.on('error', () => resolve(''));
  });

it('node:cluster workers lock through the node of their primary, survive a worker kill, and exit with it', async () => {
  needsPosix('SIGTERM');
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const [listen, port] = await freePorts(2);
  const { PATH } = process.env;
  const variables = { DATA_DIR: join(folder, 'node'), NODE_LISTEN: `127.0.0.1:${listen}`, PORT: String(port) };
  await using primary = new Subprocess([app], {
    env: { PATH, NODE_ENV: 'production', ...variables },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const seen = new Set<number>();
  /** Asks until as many workers have answered, and returns their process ids. */
  const workers = (count: number): Promise<readonly number[]> =>
    until(`${count} workers`, async () => {
      const [, pid] = /^(\d+) made the report with token \d+\n$/.exec(await answerFrom(port)) ?? [];
      if (pid !== undefined) seen.add(Number(pid));
      const alive = [...seen].filter(isAlive);
      return alive.length >= count && alive;
    });
  const [first = 0] = await workers(2);
  process.kill(first, 'SIGKILL');
  await until('the end of the worker', () => !isAlive(first));
  const remaining = await workers(2);

  expect(await primary.kill('SIGTERM')).toBe(0);
  expect(remaining.filter(isAlive)).toEqual([]);
});
