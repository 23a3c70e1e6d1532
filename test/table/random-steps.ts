import * as fc from 'fast-check';
import type { Command } from '../../src/commands/index.ts';

/** A command, or an event that must not change the behaviour of the table. */
export type Step = Plan | 'checkpoint' | 'restart' | 'install';

/** A command that is completed during the run, because it depends on the existing sessions and holds. */
export interface Plan {
  readonly kind: Exclude<Command['kind'], 'begin-change' | 'complete-change'> | 'write' | 'again' | 'acquire-one';
  /** Random numbers that select sessions, names and options. */
  readonly picks: readonly [who: number, when: number, what: number, how: number];
  readonly stamp: number;
}

const plans = (kind: Plan['kind']) =>
  fc.record({
    kind: fc.constant(kind),
    picks: fc.tuple(fc.nat(999), fc.nat(999), fc.nat(999), fc.nat(999)),
    stamp: fc.nat(5_000),
  });

/** How often each kind of command occurs. */
type Weights = Readonly<Partial<Record<Plan['kind'], number>>>;

const everything = {
  started: 4,
  open: 6,
  close: 1,
  'abandon-session': 1,
  expire: 2,
  disconnected: 3,
  absent: 3,
  returned: 2,
  hosted: 2,
  'acquire-one': 2,
  acquire: 12,
  'acquire-all': 20,
  upgrade: 4,
  downgrade: 4,
  limit: 2,
  cancel: 8,
  confirm: 3,
  release: 10,
  abandon: 3,
  proclaim: 4,
  publish: 5,
  'result-over': 2,
  'time-passed': 3,
  guarded: 5,
  write: 16,
  begun: 5,
  extend: 2,
  'take-lease': 2,
  'extend-lease': 1,
  'release-lease': 1,
  overdue: 4,
  'delay-over': 6,
  'force-release': 4,
  'end-session': 1,
  'request-revoke': 1,
  steal: 3,
  'take-over': 8,
  'raise-level': 1,
  'raise-tokens': 2,
  'member-settings': 1,
  founders: 1,
  seal: 1,
  unseal: 1,
  again: 8,
} as const satisfies Weights;

/** Many owners that request more locks before they release any. */
const deadlocks: Weights = { open: 6, acquire: 4, 'acquire-all': 40, upgrade: 4, cancel: 1, release: 2 };

/** Many sessions that start and end. */
const transfers: Weights = {
  open: 8,
  close: 3,
  expire: 4,
  acquire: 4,
  'acquire-all': 30,
  upgrade: 4,
  downgrade: 2,
  cancel: 2,
  release: 3,
  proclaim: 2,
  guarded: 2,
  begun: 4,
  overdue: 3,
  'delay-over': 2,
  'force-release': 4,
  'take-over': 14,
  again: 4,
  abandon: 2,
  'abandon-session': 1,
};

/** Results of single flights, whose locks end in all possible ways. */
const flights: Weights = {
  open: 6,
  close: 1,
  expire: 2,
  acquire: 16,
  'acquire-all': 10,
  cancel: 3,
  release: 12,
  abandon: 2,
  publish: 24,
  disconnected: 3,
  absent: 3,
  returned: 2,
  'result-over': 10,
  'delay-over': 2,
  'force-release': 2,
  steal: 3,
  'take-over': 2,
  again: 5,
};

/** Queues for few locks, whose waiters lose their connections and return. */
const absences: Weights = {
  open: 8,
  expire: 1,
  disconnected: 12,
  absent: 10,
  returned: 4,
  hosted: 2,
  acquire: 6,
  'acquire-one': 30,
  'take-lease': 3,
  'release-lease': 3,
  'acquire-all': 6,
  limit: 1,
  cancel: 2,
  release: 14,
  guarded: 1,
  'delay-over': 3,
  'force-release': 10,
  steal: 1,
  'take-over': 1,
  again: 2,
};

const restarts = { weight: 3, arbitrary: fc.constantFrom<Step>('checkpoint', 'restart', 'install') };

const stepsOf = (weights: Weights): fc.Arbitrary<readonly Step[]> =>
  fc.array(fc.oneof(...plansOf(weights), restarts), { maxLength: 120, size: 'max' });

const plansOf = (weights: Weights) =>
  kindsOf(weights).map((kind) => ({ weight: weights[kind] ?? 0, arbitrary: plans(kind) }));

const kindsOf = (weights: Weights): readonly Plan['kind'][] =>
  Object.keys({ ...everything, again: 8 }).filter((kind): kind is Plan['kind'] => kind in weights);

/** Steps with all kinds of commands. */
export const randomSteps = stepsOf(everything);

/** Steps with sticky holds and transfers. */
export const transferSteps = stepsOf(transfers);

/** Steps with the commands of single flight. */
export const flightSteps = stepsOf(flights);

/** Steps with waiters that are passed over. */
export const absenceSteps = stepsOf(absences);

/** Steps with all time limits, and time records. */
export const limitSteps = stepsOf({
  ...transfers,
  close: 6,
  begun: 10,
  publish: 6,
  'result-over': 1,
  'time-passed': 12,
  'raise-level': 8,
});

/** Steps with leases, and with extensions of them and of other holds. */
export const leaseSteps = stepsOf({
  ...transfers,
  'take-over': 5,
  extend: 16,
  'take-lease': 20,
  'extend-lease': 20,
  'release-lease': 6,
  overdue: 10,
  'time-passed': 16,
  absent: 2,
  steal: 1,
});

/** Steps with waits that the mark passes, and that end in all possible ways. Begin them at level 7. */
export const waitSteps = stepsOf({
  open: 4,
  acquire: 20,
  'acquire-all': 12,
  upgrade: 3,
  limit: 2,
  cancel: 8,
  confirm: 24,
  release: 14,
  'force-release': 6,
  'take-over': 2,
  again: 10,
});

/** Steps that lead to deadlocks. */
export const deadlockSteps = stepsOf(deadlocks);
