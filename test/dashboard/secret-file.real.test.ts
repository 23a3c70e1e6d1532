import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openDashboard } from '../../src/cli/serve/dashboard.ts';
import { type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freeAddress } from '../support/ports.ts';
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
  const url = `${logged.url}#token=${secret}`;
  const shown = await open(true);

  expect(logged).toEqual({ url: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\/$/), tokenFile });
  expect(new URL(shown.url).hash).toBe(`#token=${readFileSync(tokenFile, 'utf8').trim()}`);
  expect((await send(`${logged.url}api/locks`)).status).toBe(401);
  expect((await send(`${logged.url}api/locks`, { headers: withSecretOf(url) })).status).toBe(200);
  expect((await send(logged.url, { headers: { host: 'locks.example.org' } })).status).toBe(421);
});

it('the secret of one start does not open the next', async () => {
  const [first, next] = [await open(true), await open(true)];
  const locks = new URL('api/locks', next.url).href;

  expect((await send(locks, { headers: withSecretOf(first.url) })).status).toBe(401);
  expect((await send(locks, { headers: withSecretOf(next.url) })).status).toBe(200);
});

it('a start that does not get its port leaves the secret of the running dashboard in the file', async () => {
  const { host, hash } = new URL((await open(true)).url);

  expect(await open(true, { ui: host })).toEqual({ reason: expect.stringContaining('EADDRINUSE') });
  expect(`#token=${readFileSync(tokenFile, 'utf8').trim()}`).toBe(hash);
});

it('a dashboard whose secret cannot be written gives up its port, and asks for --ui-token-file', async () => {
  const ui = await freeAddress();
  const file = join(temporaryDirectory({ removedBy: closeAtEnd }).path, 'file');
  writeFileSync(file, '');

  expect(await open(false, { ui, dataDir: file })).toEqual({ reason: expect.stringContaining('--ui-token-file') });
  await expect(send(`http://${ui}/`)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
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
