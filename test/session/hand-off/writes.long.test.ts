import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { LockHandle } from '../../../src/index.ts';
import { createTestCluster } from '../../../src/testing/public.ts';
import { runs } from '../../linearizability/runs.ts';

const stories = fc.record({
  seed: fc.nat(),
  networkDelay: fc.constantFrom(0, 1, 20),
  place: fc.constantFrom('client', 'node'),
  /** What each caller does with its write. */
  writes: fc.array(fc.constantFrom('awaits', 'leaves', 'leaves', 'aborts'), { minLength: 2, maxLength: 30 }),
  fault: fc.option(fc.record({ kind: fc.constantFrom('kill', 'isolate'), at: fc.integer({ min: 0, max: 300 }) })),
});

it('with localHandOff, no write of an earlier turn takes effect after the read of a later one', async () => {
  const property = fc.asyncProperty(stories, async ({ seed, networkDelay, place, writes, fault }) => {
    await using cluster = await createTestCluster({ seed, networkDelay });
    const leader = cluster.leader ?? 'a';
    const follower = cluster.nodeIds.find((id) => id !== leader) ?? 'b';
    const provider = place === 'client' ? cluster.client() : cluster.node(follower);
    const [lock, counter] = [provider.createLock('x'), provider.createRegister('counter')];
    /** Whether each write that was answered found the register as its turn had read it. */
    const answers: Promise<boolean | undefined>[] = [];
    const increment = async (guard: LockHandle, way: string): Promise<void> => {
      const { version = 0, value = '0' } = (await counter.get()) ?? {};
      const abort = new AbortController();
      const write = counter.compareAndSet(version, String(Number(value) + 1), { guard, signal: abort.signal }).then(
        ({ written }) => written,
        () => undefined,
      );
      answers.push(write);
      if (way === 'awaits') await write;
      if (way === 'aborts') abort.abort();
    };

    const turns = Promise.allSettled(
      writes.map((way) => lock.use({ localHandOff: true }, (guard) => increment(guard, way))),
    );
    if (fault !== null) {
      await cluster.advance(fault.at);
      cluster[fault.kind](leader);
    }
    await cluster.settle(turns);

    const written = await cluster.settle(Promise.all(answers));
    expect(written).not.toContain(false);
    if (fault === null) expect(written.filter(Boolean)).toHaveLength(writes.filter((way) => way !== 'aborts').length);
  });

  await fc.assert(property, { numRuns: runs(60) });
});
