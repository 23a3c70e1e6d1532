import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../api/real-cluster.ts';
import { Authority } from './authority.ts';

describe('three nodes with TLS', () => {
  let authority: Authority;
  let cluster: RealCluster;

  beforeAll(async () => {
    authority = new Authority();
    cluster = await RealCluster.prepare();
    const opening = Object.keys(cluster.members).map((id) => {
      const { directory } = authority.issue(id, { names: [`URI:holdfast:node:${id}`, 'IP:127.0.0.1'] });
      return { id, options: { tls: directory, readyTimeout: 60_000 } };
    });
    await Promise.all(opening.map(({ id, options }) => cluster.open(id, options)));
  });
  afterAll(async () => {
    await cluster.stop();
    authority.remove();
  });

  it('grant a lock to a client with a certificate of their authority, and all of them know its holder', async () => {
    const { directory } = authority.issue('billing', { purposes: 'clientAuth' });
    const client = await cluster.connect(cluster.endpoints, { tls: directory, sessionTtl: 30_000 });

    await using lock = await client.acquireLock('invoices');

    expect(await Promise.all(cluster.nodes.map((node) => node.verify(lock)))).toEqual([true, true, true]);
  });

  it('refuse a client without TLS', async () => {
    await expect(cluster.connect()).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      message: expect.stringContaining('accepts only encrypted connections'),
    });
  });

  it('refuse a client with a certificate of another authority', async ({ onTestFinished }) => {
    const other = new Authority('Other authority');
    onTestFinished(() => other.remove());
    const { cert, key } = other.issue('billing');

    await expect(cluster.connect(cluster.endpoints, { tls: { cert, key, ca: authority.ca } })).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      message: expect.stringContaining('its certificate is not trusted'),
    });
  });
});
