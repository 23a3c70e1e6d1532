import { expect, it } from 'vitest';
import { VirtualTime } from '../../src/testing/index.ts';
import { BareMajority } from './bare-majority.ts';
import { InvariantChecker } from './invariant-checker.ts';
import { LogWriter } from './log-writer.ts';
import { VoterChanges } from './voter-changes.ts';

it('I7 lets a member drop a committed entry only before the term of the commit', () => {
  const checker = new InvariantChecker();
  const entries = [
    { index: 1, term: 3, chain: 7 },
    { index: 2, term: 5, chain: 8 },
  ];
  const log = { at: (index: number) => entries[index - 1], chainAt: (index: number) => entries[index - 1]?.chain };
  const configuration = { voters: [], outgoing: [], learners: [] };
  checker.committed(
    { self: 'a', role: 'leader', term: 5, commitIndex: 2, configuration } as never,
    log as never,
    configuration,
  );

  expect(() => checker.truncated('b', entries[0] as never, 4)).not.toThrow();
  expect(() => checker.truncated('b', entries[0] as never, 5)).toThrow('I7');
});

/** More steps than L7 allows without progress. */
const steps = 400;

interface SlowMember {
  readonly lastIndex: number;
  readonly storedAt: (step: number) => number;
  readonly appliedAt?: (step: number) => number;
  readonly groupCommit?: boolean;
  /** What a leader outside the majority has on its disk. Default: the member itself leads. */
  readonly leaderStoredAt?: ((step: number) => number) | undefined;
  readonly leaderBaseAt?: (step: number) => number;
  readonly leaderLastAt?: (step: number) => number;
  readonly isWriting?: boolean;
}

/** Checks L7 for one member whose leader serves only after all steps. */
function checkMajority({
  lastIndex,
  storedAt,
  appliedAt = () => 0,
  groupCommit = true,
  leaderStoredAt,
  leaderBaseAt = () => 0,
  leaderLastAt = () => lastIndex,
  isWriting = true,
}: SlowMember): void {
  const last = { term: 1, index: storedAt(0) };
  const status = { lastIndex, configuration: { voters: [], outgoing: [], learners: [] } };
  const member = { id: 'a', member: { id: 'a' }, status, disk: { isWriting, log: { last } } };
  const time = { now: 0 };
  const up: unknown[] = [];
  const onApplied: ((member: string, entry: object) => void)[] = [];
  let step = 0;
  const simulation = {
    time,
    up,
    conditions: { seed: 1, electionTimeout: 1_000, disk: { groupCommit } },
    processes: new Map([['a', member]]),
    get leader() {
      if (leaderStoredAt === undefined) return member;
      const disk = { isWriting, log: { base: { index: leaderBaseAt(step) }, last: { index: leaderStoredAt(step) } } };
      return { status: { lastIndex: leaderLastAt(step) }, disk };
    },
    onApplied,
    checker: { count: () => undefined },
    runUntil: (at: number) => {
      step += 1;
      time.now = at;
      last.index = storedAt(step);
      for (const listener of onApplied) listener('a', { kind: 'commands', index: appliedAt(step) });
      if (step === steps) up.push({ status: { role: 'leader', term: 2 } });
    },
  };
  const nemesis = { freeze: () => undefined, heal: () => undefined, isGone: () => false };
  const workload = { write: (_leader: unknown, done: (isDone: boolean) => void) => done(true) };
  new BareMajority(simulation as never, nemesis as never, workload as never).check();
}

it.each([
  ['replaces a long uncommitted log', steps, 0],
  ['stores a long log that was only in memory', 0, steps],
])('L7 sees progress while a member %s', (_, onDisk, lastIndex) => {
  expect(() => checkMajority({ lastIndex, storedAt: (step) => (step === 0 ? onDisk : step) })).not.toThrow();
});

it('L7 takes the writes of a leader outside the majority for progress only while it stores its backlog without group commit', () => {
  const backlog = {
    lastIndex: steps,
    storedAt: () => steps,
    appliedAt: (step: number) => step,
    leaderStoredAt: (step: number) => step,
    groupCommit: false,
  };

  expect(() => checkMajority(backlog)).not.toThrow();
  // The others had committed most of the backlog before one of them was cut off from the leader.
  expect(() => checkMajority({ ...backlog, appliedAt: () => steps - 1 })).not.toThrow();
  expect(() => checkMajority({ ...backlog, groupCommit: true })).toThrow('L7');
  // The backlog is committed, and the write of a new entry waits behind its compactions.
  const compacts = {
    ...backlog,
    appliedAt: () => steps,
    leaderStoredAt: () => steps,
    leaderLastAt: () => steps + 1,
    leaderBaseAt: (step: number) => step,
  };
  expect(() => checkMajority(compacts)).not.toThrow();
  expect(() => checkMajority({ ...compacts, groupCommit: true })).toThrow('L7');
  expect(() => checkMajority({ ...compacts, leaderBaseAt: () => 1 })).toThrow('L7');
  expect(() => checkMajority({ ...compacts, leaderBaseAt: (step) => steps + step })).toThrow('L7');
  expect(() => checkMajority({ ...compacts, leaderStoredAt: () => steps + 1 })).toThrow('L7');
  expect(() => checkMajority({ ...compacts, leaderLastAt: () => steps })).toThrow('L7');
  for (const stored of [1, steps - 1, steps])
    expect(() => checkMajority({ ...backlog, leaderStoredAt: () => stored })).toThrow('L7');
  expect(() => checkMajority({ ...backlog, appliedAt: () => 1 })).toThrow('L7');
  expect(() => checkMajority({ ...backlog, appliedAt: (step) => steps + step })).toThrow('L7');
  expect(() => checkMajority({ ...backlog, isWriting: false })).toThrow('L7');
  expect(() => checkMajority({ ...backlog, leaderLastAt: (step) => step })).toThrow('L7');

  const newEntryAt = (step: number) => steps + step;
  const newEntries = { appliedAt: newEntryAt, leaderStoredAt: newEntryAt, leaderLastAt: () => 3 * steps };
  expect(() => checkMajority({ ...backlog, ...newEntries })).toThrow('L7');

  // Its writes are 200 steps apart, and a commit halfway between them must not count.
  const healedLeader = { leaderStoredAt: undefined, storedAt: (step: number) => (step < 200 ? 100 : 300) };
  expect(() => checkMajority({ ...backlog, ...healedLeader })).toThrow('L7');
});

it('the simulated disk acknowledges nothing that a later term has overwritten in the same write', () => {
  const time = new VirtualTime();
  const sentTerms: number[] = [];
  const context = {
    simulation: { conditions: { disk: { groupCommit: true }, electionTimeout: 1_000 } },
    disk: { write: (_batch: unknown, _table: unknown, done: () => void) => time.at(1, done) },
    later: (ms: number, run: () => void) => time.at(ms, run),
    send: ({ term }: { readonly term: number }) => sentTerms.push(term),
    survives: () => true,
    hear: () => undefined,
  };
  const writer = new LogWriter(context as never, () => undefined);

  // The last two wait for the first, and are written together.
  for (const term of [1, 2, 3])
    writer.write({ id: term, write: { hardState: { term } }, thenSend: [{ term }] } as never);
  time.advance(10);

  expect(sentTerms).toEqual([1, 3]);
});

it('the simulated disk acknowledges nothing that a later term has overwritten before the process hears of it', () => {
  const time = new VirtualTime();
  const sentTerms: number[] = [];
  const context = {
    simulation: { conditions: { disk: { groupCommit: false }, electionTimeout: 1_000 } },
    disk: { write: (_batch: unknown, _table: unknown, done: () => void) => time.at(1, done) },
    // Both writes are complete before the next turn of the process.
    later: (ms: number, run: () => void) => time.at(ms + 2, run),
    send: ({ term }: { readonly term: number }) => sentTerms.push(term),
    survives: () => true,
    hear: () => undefined,
  };
  const writer = new LogWriter(context as never, () => undefined);

  for (const term of [1, 2]) writer.write({ id: term, write: { hardState: { term } }, thenSend: [{ term }] } as never);
  time.advance(10);

  expect(sentTerms).toEqual([2]);
});

it('the simulated disk takes no second snapshot until the first is installed or declined', () => {
  const time = new VirtualTime();
  const installed: number[] = [];
  const context = {
    simulation: { conditions: { disk: { groupCommit: true }, electionTimeout: 1_000 } },
    disk: { write: (_batch: unknown, _table: unknown, done: () => void) => time.at(1, done) },
    later: (ms: number, run: () => void) => time.at(ms, run),
    hear: () => undefined,
  };
  const writer = new LogWriter(context as never, ({ head }) => installed.push(head.position.index));
  const takes = (index: number): boolean => writer.receive({ head: { position: { index } } } as never);

  expect([takes(20), takes(10)]).toEqual([true, false]);
  writer.write({ id: 1, write: { install: { snapshot: { position: { index: 20 } } } }, thenSend: [] } as never);
  writer.decided();
  expect(takes(10)).toBe(false);
  time.advance(10);
  expect(installed).toEqual([20]);

  expect([takes(10), takes(30)]).toEqual([true, false]);
  writer.decided();
  expect(takes(30)).toBe(true);
});

it('the simulated operator does not take the voters of a former leader for the result of a change', () => {
  const leaderOf = (term: number, ids: readonly string[]) => {
    const configuration = { voters: ids.map((id) => ({ id })), outgoing: [], learners: [] };
    return { status: { term, configuration, configIndex: 1, commitIndex: 1 } };
  };
  const time = new VirtualTime();
  const wanted: string[] = [];
  const simulation = {
    time,
    conditions: { seed: 1, faults: ['voters'], electionTimeout: 1_000 },
    leader: leaderOf(2, ['a', 'b']),
    requests: { change: (_leader: unknown, { voters }: { readonly voters: string[] }) => wanted.push(...voters) },
    checker: { committedTerm: 2, count: () => undefined },
  };
  const nemesis = { isOver: false };
  const changes = new VoterChanges(simulation as never, nemesis as never, {} as never);
  changes.start();
  time.until(() => changes.isUnderway, 600_000, 'a change');
  nemesis.isOver = true;

  const underway = [1, 3].map((term) => {
    simulation.leader = leaderOf(term, wanted);
    time.advance(2_000);
    return changes.isUnderway;
  });

  expect(underway).toEqual([true, false]);
});
