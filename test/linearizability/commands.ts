import * as fc from 'fast-check';

/** A command of a client, or a fault. `node` is taken modulo the number of nodes. */
export type Command = { readonly node: number } & (
  | {
      readonly kind: 'acquire';
      readonly lock: number;
      readonly waits: boolean;
      readonly limitMs: number | undefined;
      /** The mode or the number of permits, for locks that are not exclusive. */
      readonly how?: number | undefined;
      /** The owner of the request, and whether the request is reentrant. */
      readonly owner?: number | undefined;
      readonly reenters?: boolean | undefined;
    }
  | {
      readonly kind: 'acquire-all';
      /** The requested locks as bits. */
      readonly locks: number;
      readonly how: number;
      readonly waits: boolean;
      readonly limitMs: number | undefined;
      readonly owner: number | undefined;
    }
  | { readonly kind: 'upgrade'; readonly which: number; readonly waits: boolean; readonly limitMs: number | undefined }
  | { readonly kind: 'downgrade'; readonly which: number; readonly to: 'U' | 'R' }
  | { readonly kind: 'limit'; readonly permits: number }
  /** An owner acquires a lock again that it holds. */
  | { readonly kind: 'enter'; readonly which: number }
  | { readonly kind: 'release'; readonly which: number }
  | { readonly kind: 'inspect'; readonly lock: number; readonly isLocal: boolean }
  | {
      readonly kind: 'lease';
      readonly call: 'tryAcquire' | 'extend' | 'release';
      readonly id: string;
      readonly ms: number;
    }
  | { readonly kind: 'extend'; readonly which: number; readonly ms: number }
  | { readonly kind: 'close' }
  | { readonly kind: 'pass'; readonly ms: number }
  | { readonly kind: 'kill' | 'restart' | 'isolate' | 'pause' | 'resume' | 'heal' }
  | { readonly kind: 'cut'; readonly other: number }
  | { readonly kind: 'slow-disk'; readonly ms: number }
);

/** The conditions of a simulation and its commands. All are plain records, so that fast-check can shrink them. */
export interface Scenario {
  readonly seed: number;
  readonly nodes: number;
  readonly linkMs: number;
  readonly ttlMs: number;
  readonly checkpoints: boolean;
  readonly commands: readonly Command[];
  /** The kind of the second lock. The first one is always exclusive. By default the second one is exclusive, too. */
  readonly kind?: 'rw' | 'semaphore' | undefined;
  /** Uses four locks: two exclusive ones, a reader-writer lock and a semaphore. */
  readonly isMixed?: boolean | undefined;
  /** The first lock is also leased, and all other holds have a `maxHold`. */
  readonly hasLeases?: boolean | undefined;
}

const node = fc.nat({ max: 2 });
const lock = fc.nat({ max: 1 });
const kind = <K extends Command['kind']>(...names: readonly K[]): fc.Arbitrary<K> => fc.constantFrom(...names);

const request = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      kind: kind('acquire'),
      node,
      lock,
      waits: fc.boolean(),
      limitMs: fc.option(fc.integer({ min: 1, max: 2_000 }), { nil: undefined }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: kind('release'), node: fc.constant(0), which: fc.nat({ max: 9 }) }) },
  { weight: 2, arbitrary: fc.record({ kind: kind('inspect'), node, lock, isLocal: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('close'), node }) },
);

const pass = fc.record({ kind: kind('pass'), node: fc.constant(0), ms: fc.integer({ min: 1, max: 1_500 }) });

const fault = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: kind('kill', 'restart', 'isolate', 'pause', 'resume', 'heal'), node }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('cut'), node, other: node }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('slow-disk'), node, ms: fc.integer({ min: 1, max: 400 }) }) },
);

const command: fc.Arbitrary<Command> = fc.oneof(
  { weight: 6, arbitrary: request },
  { weight: 3, arbitrary: pass },
  { weight: 2, arbitrary: fault },
);

export const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.nat({ max: 1_000_000 }),
  nodes: fc.constantFrom(3, 1),
  linkMs: fc.constantFrom(1, 5, 30),
  ttlMs: fc.constantFrom(1_500, 4_000),
  checkpoints: fc.boolean(),
  commands: fc.array(command, { maxLength: 50, size: 'max' }),
});

/** Scenarios in which the second lock is a reader-writer lock or a semaphore. */
export const lockKindScenarios: fc.Arbitrary<Scenario> = fc
  .record({
    scenario: scenarios,
    kind: fc.constantFrom('rw', 'semaphore'),
    how: fc.iterator(fc.nat({ max: 11 }), { minLength: Number.POSITIVE_INFINITY }),
  })
  .map(({ scenario, kind: second, how }) => ({
    ...scenario,
    kind: second,
    commands: scenario.commands.map((one) => (one.kind === 'acquire' ? { ...one, how: how.next().value } : one)),
  }));

const limitMs = fc.option(fc.integer({ min: 1, max: 2_000 }), { nil: undefined });
const owner = fc.option(fc.nat({ max: 2 }), { nil: undefined, freq: 2 });
const how = fc.nat({ max: 11 });

/** Requests for locks of all kinds, with or without an owner. */
const asking: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: kind('acquire'),
      node,
      lock: fc.constantFrom(0, 1, 1, 1, 2, 3),
      waits: fc.boolean(),
      limitMs,
      how,
      owner,
      reenters: fc.boolean(),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: kind('acquire-all'),
      node,
      locks: fc.integer({ min: 1, max: 15 }),
      how,
      waits: fc.boolean(),
      limitMs,
      owner,
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: kind('upgrade'), node, which: how, waits: fc.boolean(), limitMs }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: kind('downgrade'),
      node,
      which: how,
      to: fc.constantFrom<'U' | 'R'>('U', 'R'),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: kind('enter'), node: fc.constant(0), which: how }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('limit'), node, permits: fc.integer({ min: 1, max: 4 }) }) },
  { weight: 4, arbitrary: fc.record({ kind: kind('release'), node: fc.constant(0), which: how }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: kind('inspect'), node, lock: fc.nat({ max: 3 }), isLocal: fc.boolean() }),
  },
);

const mixed: fc.Arbitrary<Command> = fc.oneof(
  { weight: 8, arbitrary: asking },
  { weight: 3, arbitrary: pass },
  { weight: 2, arbitrary: fault },
);

const leasing: fc.Arbitrary<Command> = fc.record({
  kind: kind('lease'),
  node,
  call: fc.constantFrom('tryAcquire', 'tryAcquire', 'extend', 'extend', 'release'),
  id: fc.constantFrom('ann', 'ann', 'bob'),
  ms: fc.integer({ min: 100, max: 3_000 }),
});

const withLeases: fc.Arbitrary<Command> = fc.oneof(
  { weight: 5, arbitrary: leasing },
  { weight: 2, arbitrary: fc.record({ kind: kind('extend'), node, which: how, ms: fc.constantFrom(1_000, 3_000) }) },
  { weight: 2, arbitrary: pass },
  // A read does not show whose a lease is.
  { weight: 7, arbitrary: command.filter((each) => each.kind !== 'inspect') },
);

/** Scenarios with leases, and with holds that are extended. */
export const leaseScenarios: fc.Arbitrary<Scenario> = fc
  .record({ scenario: scenarios, commands: fc.array(withLeases, { minLength: 20, maxLength: 60, size: 'max' }) })
  .map(({ scenario, commands }) => ({ ...scenario, commands, hasLeases: true }));

/** Scenarios with locks of all kinds, requested one at a time or together. */
export const mixedScenarios: fc.Arbitrary<Scenario> = fc
  .record({ scenario: scenarios, commands: fc.array(mixed, { minLength: 20, maxLength: 60, size: 'max' }) })
  .map(({ scenario, commands }) => ({ ...scenario, commands, isMixed: true }));
