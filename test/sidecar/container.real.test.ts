import { createHash } from 'node:crypto';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { silentLogger as logger } from '../../src/platform/index.ts';
import { Cli, run } from '../support/cli.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { runToEnd } from '../support/subprocess.ts';
import { isPosix } from '../systems.ts';
import { ask, listening } from './process.ts';

const dockerfile = readFileSync(new URL('../../Dockerfile', import.meta.url), 'utf8');
const [, ...imageCheck] = JSON.parse(/^HEALTHCHECK[^[]*(.*)/m.exec(dockerfile)?.[1] ?? '[]');

/** A sidecar that gets all settings from its environment, and the nodes for it. */
async function place() {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const [socket, tokenFile] = [join(folder, 's'), join(folder, 'token')];
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const environment = { HOLDFAST_SOCKET: socket, HOLDFAST_ENDPOINTS: listen, HOLDFAST_TOKEN_FILE: tokenFile };
  /** Replaces the token in both places, as a secret store does. */
  const openNode = (data: string, token: string) => {
    writeFileSync(tokenFile, token.repeat(8));
    const tokens = { app: `sha256:${createHash('sha256').update(token.repeat(8)).digest('hex')}` };
    const auth = { tokens, rules: [{ who: 'app', acquire: ['*'] }] };
    return Holdfast.open({ dataDir: join(folder, data), listen, auth, insecure: true, logger });
  };
  const start = (flags: string[] = [], more = {}) =>
    listening(new Cli(['sidecar', '--connect-timeout', '120s', ...flags], { ...environment, ...more }));
  const health = (...flags: string[]) => run([...imageCheck, '--timeout', '60s', ...flags], environment);
  return { socket, listen, openNode, start, health };
}

describe.runIf(isPosix)('a sidecar in a container', () => {
  it('logs that its token was withdrawn, fails /livez, and is healthy after a restart', async () => {
    const { socket, openNode, start, health } = await place();
    await using first = await openNode('data', 'first');
    await using sidecar = await start();
    await first.close();

    await using _second = await openNode('data', 'second');

    await expect.poll(() => ask(socket, 'GET', '/livez')).toMatchObject({ status: 503, code: 'PERMISSION_DENIED' });
    await expect.poll(() => sidecar.stderr).toContain('an unknown token');
    expect(await health('--live')).toMatchObject({ code: 69, stderr: expect.stringContaining('an unknown token') });
    expect(await sidecar.kill('SIGTERM')).toBe(0);
    await using _restarted = await start();
    expect(await health('--wait', '60s')).toMatchObject({ code: 0, out: 'ok', stderr: '' });
  });

  it('logs that another cluster has taken the place of its own, and fails only /readyz', async () => {
    const { socket, openNode, start } = await place();
    await using first = await openNode('data', 'token');
    await using sidecar = await start();
    await first.close();

    await using _other = await openNode('other', 'token');

    await expect.poll(() => sidecar.stderr).toContain('belongs to cluster');
    expect(await ask(socket, 'GET', '/readyz')).toMatchObject({ status: 503 });
    expect(await ask(socket, 'GET', '/livez')).toMatchObject({ status: 200 });
  });

  it.each([
    [[], 40_000],
    [['--ttl', '1m'], 60_000],
  ])('takes its session TTL from the environment, unless a flag gives one: %j', async (flags, ttlMs) => {
    const { socket, openNode, start } = await place();
    await using node = await openNode('data', 'token');
    await using _sidecar = await start(flags, { HOLDFAST_SESSION_TTL: '40s' });

    await ask(socket, 'POST', '/v1/holds', { locks: [{ lock: 'report' }], ttl: 120_000 });

    expect((await node.sessions()).sessions.filter(({ holds }) => holds > 0)).toMatchObject([{ ttlMs }]);
  });

  it.each([
    [{}, 'pass --socket, or set HOLDFAST_SOCKET'],
    [{ HOLDFAST_SOCKET: 's', HOLDFAST_SESSION_TTL: '10' }, 'HOLDFAST_SESSION_TTL: expected a duration'],
    [{ HOLDFAST_SOCKET: 's', HOLDFAST_SESSION_TTL: '1ms' }, 'HOLDFAST_SESSION_TTL must be at least'],
  ])('says what is wrong with the environment %j', async (environment, reason) => {
    expect(await run(['sidecar'], environment)).toMatchObject({ code: 64, stderr: expect.stringContaining(reason) });
  });

  it('is not asked by a health check that names an address', async () => {
    const { listen, health } = await place();

    expect((await health('--address', listen)).stderr).toContain(`http://${listen}/readyz`);
  });

  it.runIf(process.getuid?.() === 0).each([
    ['may not connect to', 0o600, 0o777, 'belongs to user 0, and this process may not connect to it'],
    ['may not remove', 0o666, 0o1777, 'belongs to user 0. Remove it as that user'],
  ])('names the owner of a dead socket that it %s', async (_, socketMode, folderMode, reason) => {
    const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
    const path = join(folder, 's');
    await runToEnd(['-e', 'net.createServer().listen(process.argv[1], () => process.kill(process.pid, 9))', path]);
    chmodSync(path, socketMode);
    chmodSync(folder, folderMode);
    const asAnotherUser = `const { listenAt } = await import(process.argv[1]);
      process.setuid(61_002);
      await listenAt(net.createServer().unref(), process.argv[2], 'user');`;
    const source = new URL('../../src/sidecar/socket-file.ts', import.meta.url).href;

    expect((await runToEnd(['-e', asAnotherUser, source, path])).stderr).toContain(reason);
  });
});
