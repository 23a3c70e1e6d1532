import { existsSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withSecretOf } from '../../dashboard/site.ts';
import { linkFileOf, linkOf } from '../../dashboard/ui-command.ts';
import { Cli, preloading, run } from '../../support/cli.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { isPosix } from '../../systems.ts';
import { refusal } from '../refusal.ts';

let serving: ProcessCluster;
let client: Awaited<ReturnType<ProcessCluster['connect']>>;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a']);
  client = await serving.connect();
});
afterAll(() => serving.stop());

const environment = (): NodeJS.ProcessEnv => ({ HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });

const lossOf = (signal: AbortSignal): Promise<unknown> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve(signal.reason);
    else signal.addEventListener('abort', () => resolve(signal.reason), { once: true });
  });

describe('holdfast release --force', () => {
  it('releases a lock, and reports actor and reason to the holder', async () => {
    const held = await client.acquireLock('job');

    const { code, out } = await run(['release', 'job', '--force', '--reason', 'it hangs'], environment());

    expect(out).toContain(`released "job", token ${held.fencingToken}`);
    expect(code).toBe(0);
    expect(await lossOf(held.signal)).toMatchObject({
      reason: 'forced',
      by: { actor: expect.stringContaining(`@${hostname()}`.slice(0, 60)), reason: 'it hangs' },
    });
  });

  it('only asks the holder with --ask, and the lock stays held', async () => {
    const held = await client.acquireLock('asked');
    const asked = new Promise((resolve) => held.on('revokeRequested', resolve));

    const { code, out } = await run(['release', 'asked', '--ask', '--reason', 'others wait'], environment());

    expect([code, out]).toEqual([0, `asked the holder to release "asked", token ${held.fencingToken}`]);
    expect(await asked).toMatchObject({ reason: 'others wait' });
    expect(held.isHeld).toBe(true);
    await held.release();
  });

  it('exits with 1 and a message when the lock is not held, or not with that token', async () => {
    const held = await client.acquireLock('kept');
    const nobody = await run(['release', 'free', '--force'], environment());
    const other = await run(['release', 'kept', '--force', '--token', '1', '--json'], environment());

    expect(nobody.code).toBe(1);
    expect(nobody.stderr).toContain('nobody holds "free"');
    expect(other.code).toBe(1);
    expect(JSON.parse(other.out)).toEqual({ name: 'kept', count: 0, tokens: [] });
    expect(held.isHeld).toBe(true);
    await held.release();
  });

  it.each([
    [['release', 'x'], '--force'],
    [['release', 'x', '--force', '--actor', ''], 'actor'],
    [['release', 'x', '--force', '--token', 'seven'], '--token'],
    [['release', '', '--force'], 'empty'],
  ])('refuses %j with 64', async (args, word) => {
    const { code, stderr } = await refusal(args, environment());

    expect(stderr).toContain(word);
    expect(code).toBe(64);
  });
});

describe('holdfast sessions --close', () => {
  it('closes the session of another client, once', async () => {
    const held = await client.acquireLock('mine');
    const session = String((await client.inspect('mine')).holders[0]?.session);

    const first = await run(['sessions', '--close', session, '--actor', 'ann'], environment());
    const again = await run(['sessions', '--close', session], environment());

    expect([first.code, again.code]).toEqual([0, 1]);
    expect(first.stderr).toContain('may have other sessions');
    expect(await lossOf(held.signal)).toMatchObject({ reason: 'forced', by: { actor: 'ann', reason: '' } });
    expect(again.stderr).toContain(`no session ${session}`);
  });

  it('prints nothing on standard error with --json', async () => {
    await using other = await serving.connect();
    const held = await other.acquireLock('theirs');
    const session = (await client.inspect('theirs')).holders[0]?.session;

    const { out, stderr } = await run(['sessions', '--close', `${session}`, '--json'], environment());

    expect([JSON.parse(out), stderr]).toEqual([{ session, closed: true }, '']);
    await lossOf(held.signal);
  });
});

it('holdfast locks --waiting shows the longest wait first, with the holder', async () => {
  await using other = await serving.connect();
  const held = await Promise.all(['short', 'long', 'free'].map((name) => client.acquireLock(name)));
  const waiting = [other.acquireLock('long')];
  await until('the first waiter', async () => (await client.inspect('long')).queue.length === 1);
  waiting.push(other.acquireLock('short'), other.acquireLock('short'));
  await until('all waiters', async () => (await client.inspect('short')).queue.length === 2);

  const { out } = await run(['locks', '--waiting', '--json'], environment());

  expect(JSON.parse(out)).toMatchObject({
    waits: [
      { name: 'long', waiting: 1 },
      { name: 'short', waiting: 2 },
    ],
  });
  await Promise.all(held.map((handle) => handle.release()));
  for (const each of waiting) await (await each).release();
});

it('holdfast ui serves the dashboard of a cluster whose nodes run without one, until a signal', async () => {
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0'], environment());
  const url = await linkOf(ui);

  expect(await (await fetch(url)).text()).toContain('<title>Holdfast</title>');
  const locks = new URL('api/locks', url);
  expect((await fetch(locks)).status).toBe(401);
  expect((await fetch(locks, { headers: withSecretOf(url) })).status).toBe(200);
  expect(await ui.kill('SIGTERM')).toBe(0);
});

it('without a terminal, holdfast ui prints only the path of a private file, which it removes at its end', async () => {
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0'], environment());
  const path = await linkFileOf(ui);
  if (isPosix) expect([statSync(dirname(path)).mode & 0o777, statSync(path).mode & 0o777]).toEqual([0o700, 0o600]);

  await ui.kill('SIGTERM');

  expect([ui.out, ui.stderr]).toEqual([[`the dashboard is open, and its link is in ${path}`], '']);
  if (isPosix) expect(existsSync(dirname(path))).toBe(false);
});

it.runIf(isPosix)('holdfast ui also removes that file if the signal comes as soon as the path is printed', async () => {
  const signalAtOutput = `const { write } = process.stdout;
    process.stdout.write = (...given) => [write.apply(process.stdout, given), process.kill(process.pid)][0];`;
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0'], { ...environment(), ...preloading(signalAtOutput) });
  const path = await linkFileOf(ui);

  expect([await ui.end(), existsSync(dirname(path))]).toEqual([0, false]);
});

it.runIf(isPosix)('holdfast ui also removes that file if the signal comes twice', async () => {
  const signalAtRemoval = `import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const { rmSync } = fs;
    fs.rmSync = (...given) => process.kill(process.pid) && rmSync(...given);
    syncBuiltinESMExports();`;
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0'], { ...environment(), ...preloading(signalAtRemoval) });
  const path = await linkFileOf(ui);

  expect([await ui.kill('SIGTERM'), existsSync(dirname(path))]).toEqual([0, false]);
});

it('holdfast ui asks for --ui-token-file if it has no terminal and can write no file', async () => {
  using directory = temporaryDirectory();
  const missing = join(directory.path, 'missing');

  const ended = await run(['ui', '--listen', '127.0.0.1:0'], { ...environment(), TMPDIR: missing, TEMP: missing });

  expect(ended).toEqual({ code: 64, out: '', stderr: expect.stringMatching(/does not exist.*--ui-token-file/s) });
});

it('holdfast ui takes its secret from a file, and keeps that out of its log', async () => {
  using directory = temporaryDirectory();
  const path = join(directory.path, 'secret');
  writeFileSync(path, 'correct-horse-battery\n');
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0', '--ui-token-file', path], environment());
  const url = await until('the address', () => /http:\S+/.exec(ui.out.join(''))?.[0]);

  const answer = await fetch(`${url}api/locks`, { headers: withSecretOf(`${url}#token=correct-horse-battery`) });

  expect([answer.status, new URL(url).hash]).toEqual([200, '']);
  await ui.kill('SIGTERM');
  expect(`${ui.out.join('')}${ui.stderr}`).not.toContain('correct-horse-battery');
});
