import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';

/** Sends bytes and waits until the other side has had enough of us, or we of it. */
async function throwAt(address: string, bytes: Uint8Array): Promise<void> {
  const port = Number(address.split(':').at(-1));
  await new Promise<void>((resolve) => {
    const socket = connect(port, '127.0.0.1');
    // A reset is an answer too; `close` follows.
    socket.on('error', () => undefined);
    socket.on('data', () => undefined);
    socket.on('close', () => resolve());
    socket.setTimeout(300, () => socket.destroy());
    socket.write(bytes);
  });
}

const garbage: readonly (readonly [string, Uint8Array])[] = [
  ['nothing but zeroes', new Uint8Array(100_000)],
  ['noise', Uint8Array.from({ length: 100_000 }, (_, at) => (at * 7_919) % 251)],
  ['a question for a web server', Buffer.from('GET /../../etc/passwd HTTP/1.1\r\nHost: x\r\n\r\n')],
  ['an endless head', Buffer.from(`GET / HTTP/1.1\r\nX: ${'x'.repeat(1_000_000)}`)],
  ['the preface of HTTP/2 and noise', Buffer.from(`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${'~'.repeat(10_000)}`)],
];

describe('a serving node', () => {
  it('survives garbage on both of its ports', async () => {
    await using serving = await ProcessCluster.start(['a'], { health: true });
    const health = serving.healthAddressOf('a');

    await Promise.all(
      garbage.flatMap(([, bytes]) => [serving.addressOf('a'), health].map((address) => throwAt(address, bytes))),
    );

    await using client = await serving.connect();
    expect((await client.acquireLock('after')).isHeld).toBe(true);
    expect((await run(['health', '--address', health])).code).toBe(0);
    expect((await run(['health', '--live', '--address', health])).code).toBe(0);
    expect((await run(['health', '--address', serving.addressOf('a')])).code).toBe(69);
  });

  it('exits with 69 when its port is taken, without affecting the other node', async () => {
    await using serving = await ProcessCluster.start(['a']);
    const args = ['serve', '--listen', serving.addressOf('a'), '--data-dir', serving.dataDir('other')];

    const second = await run([...args, '--health-listen', 'off']);

    expect(second.stderr).toContain(serving.addressOf('a'));
    expect(second.code).toBe(69);
    expect((await serving.status('a'))?.role).toBe('leader');
  });

  it.each([
    ['plaintext beyond loopback', ['--listen', '0.0.0.0:0'], /--insecure/],
    ['an election timeout that is no five heartbeats', ['--election-timeout', '200ms'], /--election-timeout/],
    ['fewer kept events than a page needs', ['--kept-events', '10'], /--kept-events/],
    ['a node that is no member', ['--node-id', 'x', '--members', 'a=h:1'], /--members/],
    ['a node id that is none', ['--node-id', 'a/b'], /--node-id/],
    ['two members on one address', ['--node-id', 'a', '--members', 'a=127.0.0.1:1,b=127.0.0.1:1'], /127\.0\.0\.1:1/],
  ])('refuses to start with %s: 64', async (_name, args, message) => {
    const { code, stderr, out } = await run(['serve', '--data-dir', '/nowhere/at-all', ...args]);

    expect(stderr).toMatch(message);
    expect(code).toBe(64);
    expect(`${stderr}${out}`).not.toMatch(/ starts|\n +at /);
  });

  it('reports a failed start on only one stream with --json', async () => {
    const { code, stderr, out } = await run(['serve', '--json', '--data-dir', '/nowhere', '--node-id', 'a/b']);

    expect({ code, stderr }).toEqual({ code: 64, stderr: '' });
    expect(JSON.parse(out)).toMatchObject({ level: 'fatal', reason: expect.stringContaining('nodeId') });
  });

  it('logs the reason of a failed start once, with its process id', async () => {
    const { out } = await run(['serve', '--json', '--listen', '127.0.0.1:0', '--data-dir', `${process.execPath}/data`]);

    expect(JSON.parse(out).err.message.match(/is not a directory/g)).toHaveLength(1);
    expect(out.match(/"pid":/g)).toHaveLength(1);
  });

  it('keeps running when the reader of its log exits', async () => {
    await using serving = await ProcessCluster.start(['a'], { flags: ['--log-level', 'debug'] });
    const { child } = serving.node('a');
    child.stdout?.destroy();

    // Each session that is opened or ended is worth a line.
    for (let turn = 0; turn < 5; turn += 1) {
      await using client = await serving.connect();
      await (await client.acquireLock('x')).release();
    }

    expect(child.exitCode).toBeNull();
    expect(await serving.node('a').kill('SIGTERM')).toBe(0);
  });

  it('exits at once and cleanly on a signal while it still looks for its peers', async () => {
    await using serving = await ProcessCluster.prepare(['b', 'c']);
    const withoutQuorum = serving.start('b');
    await until('its first line', () => withoutQuorum.out.length > 0);

    expect(await withoutQuorum.kill('SIGTERM')).toBe(0);
  });
});
