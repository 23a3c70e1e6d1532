import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Command, defaultTableLimits, type HoldOptions, type TableEvent } from '../../../src/commands/index.ts';
import type { RowTuple, TableReader } from '../../../src/table/index.ts';
import { runs } from '../../linearizability/runs.ts';
import { names, registerNames, secretOf } from '../choices.ts';
import { CommandGenerator } from '../command-generator.ts';
import { takeOver } from '../operator-commands.ts';
import {
  absenceSteps,
  deadlockSteps,
  flightSteps,
  leaseSteps,
  limitSteps,
  randomSteps,
  type Step,
  transferSteps,
  waitSteps,
} from '../random-steps.ts';
import { acquireWith, nonceOf, read, readUpgradeable, rowsOf, TableHarness, upgrade } from '../table-harness.ts';
import { Model } from './model.ts';
import type { ModelClaim } from './model-claims.ts';
import { quotasOf } from './model-quotas.ts';

const tightResults = { resultsMax: 1, resultBytesMax: 20 };

const tight = {
  holdsPerSessionMax: 2,
  waitersPerSessionMax: 1,
  answersPerSessionMax: 4,
  lossesPerSessionMax: 2,
  sessionsMax: 4,
  earlySessionsMax: 3,
  locksMax: 2,
  stickyMax: 1,
  leasesMax: 1,
  nodesMax: 2,
  registersMax: 2,
  registerBytesMax: 20,
  ...tightResults,
};

/** Runs the steps on the table and the model, and compares their events and final states. */
function live(steps: readonly Step[], limits: Partial<typeof tight>): void {
  const { harness, model } = runSteps(steps, limits, (actual, expected) => expect(actual).toEqual(expected));
  expectSame(harness, model);
  harness.checkpoint();
  const written = [...harness.disk].sort(([a], [b]) => (a < b ? -1 : 1));
  expect(written).toEqual(rowsOf(harness.table).map(({ key, value }) => [key, value]));
}

/** All events of the table for these steps. The model is used only to generate the commands. */
const eventsFor = (steps: readonly Step[], limits: Partial<typeof tight>): readonly TableEvent[] =>
  runSteps(steps, limits, () => {}).harness.events;

function runSteps(
  steps: readonly Step[],
  limits: Partial<typeof tight>,
  compare: (actual: unknown, expected: unknown) => void,
): { readonly harness: TableHarness; readonly model: Model } {
  const harness = new TableHarness(limits);
  const allLimits = { ...defaultTableLimits, ...limits };
  const model = new Model(allLimits);
  const generator = new CommandGenerator(model);
  for (const step of steps) {
    if (step === 'checkpoint') harness.checkpoint();
    else if (step === 'restart') harness.restart();
    else if (step === 'install') harness.restart(adopted(harness));
    else {
      const command = generator.write(step);
      compare(harness.apply(command, step.stamp), model.apply(step.stamp, command));
      compare(resultsOf(harness), expectedResultsOf(model));
      compare(limitTexts(limitsIn(harness)), limitTexts(model.timeLimits));
      compare(JSON.stringify(harness.table.views.quotas()), JSON.stringify(quotasOf(model, allLimits)));
    }
  }
  return { harness, model };
}

const limitsIn = ({ table: { timeLimits } }: TableHarness) =>
  Array.from(timeLimits.running, (limit) => ({
    ...limit,
    serial: undefined,
    remainingMs: timeLimits.remainingMsOf(limit),
  }));

/** The table merges extensions and the model does not, so only the time that remains of all is compared. */
const limitTexts = (limits: readonly Omit<Model['timeLimits'][number], 'of'>[]): readonly string[] =>
  limits
    .map(({ endedBy, name, token, ms, remainingMs, extensions, extensionMs }) =>
      extensions === 0
        ? `${endedBy} ${name} ${token}: ${remainingMs} of ${ms}`
        : `${name} ${token}: ${Math.max(remainingMs ?? ms, extensionMs)} after ${extensions} extensions`,
    )
    .sort();

/** No event shows that a result has ended, so the results are compared after each command. */
const resultsOf = ({ table: { views } }: TableHarness): unknown =>
  names.flatMap((name) => {
    const result = views.result(name);
    return result === undefined ? [] : [{ name, ...result }];
  });

const expectedResultsOf = ({ results }: Model): unknown =>
  names.flatMap((name) => {
    const { value, token, keepMs } = results.at(name) ?? {};
    return keepMs === undefined ? [] : [{ name, value, token, isKept: keepMs > 0 }];
  });

/** Replaces the table and the data on disk by a snapshot. */
function adopted(harness: TableHarness): readonly RowTuple[] {
  const rows = rowsOf(harness.table);
  harness.disk.clear();
  for (const { key, value } of rows) if (value !== undefined) harness.disk.set(key, value);
  return rows;
}

interface Shown {
  readonly owner: string | null | undefined;
  readonly metadata?: string | null;
  readonly sticky?: boolean;
  readonly options?: HoldOptions | undefined;
}

function expectSame({ table }: TableHarness, model: Model): void {
  const { views } = table;
  expect(table.level).toBe(model.level);
  expectSamePresence(views, model);
  for (const name of names) {
    const seen = views.inspect(name);
    const shown = (one: Pick<ModelClaim, 'session' | 'mode' | 'permits'> & Shown) => [
      one.session,
      one.mode,
      one.permits,
      one.owner ?? null,
      one.metadata ?? one.options?.metadata ?? null,
      one.sticky ?? one.options?.sticky === true,
    ];
    expect(seen?.holders.map((holder) => [holder.token, holder.entries, ...shown(holder)]) ?? []).toEqual(
      model.holdersOf(name).map((claim) => [claim.token, claim.entries, ...shown(claim)]),
    );
    expect(seen?.queue.map((waiter) => [waiter.sequence, ...shown(waiter)]) ?? []).toEqual(
      model.queueOf(name).map((claim) => [claim.sequence, ...shown(claim)]),
    );
    for (let token = 1; token <= model.tokens; token += 1) {
      expect(views.isCurrent({ name, token })).toBe(model.holdersOf(name).some((claim) => claim.token === token));
    }
    for (const waiter of model.queueOf(name)) {
      const places = model.groupOf(waiter).map((part) => 1 + model.queueOf(part.name).indexOf(part));
      expect(views.positionOf(waiter.session, waiter.sequence)).toBe(Math.max(...places));
    }
    expect(seen?.lockDelay ?? null).toBe(model.delays.byName.get(name)?.ms ?? null);
    expect(seen?.kind).toBe(model.kindAt(name));
    if (seen?.kind === 'semaphore') expect(seen.limit).toBe(model.limitOf(name));
  }
  for (const name of registerNames) {
    const { value, version, token } = model.registers.at(name) ?? {};
    expect(views.register(name)).toEqual(value === undefined ? undefined : { value, version, token });
  }
  expect([...views.sessionIds()].map((id) => [id, views.session(id)?.version, views.session(id)?.mark])).toEqual(
    model.sessions.map(({ id, version, mark }) => [id, version, mark]),
  );
  for (const { id } of model.sessions) {
    expect(views.takenFrom(id)).toEqual(model.lossesOf(id).map(({ session: _, ...taken }) => taken));
  }
  for (const { session, sequence, answer } of model.answers) {
    expect(views.answerOf(session, sequence)).toEqual(answer);
  }
  expect([views.counts().tokens, table.time]).toEqual([model.tokens, model.time]);
}

function expectSamePresence(views: TableReader, model: Model): void {
  const shown = { present: undefined, disconnected: 'keeps-turn', absent: 'passed-over' };
  for (const name of names) {
    expect(views.inspect(name)?.queue.map(({ disconnected }) => disconnected) ?? []).toEqual(
      model.queueOf(name).map((waiter) => shown[model.presenceOf(waiter)]),
    );
    expect(views.hasWaiters(name)).toBe(model.inTurn(name) !== undefined);
  }
  for (const { id, presence, open, host } of model.sessions) {
    expect(views.hostOf(id)).toEqual(open.home ?? host);
    expect([views.presenceOf(id), views.isWaiting(id)]).toEqual([presence, model.requestsWaiting(id) > 0]);
  }
  const marked = model.sessions.filter(({ presence }) => presence !== 'present');
  expect(new Set(views.markedSessions())).toEqual(new Set(marked.map(({ id }) => id)));
}

/** A short description of an event. */
function labelOf(event: TableEvent): string {
  switch (event.kind) {
    case 'answered':
      if (event.answer.kind === 'deadlock') return `deadlock of ${Math.min(event.answer.cycle.length, 3)}`;
      if (event.answer.kind === 'fenced' && event.answer.highest > 0) return 'fenced in the register';
      if (event.answer.kind === 'written' && event.answer.version === 0) return 'deleted';
      if (event.answer.kind === 'granted' && event.answer.terms !== undefined) return 'taken over';
      return event.answer.kind === 'limit-exceeded' ? event.answer.limit : event.answer.kind;
    case 'session-ended':
      return event.by === undefined ? `ended ${event.end}` : 'ended by an operator';
    case 'lost':
      if (event.reason === 'handed-over') return event.session === 0 ? "nobody's handed over" : 'handed over';
      if (event.by !== undefined) return event.session === 0 ? "nobody's lost by force" : 'lost by force';
      return event.reason === undefined ? 'lost' : `lost ${event.reason}`;
    case 'session-refused':
      return `refused ${event.reason}`;
    case 'started':
      return event.isCurrent ? 'started' : 'not started';
    default:
      return event.kind;
  }
}

const allLabels = [
  'started',
  'not started',
  'session-opened',
  'refused limit-exceeded',
  'refused superseded',
  'refused mismatch',
  'ended closed',
  'ended expired',
  'ended superseded',
  'ended unknown',
  'granted',
  'released',
  'lost',
  'queued',
  'busy',
  'cancelled',
  'already-granted',
  'not-held',
  'stale',
  'mismatch',
  'session-expired',
  'converted',
  'proclaimed',
  'downgraded',
  'limit-changed',
  'wrong-mode',
  'kind-mismatch',
  'semaphore-limit',
  'deadlock of 1',
  'fenced',
  'fenced in the register',
  'written',
  'deleted',
  'version-mismatch',
  'queue-full',
  'begun',
  'lost overdue',
  'delayed',
  'orphaned',
  'taken over',
  'handed over',
  "nobody's handed over",
  "nobody's lost by force",
  'ended by an operator',
  'lost by force',
  'force-released',
  'revoke-requested',
  'session-closed',
  'not-closed',
];

const everyLimit = [
  'holds per session',
  'waiters per session',
  'answers per session',
  'locks',
  'registers',
  'bytes of registers',
  'sticky holds',
  'ms of session TTL under its maxHold',
];

const everyFateOfResults = [
  'published and kept',
  'published',
  'published beyond the quota',
  'fenced',
  'wrong-mode',
  'busy',
  'results',
  'bytes of results',
  'ended and removed',
  'ended under its lock',
  'end of another result',
  'removed with its lock',
];

/** Describes what each command does to results. */
function fatesOfResults(steps: readonly Step[], limits: Partial<typeof tight>): readonly string[] {
  const model = new Model({ ...defaultTableLimits, ...limits });
  const generator = new CommandGenerator(model);
  return steps.flatMap((step) => {
    if (typeof step === 'string') return [];
    const command = generator.write(step);
    const before = model.results.all.map((result) => ({ ...result }));
    const last = model.apply(step.stamp, command).at(-1);
    if (command.kind === 'publish' && last?.kind === 'answered') {
      if (last.answer.kind !== 'published') return [labelOf(last)];
      if (last.answer.keepMs > 0) return ['published and kept'];
      return [command.keepMs > 0 ? 'published beyond the quota' : 'published'];
    }
    const isRemoved = model.results.all.length < before.length;
    if (command.kind !== 'result-over') return isRemoved ? ['removed with its lock'] : [];
    const kept = before.find(({ name, keepMs }) => name === command.name && keepMs > 0);
    if (kept === undefined) return [];
    if (kept.token !== command.token) return ['end of another result'];
    return [isRemoved ? 'ended and removed' : 'ended under its lock'];
  });
}

const everyFateOfAbsence = [
  'keeps its turn at a free lock',
  'passed by a waiter',
  'passed by a new request',
  'passed by a request that does not wait',
  'granted at its return',
  'granted because its owner asked for more',
  'restart at a free lock',
  'install at a free lock',
];

/** Describes what each step does to the waiters that are not granted because of their session's mark. */
function fatesOfAbsence(steps: readonly Step[]): readonly string[] {
  const model = new Model(defaultTableLimits);
  const generator = new CommandGenerator(model);
  return steps.flatMap((step) => {
    const firsts = names.flatMap((name) => model.queueOf(name).slice(0, 1));
    const marked = firsts.filter((waiter) => model.presenceOf(waiter) !== 'present');
    if (typeof step === 'string')
      return marked.some((waiter) => model.isOpen(waiter)) ? [`${step} at a free lock`] : [];
    const command = generator.write(step);
    const events = model.apply(step.stamp, command);
    return marked.flatMap((waiter) => {
      if (!model.claims.includes(waiter) || command.kind === 'steal' || command.kind === 'take-over') return [];
      if (waiter.token !== undefined) {
        return command.kind === 'returned' ? 'granted at its return' : 'granted because its owner asked for more';
      }
      if (model.inTurn(waiter.name) === waiter) return model.isOpen(waiter) ? 'keeps its turn at a free lock' : [];
      if (!events.some((event) => event.kind === 'granted' && event.name === waiter.name)) return [];
      if (!('waits' in command)) return 'passed by a waiter';
      return command.waits ? 'passed by a new request' : 'passed by a request that does not wait';
    });
  });
}

/** Describes what each command does to the usage of quotas. */
function changesOfQuotas(steps: readonly Step[], limits: Partial<typeof tight>): readonly string[] {
  const model = new Model({ ...defaultTableLimits, ...limits });
  const generator = new CommandGenerator(model);
  return steps.flatMap((step) => {
    if (typeof step === 'string') return [];
    const before = quotasOf(model, defaultTableLimits);
    model.apply(step.stamp, generator.write(step));
    return quotasOf(model, defaultTableLimits).flatMap(({ quota, used }, at) => {
      const change = used - (before[at]?.used ?? 0);
      return change === 0 ? [] : `${quota} ${change > 0 ? 'rise' : 'fall'}`;
    });
  });
}

const everyCycle = ['deadlock of 1', 'deadlock of 2', 'deadlock of 3'];

// There is no timeout, because the duration depends only on the machine.
describe('the table and a naive model of it', { timeout: 600_000 }, () => {
  it('have the same events for any commands, restarts and snapshots', async () => {
    await fc.assert(
      fc.property(randomSteps, (steps) => {
        live(steps, {});
      }),
      { numRuns: runs(80) },
    );
  });

  it('agree on sticky holds and transfers', async () => {
    await fc.assert(
      fc.property(transferSteps, fc.boolean(), (steps, isTight) => {
        live(steps, isTight ? tight : {});
      }),
      { numRuns: runs(80) },
    );
  });

  it('agree on the results of single flights', async () => {
    await fc.assert(
      fc.property(flightSteps, fc.boolean(), (steps, isTight) => {
        live(steps, isTight ? tightResults : {});
      }),
      { numRuns: runs(80) },
    );
  });

  it('agree on waiters whose processes are disconnected', async () => {
    await fc.assert(
      fc.property(absenceSteps, fc.boolean(), (steps, isTight) => {
        live(steps, isTight ? tight : {});
      }),
      { numRuns: runs(150) },
    );
  });

  it('agree on a take-over that ends an upgrade and grants the waiter behind it', () => {
    const harness = new TableHarness();
    const model = new Model(defaultTableLimits);
    const secret = secretOf(0);
    const steps: readonly Command[] = [
      ...[1, 2, 3].map((n) => ({ kind: 'open', nonce: nonceOf(n), ttlMs: 1_000, home: undefined, label: '' }) as const),
      acquireWith({ secret }, undefined, [1, 1], readUpgradeable('r')),
      acquireWith({ metadata: '' }, undefined, [3, 1], read('r')),
      upgrade([1, 2], { name: 'r', token: 1 }),
      acquireWith({ metadata: '' }, undefined, [3, 2], read('r')),
      takeOver([2, 1], { name: 'r', secret }),
    ];

    const actual = steps.map((command) => harness.apply(command, 1));

    expect(actual).toEqual(steps.map((command) => model.apply(1, command)));
    expect(actual.at(-1)?.filter(({ kind }) => kind === 'granted')).toHaveLength(2);
  });

  it('agree under tight limits', async () => {
    await fc.assert(
      fc.property(randomSteps, (steps) => {
        live(steps, tight);
      }),
      { numRuns: runs(80) },
    );
  });

  it('are driven to every answer and every limit by the generated commands', async () => {
    const sequences = await samplesOf([randomSteps, transferSteps], { numRuns: 300, seed: 4 });

    expect(missing([...allLabels, ...everyLimit], 5, sequences, [tight, {}])).toEqual([]);
  });

  it('are driven to every answer to a publication, and to every end of a result', async () => {
    const sequences = await fc.sample(flightSteps, { numRuns: 300, seed: 6 });

    expect(missing(everyFateOfResults, 5, sequences, [tightResults], fatesOfResults)).toEqual([]);
  });

  it('are driven to everything that can happen to a disconnected waiter', async () => {
    const sequences = await fc.sample(absenceSteps, { numRuns: 300, seed: 7 });

    expect(missing(everyFateOfAbsence, 5, sequences, [{}], fatesOfAbsence)).toEqual([]);
  });

  it('are driven to raise and lower the usage of every quota', async () => {
    const sequences = [
      ...(await samplesOf([leaseSteps, flightSteps], { numRuns: 50, seed: 4 })),
      ...(await samplesOf([randomSteps, transferSteps], { numRuns: 300, seed: 4 })),
    ];
    const changes = new TableHarness().table.views.quotas().flatMap(({ quota }) => [`${quota} rise`, `${quota} fall`]);

    // Node ids are never forgotten.
    expect(missing(changes, 5, sequences, [tight, {}], changesOfQuotas)).toEqual(['node_ids fall']);
  });

  it('are driven to deadlock cycles of one, two and more steps', async () => {
    const sequences = await fc.sample(deadlockSteps, { numRuns: 200, seed: 5 });

    expect(missing(everyCycle, 3, sequences, [{}])).toEqual([]);
  });
});

async function samplesOf<T>(sources: readonly fc.Arbitrary<T>[], settings: fc.Parameters<T>): Promise<readonly T[]> {
  return (await Promise.all(sources.map((source) => fc.sample(source, settings)))).flat();
}

/** The descriptions that occur less often than required. Stops as soon as there are none. */
function missing(
  labels: readonly string[],
  times: number,
  sequences: readonly (readonly Step[])[],
  limits: readonly Partial<typeof tight>[],
  labelsOf = (steps: readonly Step[], some: Partial<typeof tight>): readonly string[] =>
    eventsFor(steps, some).map(labelOf),
): readonly string[] {
  const left = new Map(labels.map((label) => [label, times]));
  for (const steps of sequences) {
    for (const label of limits.flatMap((some) => labelsOf(steps, some))) {
      const count = left.get(label) ?? 0;
      if (count > 1) left.set(label, count - 1);
      else left.delete(label);
    }
    if (left.size === 0) break;
  }
  return [...left.keys()];
}

describe('leases and extensions', { timeout: 600_000 }, () => {
  it('are those of the model, through time records, restarts and snapshots', async () => {
    await fc.assert(
      fc.property(leaseSteps, fc.boolean(), (steps, isTight) =>
        live(steps, isTight ? { leasesMax: 1, locksMax: 3 } : {}),
      ),
      { numRuns: runs(200) },
    );
  });

  it('are driven to every answer and every end', async () => {
    const fates = [
      ...['leased', 'busy', 'kind-mismatch', 'leases'].map((answer) => `take-lease ${answer}`),
      ...['extended', 'unbounded', 'not-held'].map((answer) => `extend ${answer}`),
      'extend-lease leased',
      'extend-lease not-held',
      'release-lease released',
      'release-lease not-held',
      'overdue released',
      'overdue before an extension',
    ];
    expect(
      missing(fates, 5, await fc.sample(leaseSteps, { numRuns: 300, seed: 1 }), [{ leasesMax: 1 }], fatesOfLeases),
    ).toEqual([]);
  });
});

function fatesOfLeases(steps: readonly Step[], limits: Partial<typeof tight>): readonly string[] {
  const model = new Model({ ...defaultTableLimits, ...limits });
  const generator = new CommandGenerator(model);
  return steps.flatMap((step) => {
    if (typeof step === 'string') return [];
    const command = generator.write(step);
    const fates = model.apply(step.stamp, command).map((event) => `${command.kind} ${labelOf(event)}`);
    const isKept =
      command.kind === 'overdue' &&
      model.holdersOf(command.name).some(({ token, hasBegun }) => hasBegun && token === command.token);
    return isKept ? ['overdue before an extension'] : fates;
  });
}

describe('time limits', () => {
  it('are those of the model, through time records, restarts and a raise of the level', async () => {
    await fc.assert(
      fc.property(limitSteps, (steps) => live(steps, {})),
      { numRuns: runs(300) },
    );
  });

  it('of each kind are counted down by random commands, and orphans begin in both ways', async () => {
    const reached = new Set<string>();
    for (const steps of await fc.sample(limitSteps, { numRuns: 600, seed: 1 })) {
      const model = new Model(defaultTableLimits);
      const generator = new CommandGenerator(model);
      for (const step of steps.filter((each) => typeof each !== 'string')) {
        const command = generator.write(step);
        const unbegun = model.claims.filter(({ hasBegun }) => !hasBegun);
        model.apply(step.stamp, command);
        if (unbegun.some(({ hasBegun }) => hasBegun)) reached.add(`begun by ${command.kind}`);
        for (const { endedBy, ms, remainingMs = ms } of model.timeLimits) if (remainingMs < ms) reached.add(endedBy);
      }
    }

    expect([...reached]).toEqual(
      expect.arrayContaining(['overdue', 'delay-over', 'result-over', 'begun by close', 'begun by raise-level']),
    );
  });
});

describe('waits that the mark passes', () => {
  const toLevel7: Step = { kind: 'raise-level', picks: [0, 0, 6, 0], stamp: 1 };
  const atLevel7 = waitSteps.map((steps) => [toLevel7, ...steps]);

  it('keep the answers that the model keeps, through restarts and snapshots', async () => {
    await fc.assert(
      fc.property(atLevel7, fc.boolean(), (steps, isTight) => {
        const { harness, model } = runSteps(steps, isTight ? tight : {}, (actual, expected) =>
          expect(actual).toEqual(expected),
        );
        harness.restart();

        expect(rowsOf(harness.table).filter(({ key }) => key.startsWith('x'))).toHaveLength(model.answers.length);
        for (const { session, sequence, answer } of model.answers) {
          expect(harness.table.views.answerOf(session, sequence)).toEqual(answer);
        }
      }),
      { numRuns: runs(200) },
    );
  });

  it('end with grants and refusals in random commands, and are then confirmed', async () => {
    const reached = new Set<string>();
    for (const steps of await fc.sample(atLevel7, { numRuns: 300, seed: 1 })) {
      const model = new Model(defaultTableLimits);
      const generator = new CommandGenerator(model);
      const passed = () =>
        model.answers.filter(({ session, sequence }) => sequence <= (model.session(session)?.mark ?? 0));
      for (const step of steps.filter((each) => typeof each !== 'string')) {
        const [command, before] = [generator.write(step), passed()];
        model.apply(step.stamp, command);
        for (const { answer } of passed()) reached.add(answer.kind);
        if (before.some((old) => !model.answers.includes(old))) reached.add(`deleted by ${command.kind}`);
      }
    }

    expect([...reached]).toEqual(expect.arrayContaining(['queued', 'granted', 'cancelled', 'deleted by confirm']));
  });
});
