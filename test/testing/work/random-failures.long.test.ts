import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { silentLogger } from '../../../src/platform/index.ts';
import { createTestCluster } from '../../../src/testing/public.ts';
import { runs } from '../../linearizability/runs.ts';
import { adapterKinds, type Held, kinds } from './kinds.ts';

const allKinds = { ...kinds, ...adapterKinds };

const ms = (max: number) => fc.integer({ min: 0, max });

const stories = fc.record({
  seed: fc.nat(),
  networkDelay: fc.constantFrom(0, 1, 20),
  lockDelay: fc.constantFrom(0, 700),
  /** Whether the other branch has read the signal before the work throws. */
  readsEarly: fc.boolean(),
  /** All times count from the start of the work. */
  throwsAt: fc.oneof(ms(50), ms(3_000)),
  fault: fc.option(fc.record({ kind: fc.constantFrom('kill leader', 'isolate', 'close'), at: ms(3_000) }), { freq: 3 }),
});

it.each(Object.keys(allKinds))(
  '%s: when work throws, no branch that obeys its signal takes a step beside the next holder',
  async (kind) => {
    const run = allKinds[kind] ?? expect.unreachable();
    const property = fc.asyncProperty(
      stories,
      async ({ seed, networkDelay, lockDelay, readsEarly, throwsAt, fault }) => {
        await using cluster = await createTestCluster({
          seed,
          networkDelay,
          sessionTtl: 2_000,
          logger: { ...silentLogger },
        });
        const [holder, rival] = [cluster.client('holder'), cluster.client('rival')];
        const failing = Promise.withResolvers<void>();
        let branch: Held | undefined;
        const work = (held: Held): Promise<unknown> => {
          branch ??= readsEarly ? { signal: held.signal } : held;
          return Promise.all([new Promise(() => undefined), failing.promise]);
        };
        run(holder, work, { lockDelay }).catch(() => undefined);
        await cluster.until(() => branch !== undefined);
        let wouldStep: boolean | undefined;
        const contend = async (): Promise<void> => {
          while (wouldStep === undefined)
            await run(rival, () => (wouldStep ??= branch?.signal.aborted === false)).catch(() => cluster.advance(0));
        };
        const contended = contend();
        const faults = {
          'kill leader': () => cluster.kill(cluster.leader ?? 'a'),
          isolate: () => cluster.isolate('holder'),
          close: () => void holder.close(),
        };
        const actions = [{ at: throwsAt, act: () => failing.reject(new Error('one row is invalid')) }];
        if (fault !== null) actions.push({ at: fault.at, act: faults[fault.kind] });
        const start = cluster.now;

        for (const { at, act } of actions.toSorted((one, other) => one.at - other.at)) {
          await cluster.advance(Math.max(0, start + at - cluster.now));
          act();
        }
        await cluster.settle(contended);

        expect(wouldStep).toBe(false);
      },
    );

    await fc.assert(property, { numRuns: runs(12) });
  },
);
