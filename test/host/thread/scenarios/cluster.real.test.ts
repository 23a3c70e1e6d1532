import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ConnectionError, Holdfast } from '../../../../src/index.ts';
import { InProcessCluster } from '../../../support/in-process-cluster.ts';
import { freeAddress } from '../../../support/ports.ts';
import { until } from '../../../support/waiting.ts';
import { closedAfterTest, freshDirectory, recordingLogger } from '../threads.ts';

async function prepareCluster(): Promise<InProcessCluster> {
  const cluster = await InProcessCluster.prepare();
  onTestFinished(() => cluster.stop());
  return cluster;
}

it('a node in a thread opens without a leader, installs a snapshot, and fails when it is removed', async () => {
  const cluster = await prepareCluster();
  const limits = { checkpointEntries: 16, keptEntries: 0 };
  const { logger, lines } = recordingLogger();
  const early = await cluster.open('c', { limits, thread: true, waitForLeader: false });
  expect(early.status().leader).toBeUndefined();
  const acquiring = early.acquireLock('early');
  const [a] = await Promise.all([cluster.open('a', { limits }), cluster.open('b', { limits })]);
  await (await acquiring).release();
  await cluster.close(early);
  const guard = await a.acquireLock('guard');
  for (let at = 0; at < 60; at += 1) await a.createRegister(`r${at}`).set('written', { guard });

  const node = await cluster.open('c', { limits, logger, thread: true });

  expect(lines.map(({ text }) => text)).toContain('a snapshot was installed');
  expect(await node.createRegister('r0').get()).toMatchObject({ value: 'written' });

  const handle = await node.acquireLock('job');
  await a.removeMember('c', { force: true });

  expect(await node.whenFailed()).toMatchObject({ code: 'REMOVED' });
  expect(handle.isHeld).toBe(false);
  await expect(node.acquireLock('later')).rejects.toMatchObject({ code: 'REMOVED' });
});

it('a client in a thread emits the changes of its connection, and keeps its lock', async () => {
  const cluster = await prepareCluster();
  await Promise.all(['a', 'b', 'c'].map((id) => cluster.open(id)));
  const client = await cluster.connect({ thread: true, sessionTtl: 30_000 });
  const handle = await client.acquireLock('job');
  const { nodeId } = await client.status();
  const changed = new Promise<readonly string[]>((resolve) =>
    client.on('nodeChanged', (node, former) => resolve([node.nodeId, former.nodeId])),
  );

  for (const node of cluster.nodes) if (node.status().nodeId === nodeId) await cluster.close(node);
  expect(await changed).toEqual([expect.not.stringMatching(nodeId), nodeId]);

  const disconnected = new Promise((resolve) => client.on('disconnected', resolve));
  await Promise.all(cluster.nodes.map((node) => cluster.close(node)));
  expect(await disconnected).toBeInstanceOf(Error);

  const connected = new Promise((resolve) => client.on('connected', resolve));
  await Promise.all(['a', 'b', 'c'].map((id) => cluster.open(id)));
  expect(await connected).toMatchObject({ nodeId: expect.any(String) });
  expect(await client.verify(handle)).toBe(true);
});

it('a process that joins in a thread calls discover in the application, and emits its role', async () => {
  const folder = await freshDirectory();
  const founders = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const open = (nodeId: keyof typeof founders, options: object = {}) => {
    const own = { nodeId, listen: founders[nodeId], dataDir: join(folder, nodeId) };
    return closedAfterTest(Holdfast.open({ join: 'auto', founders, waitForLeader: false, ...own, ...options }));
  };
  const { logger, lines } = recordingLogger();
  const answers = [() => Promise.reject(new Error('no name server')), () => ['nonsense']];
  const discover = () => answers.shift()?.() ?? [];

  const provider = await open('a', { thread: true, discover, logger });
  const role = new Promise((resolve) => provider.on('role', resolve));

  await until('both answers', () => JSON.stringify(lines).match(/no name server.*host:port: nonsense/) !== null);
  await Promise.all([open('b'), open('c')]);
  expect([await role, provider.role]).toEqual(['voter', 'voter']);
  expect(await provider.status()).toMatchObject({ nodeId: 'a' });
});

it('an error in the context of a log line of the thread arrives as an error with its code', async () => {
  const options = { dataDir: await freshDirectory(), shared: true } as const;
  const { logger, lines } = recordingLogger();
  const host = await closedAfterTest(Holdfast.open(options));
  // This port is in use when the other process takes over.
  const healthListen = await freeAddress();
  await closedAfterTest(Holdfast.open({ dataDir: await freshDirectory(), healthListen }));
  await closedAfterTest(Holdfast.open({ ...options, healthListen, logger, thread: true }));

  await host.close();

  const { context } = await until('the line', () => lines.find(({ text }) => text.includes('could not take over')));
  expect(context).toMatchObject({ err: { code: 'CONNECTION', cause: { code: 'EADDRINUSE' } } });
  expect(context).toEqual({ err: expect.any(ConnectionError) });
});
