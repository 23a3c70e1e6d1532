import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { HoldfastClient } from 'holdfast';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../support/cli.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { runToEnd, Subprocess } from '../support/subprocess.ts';
import { monotonicNow } from '../support/waiting.ts';
import { isLinux, isPosix } from '../systems.ts';
import { ask, listening, manualBlock, spawnSidecar, writePythonExample } from './process.ts';

const main = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url));
const has = (program: string) => spawnSync(program, ['--version']).status === 0;

describe.runIf(isPosix)('holdfast sidecar', () => {
  let cluster: ProcessCluster;
  let client: HoldfastClient;

  beforeAll(async () => {
    cluster = await ProcessCluster.start(['a']);
    client = await cluster.connect();
  });
  afterAll(() => cluster.stop());

  function place() {
    const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
    const socket = join(folder, 'holdfast.sock');
    const spawn = (...flags: string[]) => spawnSidecar(socket, cluster.endpoints, flags);
    /** With a line of `sh` before it. */
    const spawnAfter = (line: string, redirection = '') =>
      new Subprocess(
        [
          '-c',
          `${line}; exec "$@" ${redirection}`,
          'sh',
          process.execPath,
          main,
          'sidecar',
          '--socket',
          socket,
          '--endpoints',
          cluster.endpoints.join(),
        ],
        { program: 'sh' },
      );
    const acquire = (lock: string, fields = {}, options = {}) =>
      ask(socket, 'POST', '/v1/holds', { locks: [{ lock }], ttl: 600_000, ...fields }, options);
    return { folder, socket, spawn, spawnAfter, acquire };
  }

  const holdersOf = async (name: string) => (await client.inspect(name)).holders.length;
  const waitersOf = async (name: string) => (await client.inspect(name)).queue.length;

  describe('as the manual shows it', () => {
    it.runIf(has('curl'))('serves curl', async () => {
      const { folder, spawn } = place();
      await using _sidecar = await listening(spawn());

      const { code, stdout } = await runToEnd(['-ec', manualBlock('typed at a sidecar')], {
        program: 'sh',
        cwd: folder,
      });

      expect(code).toBe(0);
      const answers = stdout
        .trim()
        .split('\n')
        .map((line) => Object.keys(JSON.parse(line)));
      expect(answers).toEqual([['id', 'validFor', 'fencingToken', 'locks'], ['validFor']]);
      expect(await holdersOf('report')).toBe(0);
    });

    it.runIf(has('python3'))('refuses in Python to use a Hold twice, which would not be renewed', async () => {
      const { folder, spawn } = place();
      await using _sidecar = await listening(spawn());
      writePythonExample(folder);
      const twice = `from holdfast import Hold
hold = Hold("holdfast.sock", [{"lock": "twice"}])
for _ in range(2):
    with hold:
        print("works")`;

      const ended = await runToEnd(['-c', twice], { program: 'python3', cwd: folder });

      expect(ended).toMatchObject({ code: 1, stdout: 'works\n', stderr: expect.stringContaining('create a new one') });
    });

    it.runIf(has('python3'))('serves Python, and tells its work of a loss', async () => {
      const { folder, spawn } = place();
      await using _sidecar = await listening(spawn());
      writePythonExample(folder);
      const waitsForLoss = `from holdfast import Hold
with Hold("holdfast.sock", [{"lock": "python"}]) as hold:
    print("works", flush=True)
    hold.lost.wait()
    print("stops", flush=True)`;

      const report = await runToEnd(['report.py'], { program: 'python3', cwd: folder });
      await using worker = new Subprocess(['-c', waitsForLoss], { program: 'python3', cwd: folder });
      await worker.nextLine();
      await client.forceRelease('python', { actor: 'ops', reason: '' });

      expect(report).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/^(writes page \d with token \d+\n){3}$/),
      });
      expect(await worker.end()).toBe(1);
      expect(worker.out).toEqual(['works', 'stops']);
      expect(worker.stderr).toContain('the hold was lost during the work');
    });
  });

  describe('its socket', () => {
    it('is private whatever the umask, or open to its group with a flag', async () => {
      const [own, shared] = [place(), place()];
      await using _own = await listening(own.spawnAfter('umask 0'));
      await using _shared = await listening(shared.spawn('--allow-group'));

      expect([own, shared].map(({ socket }) => statSync(socket).mode & 0o777)).toEqual([0o600, 0o660]);
    });

    it('replaces a dead one, is refused while its process lives, and is removed at a stop', async () => {
      const { socket, spawn } = place();
      await (await listening(spawn())).kill();
      await using live = await listening(spawn());

      live.signal('SIGSTOP');
      const second = spawn();
      expect(await second.end()).toBe(64);
      live.signal('SIGCONT');

      expect(second.stderr).toContain('another process listens');
      expect(await run(['health', '--socket', socket, '--wait', '100s'])).toMatchObject({ code: 0, out: 'ok' });
      expect(await live.kill('SIGTERM')).toBe(0);
      expect(existsSync(socket)).toBe(false);
      expect(await run(['health', '--socket', socket])).toMatchObject({ code: 69 });
    });

    it("is left alone at a stop if it is a successor's", async () => {
      const { socket, spawn } = place();
      await using former = await listening(spawn());
      rmSync(socket);
      await using _successor = await listening(spawn());

      await former.kill('SIGTERM');

      expect(await ask(socket, 'GET', '/readyz')).toMatchObject({ status: 200 });
    });

    it('never takes the place of another file, and says what is wrong with a path', async () => {
      const { folder } = place();
      writeFileSync(join(folder, 'file'), 'mine');
      symlinkSync('nowhere', join(folder, 'link'));
      const reasons = {
        file: 'not a socket',
        link: 'not a socket',
        'missing/s': 'Check that the directory',
        ['x'.repeat(120)]: 'at most 10',
      };

      for (const [name, reason] of Object.entries(reasons)) {
        await using sidecar = spawnSidecar(join(folder, name), cluster.endpoints);
        await expect(listening(sidecar)).rejects.toThrow('has ended');
        expect([await sidecar.end(), sidecar.stderr]).toEqual([64, expect.stringContaining(reason)]);
      }
      expect(readFileSync(join(folder, 'file'), 'utf8')).toBe('mine');
    });
  });

  it('ends its holds and is not ready when another cluster takes the place of its own', async () => {
    await using former = await ProcessCluster.start(['a']);
    const { socket, acquire } = place();
    await using _sidecar = await listening(spawnSidecar(socket, former.endpoints));
    const { id } = await acquire('replaced');

    await former.node('a').kill();
    former.wipe('a');
    former.start('a');

    // On a busy machine the deadline can come first.
    const ended = { status: 410, reason: expect.stringMatching(/^(failed|deadline)$/) };
    await expect.poll(() => ask(socket, 'POST', `/v1/holds/${id}/renew`)).toMatchObject(ended);
    expect(await ask(socket, 'GET', '/readyz')).toMatchObject({ status: 503, code: 'NOT_READY' });
  });

  it('withdraws a waiting request when its caller disconnects', async () => {
    const { spawn, acquire } = place();
    await using _sidecar = await listening(spawn());
    await using _held = await client.acquireLock('busy');
    const caller = new AbortController();
    const waiting = acquire('busy', {}, { signal: caller.signal }).catch(() => undefined);
    await expect.poll(() => waitersOf('busy')).toBe(1);

    caller.abort();

    await waiting;
    await expect.poll(() => waitersOf('busy')).toBe(0);
    expect(await acquire('busy', { timeout: 0 })).toMatchObject({ status: 409 });
  });

  it('refuses a body that is too large and a request that is no HTTP, and takes the largest valid one', async () => {
    const { socket, spawn, acquire } = place();
    await using _sidecar = await listening(spawn());
    const exchange = (request: string) => {
      const connection = connect(socket);
      connection.write(request);
      return text(connection);
    };
    const escaped = (name: string) => name.replace(/./g, (each) => `\\u00${each.charCodeAt(0).toString(16)}`);
    const names = Array.from({ length: 64 }, (_, at) => escaped(`${at}`.padEnd(512, 'x')));
    const largest = `{"metadata": "${escaped('m'.repeat(1_024))}", "locks": [${names.map((name) => `{"lock": "${name}"}`)}]}`;

    expect(
      await acquire('large', { metadata: 'x'.repeat(300_000) }, { agent: new Agent({ keepAlive: true }) }),
    ).toMatchObject({ status: 413 });
    expect(await exchange('HELLO\r\n\r\n')).toMatch(/^HTTP\/1.1 400.*problem\+json.*"code":"INVALID_ARGUMENT"/s);
    expect(await exchange(`POST /v1/holds HTTP/1.0\r\nContent-Length: ${largest.length}\r\n\r\n${largest}`)).toMatch(
      /^HTTP\/1.1 201/,
    );
  });

  it.runIf(isLinux)(
    'serves renewals and releases while waiting callers and idle connections use up its file descriptors',
    async () => {
      const { socket, spawnAfter, acquire } = place();
      await using _sidecar = await listening(spawnAfter('ulimit -n 200'));
      const { id } = await acquire('scarce');
      const callers = new AbortController();
      onTestFinished(() => callers.abort());

      let refusal: unknown;
      for (let waiting = 1; refusal === undefined; waiting += 1) {
        acquire('scarce', {}, { signal: AbortSignal.any([callers.signal]) }).then(
          (reply) => (refusal ??= reply),
          () => undefined,
        );
        await expect
          .poll(async () => refusal !== undefined || (await waitersOf('scarce')) === waiting, { interval: 1 })
          .toBe(true);
      }
      for (let round = 0; round < 30; round += 1) {
        const refused = () => acquire('scarce', { timeout: 0 });
        const renewed = () => ask(socket, 'POST', `/v1/holds/${id}/renew`);
        const replies = await Promise.all([refused, renewed, refused, renewed, refused, renewed].map((send) => send()));
        expect(replies.filter((_, at) => at % 2 === 1).map(({ status }) => status)).toEqual([200, 200, 200]);
      }
      for (let idle = 0; idle < 300; idle += 1) {
        await once(
          connect({ path: socket, signal: AbortSignal.any([callers.signal]) }).on('error', () => undefined),
          'connect',
        );
        if (idle % 10 === 0) expect(await ask(socket, 'POST', `/v1/holds/${id}/renew`)).toMatchObject({ status: 200 });
      }

      expect(refusal).toMatchObject({
        status: 503,
        code: 'OVERLOADED',
        detail: expect.stringContaining('file descriptors'),
      });
      expect(await waitersOf('scarce')).toBeGreaterThan(50);
      expect(await ask(socket, 'DELETE', `/v1/holds/${id}`)).toMatchObject({ status: 204 });
    },
  );

  describe.concurrent('keeps its promise', () => {
    /** Returns by how many milliseconds the next holder came after the end of the promise. */
    async function marginAfter(
      name: string,
      start: (socket: string) => Promise<Subprocess>,
      end: (sidecar: Subprocess) => Promise<void>,
    ) {
      using folder = temporaryDirectory();
      const socket = join(folder.path, 's');
      await using sidecar = await start(socket);
      const sentAt = monotonicNow();
      const { validFor } = await ask(socket, 'POST', '/v1/holds', { locks: [{ lock: name }], ttl: 600_000 });
      const grantedAt = client.acquireLock(name).then(monotonicNow);
      await end(sidecar);
      return (await grantedAt) - (sentAt + validFor);
    }
    const plain =
      (...flags: string[]) =>
      (socket: string) =>
        listening(spawnSidecar(socket, cluster.endpoints, flags));

    it('at a stop', async ({ expect }) => {
      const stop = async (sidecar: Subprocess) => expect(await sidecar.kill('SIGTERM')).toBe(0);
      expect(await marginAfter('stop', plain('--grace', '0s'), stop)).toBeGreaterThan(0);
    });

    it('at a second signal', async ({ expect }) => {
      const hurry = async (sidecar: Subprocess) => {
        sidecar.signal('SIGTERM');
        await expect.poll(() => sidecar.stderr).toContain('is stopping');
        expect(await sidecar.kill('SIGINT')).toBe(130);
      };
      expect(await marginAfter('hurry', plain(), hurry)).toBeGreaterThan(0);
    });

    it('at a stop while its log cannot be written', async ({ expect }) => {
      const stop = async (sidecar: Subprocess) => {
        sidecar.child.stderr?.destroy();
        expect(await sidecar.kill('SIGHUP')).toBe(0);
      };
      expect(await marginAfter('mute', plain('--grace', '0s'), stop)).toBeGreaterThan(0);
    });

    it('at an uncaught exception', async ({ expect }) => {
      const throwing = "data:text/javascript,process.on('SIGUSR2', () => { throw new Error('a bug'); })";
      const start = (socket: string) =>
        listening(
          new Subprocess([
            '--import',
            throwing,
            main,
            'sidecar',
            '--socket',
            socket,
            '--endpoints',
            cluster.endpoints.join(),
          ]),
        );
      const fail = async (sidecar: Subprocess) => expect(await sidecar.kill('SIGUSR2')).toBe(70);
      expect(await marginAfter('bug', start, fail)).toBeGreaterThan(0);
    });
  });
});
