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

/** Checks L7 for one member with so many entries, whose leader serves only after so many election timeouts. */
function checkMajority(lastIndex: number, timeouts: number): void {
  const status = { lastIndex, configuration: { voters: [], outgoing: [], learners: [] } };
  const member = { id: 'a', member: { id: 'a' }, status, disk: { log: { last: { term: 1, index: 0 } } } };
  const time = { now: 0 };
  const up: unknown[] = [];
  const simulation = {
    time,
    up,
    conditions: { seed: 1, electionTimeout: 1_000 },
    processes: new Map([['a', member]]),
    onApplied: [],
    checker: { count: () => undefined },
    runUntil: (at: number) => {
      time.now = at;
      if (at >= 1_000 * timeouts) up.push({ status: { role: 'leader', term: 2 } });
    },
  };
  const nemesis = { freeze: () => undefined, heal: () => undefined, isGone: () => false };
  const workload = { write: (_leader: unknown, done: (isDone: boolean) => void) => done(true) };
  new BareMajority(simulation as never, nemesis as never, workload as never).check();
}

it('L7 reports a majority that does not serve, and waits longer if the log is long', () => {
  expect(() => checkMajority(0, 300)).toThrow('L7');
  expect(() => checkMajority(100, 300)).not.toThrow();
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
