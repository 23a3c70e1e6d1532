import { createHash } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ConnectOptions, Holdfast, type HoldfastOptions } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { Authority } from '../../support/authority.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';

describe.each([false, true])('connect with waitForLeader: false, thread: %s', (thread) => {
  /** The node does not run before `startNode`. */
  async function connect(options: Partial<ConnectOptions> = {}) {
    const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
    const logger = { ...silentLogger, error: vi.fn() };
    const client = await Holdfast.connect({ endpoints: [listen], waitForLeader: false, thread, logger, ...options });
    onTestFinished(() => client.close());
    const startNode = async (more: Partial<HoldfastOptions> = {}): Promise<void> => {
      const directory = temporaryDirectory();
      const node = await Holdfast.open({ ...quick, dataDir: directory.path, listen, logger: silentLogger, ...more });
      onTestFinished(() => node.close().then(() => directory.remove()));
    };
    return { client, listen, logger, startNode };
  }

  it('resolves without a node, and serves the waiting calls when one starts', async () => {
    const { client, listen, startNode } = await connect();
    const connected = vi.fn();
    client.on('connected', connected);
    const calls = Promise.all([client.createLock('job').use(() => 1), client.singleFlight('key', () => 2)]);
    const failure = () => client.acquireLock('other', { timeout: 100 }).catch((error: unknown) => error);
    await expect.poll(failure).toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining(listen) });

    await startNode();

    expect(await calls).toMatchObject([1, { value: 2 }]);
    expect(connected).toHaveBeenCalledOnce();
  });

  it('ends the waiting calls when it closes', async () => {
    const { client } = await connect();
    const refused = expect(client.acquireLock('job')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });

    await Promise.all([client.close(), refused]);
  });

  it('rejects wrong options and unreadable files', async () => {
    using directory = temporaryDirectory();

    await expect(connect({ sessionTtl: 1 })).rejects.toThrow('sessionTtl');
    await expect(connect({ tls: `${directory.path}/missing` })).rejects.toThrow('missing');
  });

  async function expectRefusal({ client, logger }: Awaited<ReturnType<typeof connect>>, reason: RegExp): Promise<void> {
    const message = expect.stringMatching(reason);
    await expect(client.acquireLock('job')).rejects.toMatchObject({ code: 'PERMISSION_DENIED', message });
    await expect(client.inspect('job')).rejects.toMatchObject({ code: 'PERMISSION_DENIED', message });
    await expect.poll(() => logger.error.mock.calls).toEqual([[expect.anything(), message]]);
  }

  it('logs a refused token, and names it in its errors', async () => {
    const early = await connect({ token: 'w'.repeat(32) });
    const billing = `sha256:${createHash('sha256').update('r'.repeat(32)).digest('hex')}`;
    await early.startNode({ auth: { tokens: { billing }, rules: [] }, insecure: true });

    await expectRefusal(early, /\(.*token.*\)/);
  });

  it('logs a refused certificate, and names it in its errors', async () => {
    const [own, other] = [new Authority(), new Authority('Other authority')];
    for (const each of [own, other]) onTestFinished(() => each.remove());
    const { cert, key } = other.issue('billing');
    const early = await connect({ tls: { cert, key, ca: own.ca } });
    const { directory } = own.issue('a', { names: ['URI:holdfast:node:a', 'IP:127.0.0.1'] });
    await early.startNode({ nodeId: 'a', tls: directory });

    await expectRefusal(early, /its certificate is not trusted/);
  });
});
