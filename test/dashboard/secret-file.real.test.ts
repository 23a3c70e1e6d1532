import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openDashboard } from '../../src/cli/serve/dashboard.ts';
import { type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { isPosix } from '../systems.ts';
import { closeAll, closeAtEnd, send, withSecretOf } from './site.ts';

afterAll(closeAll);

let node: HoldfastNode;
let dataDir: string;
let tokenFile: string;

beforeAll(async () => {
  dataDir = temporaryDirectory({ removedBy: closeAtEnd }).path;
  tokenFile = join(dataDir, '.ui-token');
  node = await Holdfast.open({ dataDir });
  closeAtEnd(() => node.close());
});

/** Opens the dashboard as `serve --ui` does, and returns the fields of its line in the log. */
async function open(isTerminal: boolean, flags: ServeFlags = {}): Promise<{ url: string; tokenFile: string }> {
  const lines: object[] = [];
  const log = (context: object): void => void lines.push(context);
  const logger = { debug: log, info: log, warn: log, error: log, fatal: log };
  const { ui } = serveSettings({ ui: '127.0.0.1:0', dataDir, ...flags }, {});
  closeAtEnd(await openDashboard(node, ui, { logger, isTerminal }));
  return JSON.parse(JSON.stringify(lines[0]));
}

it('serve --ui logs the path of its secret, and gives the secret only to a terminal', async () => {
  const logged = await open(false);
  const secret = readFileSync(tokenFile, 'utf8').trim();
  const { url } = await open(true);

  expect(logged).toEqual({ url: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\/$/), tokenFile });
  expect(new URL(url).hash).toBe(`#token=${secret}`);
  expect((await send(`${logged.url}api/locks`)).status).toBe(401);
  expect((await send(`${logged.url}api/locks`, { headers: withSecretOf(url) })).status).toBe(200);
  expect((await send(logged.url, { headers: { host: 'locks.example.org' } })).status).toBe(421);
});

it.runIf(isPosix)('only its own user can read the file, also after a volume has changed the mode', async () => {
  const other = temporaryDirectory({ removedBy: closeAtEnd }).path;
  const path = (await open(false, { dataDir: other })).tokenFile;
  const made = statSync(path).mode & 0o777;
  chmodSync(path, 0o664);

  await open(false, { dataDir: other });

  expect([made, statSync(path).mode & 0o777]).toEqual([0o600, 0o600]);
});

it('a directory with nothing but the secret counts as empty', async () => {
  const other = join(temporaryDirectory({ removedBy: closeAtEnd }).path, 'data');
  await open(false, { dataDir: other });

  await using started = await Holdfast.open({ dataDir: other });

  expect(started.status().role).toBe('leader');
});

it('a given file replaces the own secret', async () => {
  const uiTokenFile = join(temporaryDirectory({ removedBy: closeAtEnd }).path, 'secret');
  writeFileSync(uiTokenFile, 'correct-horse-battery\n');

  expect(new URL((await open(true, { uiTokenFile })).url).hash).toBe('#token=correct-horse-battery');
});
