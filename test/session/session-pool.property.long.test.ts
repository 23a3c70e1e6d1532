import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Hold } from '../../src/session/holds/hold.ts';
import type { PendingCall } from '../../src/session/requests/reply-handler.ts';
import { acquireParams } from '../acquire-params.ts';
import { drifting, type VirtualClock } from '../api/virtual-clock.ts';
import { runs } from '../linearizability/runs.ts';
import type { InstantCluster } from './instant-cluster.ts';
import { Process, simulatedProcesses } from './process.ts';

const names = ['x', 'y'];
const ttlMs = 2_000;

type Step =
  | { readonly kind: 'acquire'; readonly who: number; readonly name: string; readonly limitMs: number | undefined }
  | { readonly kind: 'release' | 'give-up'; readonly who: number; readonly which: number }
  | { readonly kind: 'cut' | 'heal' | 'lose-beats' | 'pass-beats' | 'look'; readonly who: number }
  | { readonly kind: 'jump' }
  | { readonly kind: 'pass'; readonly ms: number };

const who = fc.nat({ max: 2 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('acquire' as const),
      who,
      name: fc.constantFrom(...names),
      limitMs: fc.option(fc.nat({ max: 3_000 }), { nil: undefined }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constantFrom('release' as const, 'give-up' as const),
      who,
      which: fc.nat({ max: 9 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constantFrom(
        'cut' as const,
        'heal' as const,
        'lose-beats' as const,
        'pass-beats' as const,
        'look' as const,
      ),
      who,
    }),
  },
  { weight: 1, arbitrary: fc.constant({ kind: 'jump' as const }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.nat({ max: 900 }) }) },
);

/** A process whose clock is slightly faster or slower than that of the cluster. */
class Actor extends Process {
  readonly acquisitions: PendingCall[] = [];
  readonly holds: Hold[] = [];
  settled = 0;

  request(name: string, limitMs: number | undefined): void {
    const acquisition = this.pool.acquire(acquireParams({ name, waits: true, limitMs }), (outcome) => {
      this.settled += 1;
      if (outcome.kind === 'granted') {
        // A lock is never returned after it was lost.
        expect(outcome.hold.isHeld).toBe(true);
        this.holds.push(outcome.hold);
      }
    });
    this.acquisitions.push(acquisition);
  }
}

class SimulatedProcesses {
  readonly #simulated = simulatedProcesses(ttlMs);
  readonly clock: VirtualClock = this.#simulated.clock;
  readonly cluster: InstantCluster = this.#simulated.cluster;
  readonly actors: readonly Actor[] = [1, 0.93, 1.07].map(
    (rate) => new Actor(this.cluster, drifting(this.clock, rate), ttlMs),
  );

  take(one: Step): void {
    if (one.kind === 'pass') return this.pass(one.ms);
    if (one.kind === 'jump') return this.clock.jump({ wallMs: 3_000 });
    const actor = this.actors[one.who];
    if (actor === undefined) return;
    switch (one.kind) {
      case 'acquire':
        return actor.request(one.name, one.limitMs);
      case 'release':
        return actor.holds[one.which]?.release(() => undefined);
      case 'give-up':
        return actor.acquisitions[one.which]?.giveUp({ kind: 'abort', reason: 'test' });
      case 'cut':
        return actor.gateway.cut();
      case 'heal':
        return actor.gateway.heal();
      case 'lose-beats':
      case 'pass-beats':
        actor.gateway.losesBeats = one.kind === 'lose-beats';
        return;
      case 'look':
        for (const hold of actor.holds) void hold.isHeld;
        return;
      default:
        one satisfies never;
    }
  }

  pass(ms: number): void {
    for (let left = ms; left > 0; left -= 25) {
      this.clock.pass(Math.min(left, 25));
      this.checkExclusion();
    }
  }

  checkExclusion(): void {
    for (const name of names) {
      const held = this.actors.flatMap(({ holds }) => holds.filter((hold) => hold.name === name && hold.isHeld));
      if (held.length > 1) expect.fail(`${name} has ${held.length} holders`);
    }
  }

  /** Restores all connections, and waits until all requests have ended. */
  calm(): void {
    for (const { gateway } of this.actors) {
      gateway.losesBeats = false;
      gateway.heal();
    }
    this.pass(4 * ttlMs);
  }
}

describe('sessions under any sequence of disconnections, losses and cancellations', () => {
  it('never hold one lock twice at the same time, and leave no orphaned grant', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const processes = new SimulatedProcesses();
        for (const one of steps) processes.take(one);
        processes.calm();

        const known = processes.actors.flatMap(({ holds }) =>
          holds.filter((hold) => hold.isHeld).map((hold) => hold.token),
        );
        const inTable = names.flatMap((name) => processes.cluster.table.views.inspect(name)?.holders ?? []);
        expect(inTable.map((holder) => holder.token).sort()).toEqual([...known].sort());
      }),
      { numRuns: runs(50) },
    );
  });

  it('settle every acquire that has a timeout', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const processes = new SimulatedProcesses();
        for (const one of steps) processes.take(one.kind === 'acquire' ? { ...one, limitMs: one.limitMs ?? 500 } : one);
        processes.pass(2 * ttlMs);

        for (const actor of processes.actors) expect(actor.settled).toBe(actor.acquisitions.length);
      }),
      { numRuns: runs(40) },
    );
  });
});
