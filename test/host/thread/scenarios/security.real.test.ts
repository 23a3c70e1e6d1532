import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type ConnectOptions, Holdfast, PermissionDeniedError } from '../../../../src/index.ts';
import { Authority } from '../../../support/authority.ts';
import { freeAddress } from '../../../support/ports.ts';
import { closedAfterTest, freshDirectory, metricIn, openNode, recordingLogger } from '../threads.ts';

const token = 'a-secret-token-of-the-billing-service';

const rulesFor = (names: string) => ({
  tokens: { billing: `sha256:${createHash('sha256').update(token).digest('hex')}` },
  rules: [{ who: 'billing', acquire: [names] }],
});

it('a node and a client in threads enforce TLS and permissions, and reload reads both again', async () => {
  const [authority, stranger] = [new Authority(), new Authority('Another authority')];
  onTestFinished(() => [authority, stranger].forEach((each) => void each.remove()));
  const [folder, listen] = [await freshDirectory(), await freeAddress()];
  const [tls, auth] = [join(folder, 'tls'), join(folder, 'auth.json')];
  const issue = (days: number) => authority.issue('a', { days, names: ['URI:holdfast:node:a', 'IP:127.0.0.1'] }, tls);
  issue(1);
  writeFileSync(auth, JSON.stringify(rulesFor('old/*')));
  const { logger, lines } = recordingLogger();
  const node = await openNode({ dataDir: join(folder, 'data'), nodeId: 'a', listen, tls, auth, logger });
  const connect = (options: Partial<ConnectOptions>) =>
    closedAfterTest(Holdfast.connect({ endpoints: [listen], token, readyTimeout: 1_000, ...options }));
  const expiry = (): number => Number(metricIn(node.metrics(), 'holdfast_node_certificate_expiry_timestamp_seconds'));
  const client = await connect({ tls: { ca: authority.ca }, thread: true, readyTimeout: 20_000 });
  const before = expiry();

  await expect(connect({})).rejects.toThrow();
  await expect(connect({ tls: { ca: stranger.ca }, thread: true })).rejects.toThrow();
  await expect(connect({ tls: { ca: authority.ca }, token: 'wrong' })).rejects.toThrow();
  await client.createLock('old/x').use(() => undefined);
  await expect(client.acquireLock('new/x')).rejects.toBeInstanceOf(PermissionDeniedError);

  issue(10);
  writeFileSync(auth, JSON.stringify(rulesFor('new/*')));
  await node.reload();

  await client.createLock('new/x').use(() => undefined);
  await expect(client.acquireLock('old/x')).rejects.toBeInstanceOf(PermissionDeniedError);
  await expect.poll(expiry).toBeGreaterThan(before + 86_400);

  writeFileSync(auth, 'nonsense');
  await node.reload();

  expect(JSON.stringify(lines.at(-1))).toContain('auth');
  await client.createLock('new/y').use(() => undefined);
});

it('a node in a thread enforces rules that are given as an object', async () => {
  const listen = await freeAddress();
  await openNode({ listen, auth: rulesFor('own/*'), insecure: true });
  const client = await closedAfterTest(Holdfast.connect({ endpoints: [listen], token }));

  await client.createLock('own/x').use(() => undefined);
  await expect(client.acquireLock('other')).rejects.toBeInstanceOf(PermissionDeniedError);
});
