import { describe, expect, it, onTestFinished } from 'vitest';
import { createTestCluster } from '../../../src/testing/public.ts';

async function loggingCluster() {
  const lines: { readonly fields: object; readonly text: string }[] = [];
  const ignore = (): void => undefined;
  const warn = (fields: object, text: string): void => {
    if (/(has|have) expired/.test(text)) lines.push({ fields, text });
  };
  const cluster = await createTestCluster({ nodes: 1, logger: { debug: ignore, info: ignore, warn, error: ignore } });
  onTestFinished(() => cluster.close());
  return { cluster, lines };
}

describe('the log of the leader', () => {
  it('names label, silence and locks of an expired session, with partitions in their own words', async () => {
    const { cluster, lines } = await loggingCluster();
    const worker = cluster.client('worker');
    let owned = 0;
    await cluster.settle(worker.acquireLock('re\u202eport'));
    const own = (_: unknown, stop: AbortSignal): Promise<unknown> => {
      owned += 1;
      return new Promise((resolve) => stop.addEventListener('abort', resolve));
    };
    worker
      .createPartitions('mailboxes', 4)
      .run({ own })
      .catch(() => undefined);
    await cluster.until(() => owned === 4);
    for (const name of ['a', 'b', 'c', 'd']) await cluster.settle(worker.acquireLock(name, { sticky: name === 'a' }));

    cluster.pause('worker');
    await cluster.advance(12_000);

    expect(lines).toMatchObject([{ fields: { label: 'worker', locks: 10, ttlMs: 10_000 } }]);
    expect(lines[0]?.text).toMatch(/^session \d+ of "worker" has expired: no heartbeat .* for 10(\.\d)? s, .* is 10 s/);
    expect(lines[0]?.text).toContain(
      'It held 10 locks: "re\\u{202e}port", its place as a worker of "mailboxes", "a", "b", 4 partitions of "mailboxes", and 2 more',
    );
  });

  it('has no line for a session that held nothing, or that was closed', async () => {
    const { cluster, lines } = await loggingCluster();
    const closing = cluster.client();
    await cluster.settle(closing.acquireLock('x'));
    await cluster.settle(closing.close());
    await cluster.settle(
      cluster
        .client('idle')
        .createLock('y')
        .use(async () => undefined),
    );

    cluster.pause('idle');
    await cluster.advance(12_000);

    expect(lines).toEqual([]);
  });

  it('has ten lines in a minute, and then one that counts the other sessions', async () => {
    const { cluster, lines } = await loggingCluster();
    const names = Array.from({ length: 13 }, (_, at) => `worker-${at}`);
    await cluster.settle(Promise.all(names.map((name) => cluster.client(name).acquireLock(name))));

    for (const name of names) cluster.pause(name);
    await cluster.advance(72_000);

    expect(lines).toHaveLength(11);
    expect(lines.at(-1)?.fields).toEqual({ sessions: 3, locks: 3 });
  });
});
