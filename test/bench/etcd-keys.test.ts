import { describe, expect, it, vi } from 'vitest';
import { openEtcd } from '../../bench/adapters/etcd.ts';

const written = vi.hoisted((): string[] => []);

// A client whose calls can be chained at will, and whose server grants every lock at once.
vi.mock('../../bench/adapters/package-at.ts', () => {
  const answers: Readonly<Record<PropertyKey, unknown>> = {
    grant: async () => 'lease',
    key: async () => undefined,
    commit: async () => ({ responses: [{}, { response_range: { kvs: [{ key: written.at(-1) }] } }] }),
    put: (key: string) => {
      written.push(key);
      return chain;
    },
  };
  const chain: object = new Proxy({}, { get: (_, name) => answers[name] ?? (() => chain) });
  function Etcd3(): object {
    return chain;
  }
  return { packageAt: () => ({ Etcd3 }) };
});

describe('the lock of etcd', () => {
  it('has a key for each open call, and reuses a released one', async () => {
    const client = await openEtcd({ kind: 'etcd', packages: '.', port: 0, ttlMs: 10_000 });

    const first = await client.acquire('a');
    await client.acquire('a');
    await first.release();
    await client.acquire('a');

    expect(written).toEqual(['a/lease-0', 'a/lease-1', 'a/lease-0']);
  });
});
