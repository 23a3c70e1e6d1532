import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { HoldfastProvider } from '../../../src/index.ts';
import { answerMs } from '../../../src/session/index.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';
import { closeTimeoutMs } from '../../../src/testing/test-hosts.ts';
import { runs } from '../../linearizability/runs.ts';
import { adapterKinds, kinds, kindsWithOptions } from './kinds.ts';

const allKinds = { ...kinds, ...adapterKinds };

/** A virtual timer rings up to a nanosecond early. */
const clockResolutionMs = 1e-6;

const ms = (max: number) => fc.integer({ min: 0, max });

const stories = fc.record({
  seed: fc.nat(),
  networkDelay: fc.constantFrom(0, 1, 20),
  sessionTtl: fc.constantFrom(1_000, 3_000, 10_000),
  place: fc.constantFrom('client', 'follower', 'leader'),
  lockDelay: fc.constantFrom(0, 700),
  /** All times count from the start of the work. */
  closesAt: fc.oneof(ms(500), ms(15_000)),
  gracePeriod: fc.oneof(fc.constant(0), ms(1_500)),
  /** From `close` on. The work ignores its signal. */
  worksFor: fc.oneof(ms(closeTimeoutMs), ms(4_000), fc.constantFrom('awaits close', 'for ever')),
  throws: fc.boolean(),
  fault: fc.option(
    fc.record({ kind: fc.constantFrom('kill leader', 'isolate', 'pause'), beforeClose: ms(2_000), lasts: ms(4_000) }),
    { freq: 2 },
  ),
});

type Story = typeof stories extends fc.Arbitrary<infer T> ? T : never;

/** Runs the actions at their times, in milliseconds from now. */
async function play(cluster: TestCluster, actions: [at: number, run: () => unknown][]): Promise<void> {
  const start = cluster.now;
  for (const [at, run] of actions.toSorted(([one], [other]) => one - other)) {
    await cluster.advance(Math.max(0, start + at - cluster.now));
    run();
  }
}

function holderOf(cluster: TestCluster, { place }: Story): { host: string; provider: HoldfastProvider } {
  if (place === 'client') return { host: 'holder', provider: cluster.client('holder') };
  const host = cluster.nodeIds.find((id) => (id === cluster.leader) === (place === 'leader')) ?? 'a';
  return { host, provider: cluster.node(host) };
}

/** The start and the end of the fault. The leader is killed for no longer than the others last. */
function faultOf(cluster: TestCluster, host: string, kind: string): [() => void, () => void] {
  if (kind === 'isolate') return [() => cluster.isolate(host), () => cluster.heal()];
  if (kind === 'pause') return [() => cluster.pause(host), () => cluster.resume(host)];
  const victim = cluster.leader ?? 'a';
  return [() => cluster.kill(victim), () => void cluster.restart(victim).catch(() => undefined)];
}

/** A holder works, and closes while a rival waits. Returns when things happened, in virtual milliseconds. */
async function tell(kind: string, story: Story) {
  const { seed, networkDelay, sessionTtl, closesAt, gracePeriod, worksFor, fault } = story;
  await using cluster = await createTestCluster({ nodes: 5, seed, networkDelay, sessionTtl });
  const { host, provider } = holderOf(cluster, story);
  const run = allKinds[kind] ?? expect.unreachable();
  const times: Partial<Record<'begun' | 'aborted' | 'settled' | 'close' | 'closed' | 'fault' | 'rival', number>> = {};
  const note = (what: keyof typeof times) => (): void => {
    times[what] ??= cluster.now;
  };
  const end = Promise.withResolvers<void>();
  const work = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
    note('begun')();
    signal.addEventListener('abort', note('aborted'));
    await end.promise.finally(note('settled'));
    if (story.throws) throw new Error('the work has failed');
  };
  run(provider, work, { lockDelay: story.lockDelay }).catch(() => undefined);
  await cluster.until(() => times.begun !== undefined);
  const rival = cluster.client('rival');
  const contend = async (): Promise<void> => {
    while (times.rival === undefined) await run(rival, note('rival')).catch(() => cluster.advance(0));
  };
  // A job or flight that succeeds leaves its rival nothing to do.
  const isShared = kind === 'oncePerTick' || kind === 'singleFlight';
  const contended = isShared ? run(rival, note('rival')).catch(() => undefined) : contend();
  const close = (): void => {
    note('close')();
    const closed = provider.close({ gracePeriod }).then(note('closed'));
    if (worksFor === 'awaits close') end.resolve(closed);
  };
  const actions: [number, () => unknown][] = [[closesAt, close]];
  if (typeof worksFor === 'number') actions.push([closesAt + worksFor, end.resolve]);
  if (fault !== null) {
    const [begin, heal] = faultOf(cluster, host, fault.kind);
    const at = Math.max(0, closesAt + closeTimeoutMs - fault.beforeClose);
    actions.push([at, note('fault')], [at, begin], [at + fault.lasts, heal]);
  }
  await play(cluster, actions);
  await cluster.settle(contended);
  await cluster.until(() => times.closed !== undefined);
  return times;
}

it.each(Object.keys(allKinds))(
  '%s: no next holder starts before the work has settled, is overdue or has lost its lock',
  async (kind) => {
    const property = fc.asyncProperty(stories, async (story) => {
      const {
        rival = Infinity,
        settled = Infinity,
        aborted = Infinity,
        close = 0,
        closed = 0,
        fault = Infinity,
      } = await tell(kind, story);

      const overdue = close + story.gracePeriod + closeTimeoutMs;
      // A session outlives the start of a fault by its TTL, less the time between two heartbeats.
      const mayBeLost = fault + story.sessionTtl / 2;
      const delay = (kind in kindsWithOptions ? story.lockDelay : 0) - clockResolutionMs;
      // Without a fault, the holder has its lock until the work has settled, and a loss before that starts the delay then.
      if (story.fault === null && aborted < settled && settled < overdue)
        expect(rival).toBeGreaterThanOrEqual(settled + delay);
      if (rival >= settled) return;
      // A node that restarts ends its sessions at once.
      const isKilled = story.fault?.kind === 'kill leader' && story.place === 'leader';
      expect(rival).toBeGreaterThanOrEqual(Math.min(overdue, isKilled ? fault : mayBeLost) + delay);
      // A paused process runs no timers.
      if (story.fault?.kind === 'pause') return;
      expect(aborted).toBeLessThanOrEqual(Math.min(rival, close + story.gracePeriod));
      expect(closed).toBeLessThanOrEqual(overdue + answerMs);
    });

    await fc.assert(property, { numRuns: runs(24) });
  },
);
