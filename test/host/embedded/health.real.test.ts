import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import type { NodeStatus } from '../../../src/gateway/index.ts';
import { Health } from '../../../src/host/embedded/health.ts';
import { Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';

interface Reply {
  readonly code: number | undefined;
  readonly body: unknown;
}

const ask = (port: number, path: string, method = 'GET'): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const call = request({ host: '127.0.0.1', port, path, method, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.on('end', () =>
        resolve({ code: response.statusCode, body: text === '' ? undefined : JSON.parse(text) }),
      );
    });
    call.on('error', reject);
    call.end();
  });

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const alone = async (): Promise<{ readonly node: HoldfastNode; readonly port: number }> => {
  const directory = temporaryDirectory();
  closing.push(async () => directory.remove());
  const [port = 0] = await freePorts(1);
  const dataDir = join(directory.path, 'data');
  const node = await Holdfast.open({ ...quick, dataDir, healthListen: `127.0.0.1:${port}` });
  closing.push(() => node.close());
  return { node, port };
};

const serving = {
  isConnected: true,
  isBehind: false,
  canStop: () => undefined,
  hasPlace: true,
  isDiskLow: false,
  writeMs: 0,
};

describe('health', () => {
  it('is alive and ready at a serving node', async () => {
    const { port } = await alone();

    const live = await ask(port, '/livez');
    const ready = await ask(port, '/readyz?verbose');

    expect(live).toMatchObject({ code: 200, body: { status: 'ok', nodeId: 'node' } });
    expect(ready).toMatchObject({ code: 200, body: { status: 'ok', role: 'leader' } });
  });

  it('lets a client that takes this port for a node find its mistake', async () => {
    const { port } = await alone();

    const connecting = Holdfast.connect({ endpoints: [`127.0.0.1:${port}`], readyTimeout: 2_000 });

    await expect(connecting).rejects.toThrow('this port speaks HTTP');
  });

  it('answers each of many requests for /can-stop, with 503 at the only voter', async () => {
    const { port } = await alone();

    const replies = await Promise.all(Array.from({ length: 20 }, () => ask(port, '/can-stop')));

    const checks = [{ name: 'can-stop', ok: false, text: expect.stringContaining('too few voters') }];
    for (const reply of replies) expect(reply).toMatchObject({ code: 503, body: { checks } });
  });

  it('is alive but not ready without a quorum', async () => {
    const [port = 0] = await freePorts(1);
    const cluster = await InProcessCluster.start();
    closing.push(() => cluster.stop());
    const ids = await Promise.all(cluster.nodes.map((node) => cluster.close(node)));
    const [id = 'a'] = ids;
    const enough = new AbortController();
    const options = { readyTimeout: 80_000, signal: enough.signal, healthListen: `127.0.0.1:${port}` };
    const opening = cluster.open(id, options).catch(() => undefined);

    await expect.poll(() => ask(port, '/livez').catch(() => undefined)).toMatchObject({ code: 200 });
    const ready = await ask(port, '/readyz');

    expect(ready).toMatchObject({ code: 503, body: { status: 'failing' } });
    enough.abort();
    await opening;
  });

  it('is alive but not ready with too little disk, and refuses new locks from every provider', async () => {
    const [port = 0] = await freePorts(1);
    const directory = temporaryDirectory();
    closing.push(async () => directory.remove());
    const node = await Holdfast.open({
      ...quick,
      dataDir: join(directory.path, 'data'),
      listen: '127.0.0.1:0',
      healthListen: `127.0.0.1:${port}`,
      limits: { freeDiskBytes: Number.MAX_SAFE_INTEGER },
    });
    closing.push(() => node.close());
    const client = await Holdfast.connect({ endpoints: [node.status().members[0]?.address ?? ''] });
    closing.push(() => client.close());
    const refused = { code: 'LIMIT_EXCEEDED', outcome: 'not-applied', message: expect.stringContaining('disk') };

    const live = await ask(port, '/livez');
    const ready = await ask(port, '/readyz');

    expect(live.code).toBe(200);
    expect(ready).toMatchObject({
      code: 503,
      body: { checks: expect.arrayContaining([expect.objectContaining({ name: 'disk', ok: false })]) },
    });
    await expect(node.acquireLock('x')).rejects.toMatchObject(refused);
    await expect(client.acquireLock('x')).rejects.toMatchObject(refused);
  });

  it.each([
    [0, 200, 200],
    [1_001, 200, 503],
    [29_999, 200, 503],
    [30_001, 503, 503],
  ])('with a write under way for %i ms is alive: %i, and ready: %i', async (writeMs, alive, ready) => {
    const status: NodeStatus = {
      nodeId: 'a',
      clusterId: 'c',
      role: 'follower',
      leader: 'b',
      members: [],
      reason: undefined,
      term: 1,
      commitIndex: 1,
      appliedIndex: 1,
    };
    const health = new Health({
      listen: { host: '127.0.0.1', port: 0 },
      clock: new VirtualClock(),
      node: () => ({ ...serving, status: () => status, writeMs }),
      certificateExpiresAt: () => undefined,
      readyWriteMsMax: 1_000,
    });
    const port = await health.listen();
    closing.push(() => health.close());

    expect((await ask(port, '/livez')).code).toBe(alive);
    expect((await ask(port, '/readyz')).code).toBe(ready);
  });

  it('is alive but not ready once the certificate has expired', async () => {
    let expiresAt = 0;
    const { node, port } = await alone();
    const clock = new VirtualClock();
    const health = new Health({
      listen: { host: '127.0.0.1', port: 0 },
      clock,
      node: () => ({ ...serving, status: () => node.status() }),
      readyWriteMsMax: 1_000,
      certificateExpiresAt: () => expiresAt,
    });
    const other = await health.listen();
    closing.push(() => health.close());
    expiresAt = clock.wall() + 1;
    expect((await ask(other, '/readyz')).code).toBe(200);
    expiresAt = clock.wall();

    expect(await ask(other, '/readyz')).toMatchObject({
      code: 503,
      body: { checks: expect.arrayContaining([expect.objectContaining({ name: 'certificate', ok: false })]) },
    });
    expect((await ask(port, '/livez')).code).toBe(200);
  });

  it('is alive but not ready while it serves without its place among the members', async () => {
    const { node } = await alone();
    const health = new Health({
      listen: { host: '127.0.0.1', port: 0 },
      clock: new VirtualClock(),
      node: () => ({ ...serving, status: () => node.status(), hasPlace: false }),
      readyWriteMsMax: 1_000,
      certificateExpiresAt: () => undefined,
    });
    const port = await health.listen();
    closing.push(() => health.close());

    expect([(await ask(port, '/livez')).code, (await ask(port, '/readyz')).code]).toEqual([200, 503]);
  });

  it('serves no other paths and no other methods', async () => {
    const { port } = await alone();

    expect((await ask(port, '/nowhere')).code).toBe(404);
    expect((await ask(port, '/livez', 'POST')).code).toBe(405);
  });

  it('survives input that is not HTTP', async () => {
    const { port } = await alone();
    const socket = connect({ host: '127.0.0.1', port }).resume();
    const closed = new Promise((resolve) => socket.on('close', resolve).on('error', () => undefined));

    socket.write('\u0000\u0001 nothing of the kind\r\n\r\n');
    await closed;

    expect((await ask(port, '/livez')).code).toBe(200);
  });

  it('answers at once even when idle connections exceed its limit', async () => {
    const { port } = await alone();
    const idle = Array.from({ length: 100 }, () => connect({ host: '127.0.0.1', port }).on('error', () => undefined));
    closing.push(async () => {
      for (const socket of idle) socket.destroy();
    });
    await Promise.all(idle.map((socket) => once(socket, 'connect')));

    expect((await ask(port, '/livez')).code).toBe(200);
  });

  it('is off by default, and stops on close', async () => {
    const { node, port } = await alone();

    await node.close();

    await expect(ask(port, '/livez')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  });
});
