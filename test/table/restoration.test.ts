import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defaultTableLimits, type Fact, type HoldFact, type RestorePart } from '../../src/commands/index.ts';
import { runs } from '../linearizability/runs.ts';
import { secretOf } from './choices.ts';
import { CommandGenerator } from './command-generator.ts';
import { Model } from './model/model.ts';
import { takeOver } from './operator-commands.ts';
import { randomSteps } from './random-steps.ts';
import {
  acquire,
  acquireWith,
  changeLimit,
  exclusive,
  guarded,
  nonceOf,
  rowsOf,
  TableHarness,
  tokenOf,
  withThreeSessions,
  writing,
} from './table-harness.ts';

const sticky = { secret: secretOf(0), sticky: true } as const;

const counters = (tokens = 9, versions = 4): Fact => ({ kind: 'counters', tokens, versions, succeeds: [nonceOf(7)] });

const hold = (given: Partial<HoldFact> = {}): HoldFact => ({
  kind: 'hold',
  name: 'x',
  token: 5,
  mode: 'X',
  permits: 1,
  limit: 0,
  owner: null,
  options: sticky,
  hasBegun: false,
  ...given,
});

const register = (name: string, token = 3): Fact => ({ kind: 'register', name, value: 'v', version: 4, token });

/** The parts of a restore, with the given number of facts in each. */
function partsOf(facts: readonly Fact[], size = 1, restore = nonceOf(1)): readonly RestorePart[] {
  const parts = Math.ceil(facts.length / size);
  return Array.from({ length: parts }, (_, part) => ({
    kind: 'restore',
    restore,
    part,
    parts,
    facts: facts.slice(part * size, (part + 1) * size),
  }));
}

function sealed(above = 0): TableHarness {
  const harness = new TableHarness();
  harness.apply({ kind: 'seal', above });
  return harness;
}

function restored(facts: readonly Fact[]): TableHarness {
  const harness = sealed();
  for (const part of partsOf(facts)) harness.apply(part);
  return harness;
}

const open = { kind: 'open', nonce: nonceOf(3), ttlMs: 10_000, home: undefined, label: 'somebody' } as const;

describe('a sealed cluster', () => {
  it('opens no session before it is unsealed, also after a restart', () => {
    const harness = sealed();
    expect(harness.apply(open)).toEqual([]);
    harness.restart();
    expect(harness.apply(open)).toEqual([]);

    harness.apply({ kind: 'unseal' });

    expect(harness.apply(open)).toMatchObject([{ kind: 'session-opened' }]);
  });

  it('starts tokens and register versions above the given token', () => {
    const harness = sealed(1_000);
    harness.apply({ kind: 'unseal' });
    const session = harness.open(1);
    const token = tokenOf(harness.ask(acquire([session, 1], 'x')));

    expect(token).toBe(1_001);
    expect(harness.ask(guarded({ name: 'x', token }, writing([session, 2], 'r', 'v')))).toEqual({
      kind: 'written',
      version: 1_001,
    });
  });

  it('cannot be created from a cluster that had a session or was unsealed', () => {
    const used = withThreeSessions();
    used.apply({ kind: 'seal', above: 0 });
    const unsealed = sealed();
    unsealed.apply({ kind: 'unseal' });
    unsealed.apply({ kind: 'seal', above: 0 });

    expect([used.table.isSealed, unsealed.table.isSealed]).toEqual([false, false]);
  });
});

describe('a restore', () => {
  it('continues above the token and version counters of the backup', () => {
    const harness = restored([counters(9, 4), register('r')]);
    harness.apply({ kind: 'unseal' });
    const session = harness.open(1);

    const token = tokenOf(harness.ask(acquire([session, 1], 'x')));
    expect(token).toBe(10);
    expect(harness.table.views.register('r')?.version).toBe(5);
    expect(harness.ask(guarded({ name: 'x', token }, writing([session, 2], 'r', 'w', 4)))).toMatchObject({
      kind: 'version-mismatch',
    });
  });

  it('keeps a sticky hold, which its ticket takes over with a higher token', () => {
    const harness = restored([counters(), hold()]);
    harness.apply({ kind: 'unseal' });
    const session = harness.open(1);

    expect(harness.ask(acquire([session, 1], 'x', false))).toEqual({ kind: 'busy' });
    const token = tokenOf(harness.ask(takeOver([session, 2], { name: 'x', secret: sticky.secret, token: 5 })));
    expect(token).toBeGreaterThan(9);
  });

  it('ignores duplicate parts, and does not complete if a part is missing', () => {
    const facts = [counters(), register('a'), register('b'), hold()];
    const twice = sealed();
    for (const part of partsOf(facts)) for (const each of [part, part]) twice.apply(each);
    expect(twice.table.seal).toMatchObject({ phase: 'restored', succeeds: [nonceOf(7)] });
    expect(twice.table.facts()).toEqual(restored(facts).table.facts());

    const gap = sealed();
    for (const part of partsOf(facts).filter((_, at) => at !== 2)) gap.apply(part);
    gap.apply({ kind: 'unseal' });
    expect(gap.table).toMatchObject({ isSealed: true, seal: { phase: 'restoring', part: 2 } });
  });

  it('that is started again discards the earlier parts', () => {
    const harness = sealed();
    for (const part of partsOf([counters(), register('a'), hold(), register('b')]).slice(0, 3)) harness.apply(part);

    for (const part of partsOf([counters(), register('c')], 2, nonceOf(2))) harness.apply(part);

    expect(harness.table.facts().others).toMatchObject([{ name: 'c' }]);
    expect(harness.table.seal.phase).toBe('restored');
  });

  it('is not completed by an unseal with the id of another restore', () => {
    const harness = restored([counters()]);
    harness.apply({ kind: 'unseal', restore: nonceOf(99) });
    expect(harness.table.isSealed).toBe(true);
    harness.apply({ kind: 'unseal', restore: harness.table.seal.restore });
    expect(harness.table.isSealed).toBe(false);
  });

  it('has no effect on a cluster that is open', () => {
    const harness = restored([counters()]);
    harness.apply({ kind: 'unseal' });
    const before = rowsOf(harness.table).filter(({ key }) => key !== 'm');

    for (const part of partsOf([counters(), register('a')], 2, nonceOf(2))) harness.apply(part);

    expect(rowsOf(harness.table).filter(({ key }) => key !== 'm')).toEqual(before);
  });

  it.each<[string, readonly Fact[], RegExp]>([
    ['a register twice', [register('a'), register('a')], /a register "a" already/],
    ['a token above the counter', [register('a', 2 ** 40)], /above the counter/],
    ['two holds that exclude each other', [hold(), hold({ token: 6 })], /excludes it/],
    ['the same token twice', [hold(), hold({ name: 'y' })], /token 5 already/],
    ['holds in the wrong order', [hold({ mode: 'R', token: 6 }), hold({ mode: 'R' })], /higher token/],
    ['another kind of lock', [hold(), hold({ mode: 'R', token: 6 })], /kind exclusive/],
  ])('is refused with %s, and leaves nothing', (_what, facts, refusal) => {
    const harness = restored([counters(), register('first'), ...facts]);

    expect(harness.table.seal).toMatchObject({ phase: 'sealed', refusal: expect.stringMatching(refusal) });
    expect(harness.table.facts().others).toEqual([]);
  });
});

it('every table can be backed up and restored, with checkpoints and restarts between the parts', async () => {
  await fc.assert(
    fc.property(randomSteps, fc.integer({ min: 1, max: 5 }), fc.func(fc.boolean()), (steps, size, restarts) => {
      const harness = new TableHarness();
      const model = new Model(defaultTableLimits);
      const generator = new CommandGenerator(model);
      for (const step of steps) {
        if (typeof step === 'string') continue;
        const command = generator.write(step);
        harness.apply(command, step.stamp);
        model.apply(step.stamp, command);
      }
      const { counters: before, others } = harness.table.facts();

      const next = sealed();
      for (const part of partsOf([before, ...others], size)) {
        next.apply(part);
        if (restarts(part.part)) next.restart();
      }

      expect(next.table.seal).toMatchObject({ phase: 'restored', refusal: null });
      const withoutVersion = (fact: Fact) => ('version' in fact ? { ...fact, version: 0 } : fact);
      expect(next.table.facts().others.map(withoutVersion)).toEqual(others.map(withoutVersion));
      next.checkpoint();
      const written = [...next.disk].sort(([a], [b]) => (a < b ? -1 : 1));
      expect(written).toEqual(rowsOf(next.table).map(({ key, value }) => [key, value]));
    }),
    { numRuns: runs(100) },
  );
});

it('the limit that was set for a semaphore is kept', () => {
  const harness = withThreeSessions();
  harness.ask(changeLimit([1, 1], 's', 3));
  harness.ask(acquireWith(sticky, 'ann', [1, 2], exclusive('x')));

  const { counters: before, others } = harness.table.facts();
  expect(restored([before, ...others]).table.views.inspect('s')?.limit).toBe(3);
});
