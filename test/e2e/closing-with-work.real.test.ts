import { once } from 'node:events';
import { expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freeAddress } from '../support/ports.ts';
import { quick } from '../support/quick.ts';

it.each(['node', 'client'])(
  'a %s that closes serves its work until that has ended, and only then passes the lock on',
  async (kind) => {
    using directory = temporaryDirectory();
    const listen = await freeAddress();
    const closeTimeout = 120_000;
    await using node = await Holdfast.open({ ...quick, dataDir: directory.path, listen, closeTimeout });
    await using client = await Holdfast.connect({ endpoints: [listen], sessionTtl: quick.sessionTtl, closeTimeout });
    const [holder, rival] = kind === 'node' ? [node, client] : [client, node];
    const begun = Promise.withResolvers<void>();
    let seenByRival: unknown;
    const used = holder.createLock('invoices').use(async ({ signal }) => {
      begun.resolve();
      await once(signal, 'abort');
      seenByRival = await rival.tryAcquireLock('invoices');
    });
    await begun.promise;

    const outcomes = await Promise.allSettled([used, holder.close()]);

    expect(seenByRival).toBeNull();
    expect(outcomes).toMatchObject([{ reason: { code: 'LOCK_LOST', reason: 'closed' } }, { status: 'fulfilled' }]);
    await using successor = kind === 'node' ? await Holdfast.open({ ...quick, dataDir: directory.path }) : undefined;
    expect(await (successor ?? node).tryAcquireLock('invoices')).not.toBeNull();
  },
);
