import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { acquireParams } from '../../acquire-params.ts';
import { drifting } from '../../api/virtual-clock.ts';
import { runs } from '../../linearizability/runs.ts';
import { Process, simulatedProcesses } from '../process.ts';

const ttlMs = 2_000;

const actions = ['release', 'cut', 'heal', 'lose-beats', 'pass-beats', 'force-release', 'request-revoke'] as const;

type Step =
  | { readonly kind: 'ask'; readonly who: number; readonly limitMs: number | undefined }
  | { readonly kind: 'give-up'; readonly who: number; readonly which: number }
  | { readonly kind: (typeof actions)[number]; readonly who: number }
  | { readonly kind: 'jump' }
  | { readonly kind: 'pass'; readonly ms: number };

const who = fc.nat({ max: 2 });
const limitMs = fc.option(fc.nat({ max: 3_000 }), { nil: undefined });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('ask' as const), who, limitMs }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('give-up' as const), who, which: fc.nat({ max: 9 }) }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('release' as const), who }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom(...actions), who }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'jump' as const }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.nat({ max: 900 }) }) },
);

interface Caller {
  readonly id: number;
  isSettled: boolean;
  giveUp(): void;
}

/** A process whose callers all share their holds of `x`. */
class Actor {
  readonly process: Process;
  readonly callers: Caller[] = [];
  /** The callers that held the lock, in order. */
  readonly turns: { readonly id: number; readonly hold: Hold }[] = [];

  constructor(process: Process) {
    this.process = process;
  }

  ask(limit: number | undefined): void {
    const caller: Caller = { id: this.callers.length, isSettled: false, giveUp: () => waiting.giveUp(aborted) };
    this.callers.push(caller);
    const params = acquireParams({ name: 'x', waits: true, limitMs: limit });
    const waiting = this.process.pool.acquireShared(params, (outcome) => {
      expect(caller.isSettled).toBe(false);
      caller.isSettled = true;
      if (outcome.kind === 'granted') this.#granted(caller.id, outcome.hold);
    });
  }

  release(): void {
    this.turns.at(-1)?.hold.release(() => undefined);
  }

  #granted(id: number, hold: Hold): void {
    expect(hold.isHeld).toBe(true);
    const former = this.turns.at(-1);
    this.turns.push({ id, hold });
    if (former === undefined) return expect(hold.turn).toBe(1);
    expect(former.hold.isHeld).toBe(false);
    // First come, first served, whatever was lost in between.
    expect(id).toBeGreaterThan(former.id);
    const isSameHold = hold.token === former.hold.token;
    if (!isSameHold) expect(hold.token).toBeGreaterThan(former.hold.token);
    expect(hold.turn).toBe(isSameHold ? former.hold.turn + 1 : 1);
  }
}

const aborted = { kind: 'abort', reason: 'test' } as const;

const by = { actor: 'test', reason: '' };

class Fixture {
  readonly #simulated = simulatedProcesses(ttlMs);
  readonly actors: readonly Actor[];
  /** Tokens of holds that were released by force. Their holders are notified late. */
  readonly #forced = new Set<number>();

  constructor() {
    const { cluster, clock } = this.#simulated;
    this.actors = [1, 0.93, 1.07].map((rate) => new Actor(new Process(cluster, drifting(clock, rate), ttlMs)));
  }

  take(one: Step): void {
    if (one.kind === 'pass') return this.pass(one.ms);
    if (one.kind === 'jump') return this.#simulated.clock.jump({ wallMs: 3_000 });
    const actor = this.actors[one.who];
    if (actor === undefined) return;
    const { gateway, pool } = actor.process;
    switch (one.kind) {
      case 'ask':
        return actor.ask(one.limitMs);
      case 'give-up':
        return actor.callers[one.which]?.giveUp();
      case 'release':
        return actor.release();
      case 'cut':
      case 'heal':
        return gateway[one.kind]();
      case 'lose-beats':
      case 'pass-beats':
        gateway.losesBeats = one.kind === 'lose-beats';
        return;
      case 'force-release':
      case 'request-revoke': {
        const [token] = this.#simulated.holders('x');
        if (token === undefined) return;
        if (one.kind === 'force-release') this.#forced.add(token);
        return void pool.run({ body: { kind: one.kind, name: 'x', token, ...by }, undone: '' }, () => undefined);
      }
      default:
        one satisfies never;
    }
  }

  pass(ms: number): void {
    for (let left = ms; left > 0; left -= 25) {
      this.#simulated.clock.pass(Math.min(left, 25));
      const turns = this.actors.flatMap((actor) => actor.turns.slice(-2));
      const held = turns.filter(({ hold }) => hold.isHeld && !this.#forced.has(hold.token));
      expect(held.length).toBeLessThanOrEqual(1);
    }
  }

  /** Without further faults, everybody has the lock for a moment. */
  drain(): void {
    for (const { process } of this.actors) {
      process.gateway.losesBeats = false;
      process.gateway.heal();
    }
    for (let round = 0; round < 300 && !this.isOver; round += 1) {
      for (const actor of this.actors) actor.release();
      this.pass(50);
    }
  }

  get isOver(): boolean {
    const isSettled = this.actors.every(({ callers }) => callers.every((caller) => caller.isSettled));
    const isQuiet = this.actors.every(({ process }) => process.pool.openRequests === 0);
    return isSettled && isQuiet && this.#simulated.holders('x').length === 0;
  }
}

/** The lock is free at the end, while the former holder's acknowledgement of the revocation is still on its way. */
const unacknowledgedRevocation: Step[] = [
  { kind: 'ask', who: 0, limitMs: undefined },
  { kind: 'pass', ms: 3 },
  { kind: 'force-release', who: 1 },
  { kind: 'pass', ms: 4 },
];

describe('callers that use local hand-off, under any sequence of disconnections, losses and cancellations', () => {
  it('hold the lock one at a time and in order, and no caller is left waiting', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const fixture = new Fixture();
        for (const one of steps) fixture.take(one);
        fixture.drain();

        expect(fixture.isOver).toBe(true);
      }),
      { numRuns: runs(60), examples: [[unacknowledgedRevocation]] },
    );
  });
});
