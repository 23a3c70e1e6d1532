import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast, type HoldfastProvider } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { GrpcTransport } from '../../../src/transport/index.ts';
import { LevelDbStore } from '../../../storage/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { pollMsMax } from '../../support/waiting.ts';

const modes = ['embedded', 'shared', 'join', 'auto'] as const;

type Mode = (typeof modes)[number];

let directory: TemporaryDirectory;
let members: Record<string, string>;
let healthListen: string;
const opened: HoldfastProvider[] = [];

beforeEach(async () => {
  directory = temporaryDirectory();
  const [a = '', b = '', c = '', health = ''] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  members = { a, b, c };
  healthListen = health;
});

afterEach(async () => {
  await Promise.all(opened.splice(0).map((provider) => provider.close()));
  directory.remove();
});

async function open(mode: Mode, nodeId: string, logger = silentLogger) {
  const options = {
    ...quick,
    // The longest that join: 'auto' allows.
    sessionTtl: 10_000,
    nodeId,
    dataDir: join(directory.path, nodeId),
    listen: members[nodeId] ?? '',
    healthListen: nodeId === 'a' ? healthListen : undefined,
    logger: { ...logger },
    waitForLeader: false,
  };
  const provider = await (mode === 'auto'
    ? Holdfast.open({ ...options, join: 'auto', founders: members })
    : mode === 'shared'
      ? Holdfast.open({ ...options, members, shared: true })
      : Holdfast.open({ ...options, members, join: mode === 'join' }));
  opened.push(provider);
  return provider;
}

const statusAt = async (path: string): Promise<number> => (await fetch(`http://${healthListen}${path}`)).status;

async function occupyPortOfA(): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(Number(members['a']?.split(':')[1]), '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
}

describe('with waitForLeader: false', () => {
  it.each(modes)('open resolves without a majority, is alive and not ready, and calls wait (%s)', async (mode) => {
    const provider = await open(mode, 'a');
    const waiting = provider.acquireLock('x').catch((error: unknown) => error);

    expect([await statusAt('/livez'), await statusAt('/readyz')]).toEqual([200, 503]);
    const timedOut = () => provider.acquireLock('y', { timeout: 50 }).catch(String);
    await expect.poll(timedOut).toMatch(/not acquired in time.*(knows no leader|no cluster)/);

    await provider.close();
    expect(await waiting).toMatchObject({ code: 'SHUTTING_DOWN' });
  });

  it('both processes of a shared node get their locks when the other members come', async () => {
    const sharing = [await open('shared', 'a'), await open('shared', 'a')];
    const waiting = sharing.map((provider, at) => provider.acquireLock(`lock ${at}`));

    await Promise.all([open('embedded', 'b'), open('embedded', 'c')]);

    expect((await Promise.all(waiting)).map(({ isHeld }) => isHeld)).toEqual([true, true]);
  });

  it.each(['embedded', 'shared'] as const)('open still rejects if the port is in use (%s)', async (mode) => {
    await occupyPortOfA();

    await expect(open(mode, 'a')).rejects.toMatchObject({ code: 'CONNECTION' });
  });

  it("a process with join: 'auto' fails later if the port is in use, and so do its calls", async () => {
    await occupyPortOfA();
    const provider = await open('auto', 'a');
    const waiting = provider.acquireLock('x').catch((error: unknown) => error);

    const { message } = await provider.whenFailed();

    expect(message).toContain(members['a']);
    expect(await waiting).toMatchObject({ message });
  });

  it("a process with join: 'auto' starts another node if the first one has failed before its port was bound", async () => {
    await (await Holdfast.open({ ...quick, nodeId: 'a', dataDir: join(directory.path, 'a') })).close();
    const errors: string[] = [];
    const { listen } = GrpcTransport.prototype;
    using _write = vi.spyOn(LevelDbStore.prototype, 'write').mockImplementationOnce((_, done) => {
      setImmediate(done, { ok: false, error: new Error('the disk has failed') });
    });
    using listens = vi.spyOn(GrpcTransport.prototype, 'listen').mockImplementationOnce(async function (
      this: GrpcTransport,
    ) {
      await vi.waitUntil(() => errors.includes('the disk has failed'), pollMsMax);
      return await listen.call(this);
    });

    await open('auto', 'a', { ...silentLogger, error: (_, text) => void errors.push(text) });

    await expect.poll(() => errors).toContain('this process runs no node at the moment, and continues as a client');
    await expect.poll(() => listens.mock.calls.length).toBe(2);
  });
});
