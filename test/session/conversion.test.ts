import { describe, expect, it } from 'vitest';
import type { Mode } from '../../src/commands/index.ts';
import type { ConversionOutcome } from '../../src/session/holds/conversion.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { acquireParams } from '../acquire-params.ts';
import { type Process, simulatedProcesses, ttlMs } from './process.ts';

/** Requests `x` for a process, and returns the hold after some time. */
const acquire = (process: Process, mode: Mode): { hold?: Hold } => {
  const asked: { hold?: Hold } = {};
  process.pool.acquire(
    acquireParams({ name: 'x', parts: [{ name: 'x', mode, permits: 1, limit: 0 }], waits: true, limitMs: undefined }),
    (outcome) => {
      if (outcome.kind === 'granted') asked.hold = outcome.hold;
    },
  );
  return asked;
};

const held = ({ hold }: { hold?: Hold }): Hold => {
  if (hold === undefined) throw new Error('not granted');
  return hold;
};

const labelOf = (outcome: ConversionOutcome): string =>
  outcome.kind === 'given-up' ? `given-up:${outcome.why.kind}:${outcome.outcome}` : outcome.kind;

const upgrade = { to: 'W', waits: true, limitMs: undefined } as const;

/** An upgradeable read together with another read. */
const setUp = () => {
  const { clock, cluster, process } = simulatedProcesses();
  const [one, other, third] = [process(), process(), process()];
  const reader = acquire(other, 'R');
  const upgradeable = acquire(one, 'U');
  clock.pass(10);
  const outcomes: string[] = [];
  const holders = () => cluster.table.views.inspect('x')?.holders.map(({ mode, token }) => [mode, token]) ?? [];
  return { clock, cluster, one, third, reader: held(reader), hold: held(upgradeable), outcomes, holders };
};

describe('an upgrade', () => {
  it('that was granted while being abandoned is undone: the hold stays upgradeable, under the new token', () => {
    const { clock, one, reader, hold, outcomes, holders } = setUp();
    const former = hold.token;
    one.gateway.losesAnswersTo = 2;
    const conversion = hold.convert(upgrade, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(10);
    reader.release(() => undefined);
    clock.pass(10);

    conversion.giveUp({ kind: 'timeout' });
    clock.pass(100);

    expect(outcomes).toEqual(['given-up:timeout:applied']);
    expect(hold.token).toBeGreaterThan(former);
    expect([hold.mode, hold.isHeld, hold.isConverting]).toEqual(['U', true, false]);
    expect(holders()).toEqual([['U', hold.token]]);
  });

  it('that is abandoned without an answer has an unknown outcome, and is undone once the cluster is reachable', () => {
    const { clock, one, reader, hold, outcomes, holders } = setUp();
    const conversion = hold.convert(upgrade, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(10);
    one.gateway.cut();
    reader.release(() => undefined);
    conversion.giveUp({ kind: 'timeout' });
    clock.pass(50);
    const earlierOutcomes = [...outcomes];

    one.gateway.heal();
    clock.pass(100);

    expect(earlierOutcomes).toEqual(['given-up:timeout:unknown']);
    expect(outcomes).toEqual(earlierOutcomes);
    expect(hold.mode).toBe('U');
    expect(holders()).toEqual([['U', hold.token]]);
  });

  it('that is granted while the hold is released is released with it, whatever its token', () => {
    const { clock, one, third, reader, hold, outcomes, holders } = setUp();
    one.gateway.losesAnswersTo = 2;
    hold.convert(upgrade, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(10);
    reader.release(() => undefined);
    clock.pass(10);

    hold.release((outcome) => outcomes.push(outcome.kind));
    clock.pass(100);
    const next = acquire(third, 'W');
    clock.pass(10);

    expect(outcomes).toEqual(['given-up:abort:applied', 'released']);
    expect(holders()).toEqual([['W', held(next).token]]);
  });

  it('is sent only after the previous conversion has settled, and a release only after both', () => {
    const { clock, one, third, reader, hold, outcomes, holders } = setUp();
    one.gateway.cut();
    hold.convert(upgrade, (outcome) => outcomes.push(labelOf(outcome))).giveUp({ kind: 'timeout' });
    clock.pass(50);
    hold.convert({ ...upgrade, limitMs: 20 }, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(50);
    hold.release((outcome) => outcomes.push(outcome.kind));
    reader.release(() => undefined);
    clock.pass(50);
    const earlierOutcomes = [...outcomes];

    one.gateway.heal();
    clock.pass(100);
    const next = acquire(third, 'W');
    clock.pass(10);

    expect(earlierOutcomes).toEqual(['given-up:timeout:unknown', 'given-up:timeout:not-applied']);
    expect(outcomes).toEqual([...earlierOutcomes, 'released']);
    expect(holders()).toEqual([['W', held(next).token]]);
  });

  it('fails with the loss of the hold when its session ends', () => {
    const { clock, one, hold, outcomes } = setUp();
    hold.convert(upgrade, (outcome) => outcomes.push(outcome.kind === 'failed' ? outcome.error.message : outcome.kind));
    clock.pass(10);

    one.gateway.cut();
    clock.pass(2 * ttlMs);

    expect(outcomes).toEqual([expect.stringContaining('lost')]);
    expect(hold.loss?.outcome).toBe('unknown');
    expect([hold.isHeld, hold.isConverting]).toEqual([false, false]);
  });
});

describe('a downgrade', () => {
  it('cancels a pending upgrade', () => {
    const { clock, reader, hold, outcomes, holders } = setUp();
    hold.convert(upgrade, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(10);

    hold.convert({ to: 'R', limitMs: ttlMs }, (outcome) => outcomes.push(labelOf(outcome)));
    clock.pass(10);

    expect(outcomes).toEqual(['given-up:abort:not-applied', 'granted']);
    expect(holders()).toEqual([
      ['R', reader.token],
      ['R', hold.token],
    ]);
  });

  it('takes effect at the call, before it reaches the cluster', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const writer = acquire(process(), 'W');
    clock.pass(10);
    const hold = held(writer);
    const { token } = hold;
    const outcomes: string[] = [];

    hold.convert({ to: 'R', limitMs: ttlMs }, (outcome) => outcomes.push(labelOf(outcome)));
    const modes = [hold.mode, cluster.table.views.inspect('x')?.holders[0]?.mode];
    clock.pass(10);

    expect(modes).toEqual(['R', 'W']);
    expect([hold.token, outcomes]).toEqual([token, ['granted']]);
    expect(cluster.table.views.inspect('x')?.holders).toMatchObject([{ mode: 'R', token }]);
  });
});
