import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Authority } from '../support/authority.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';

describe('three nodes with TLS', () => {
  let authority: Authority;
  let cluster: InProcessCluster;

  beforeAll(async () => {
    authority = new Authority();
    cluster = await InProcessCluster.start({ tls: authority });
  });
  afterAll(async () => {
    await cluster.stop();
    authority.remove();
  });

  it('grant a lock to a client with a certificate of their authority, and all of them know its holder', async () => {
    const { directory } = authority.issue('billing', { purposes: 'clientAuth' });
    const client = await cluster.connect({ tls: directory });

    await using lock = await client.acquireLock('invoices');

    expect(await Promise.all(cluster.nodes.map((node) => node.verify(lock)))).toEqual([true, true, true]);
  });

  it('refuse a client without TLS', async () => {
    await expect(cluster.connect({ tls: undefined })).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      message: expect.stringContaining('accepts only encrypted connections'),
    });
  });

  it('refuse a client with a certificate of another authority', async ({ onTestFinished }) => {
    const other = new Authority('Other authority');
    onTestFinished(() => other.remove());
    const { cert, key } = other.issue('billing');

    await expect(cluster.connect({ tls: { cert, key, ca: authority.ca } })).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      message: expect.stringContaining('its certificate is not trusted'),
    });
  });
});
