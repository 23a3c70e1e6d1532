import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Command, defaultTableLimits, type Part } from '../../src/commands/index.ts';
import { OwnerIndex } from '../../src/table/owner-index.ts';
import { RandomStream } from '../../src/testing/index.ts';
import { runs } from '../linearizability/runs.ts';
import { testSeed } from '../seed.ts';
import { Model } from './model/model.ts';
import {
  acquireFor,
  cancel,
  exclusive,
  harnessWith,
  nonceOf,
  permits,
  read,
  readUpgradeable,
  release,
  TableHarness,
  tokenOf,
  upgrade,
  write,
} from './table-harness.ts';

const shapes = [
  // Cycles are long, and most waits close none.
  { name: 'many locks', owners: 12, locks: 12, groups: 0.2, requests: 60, seeds: 120, lengths: [1, 2, 3, 4, 5] },
  // Most waiters have nothing else, so the search can skip their queues until one of them gets more.
  { name: 'crowded queues', owners: 40, locks: 6, groups: 0.03, requests: 120, seeds: 60, lengths: [1, 2, 3] },
];

/** A request of session 1. */
function randomRequest(stream: RandomStream, shape: (typeof shapes)[number], model: Model, sequence: number): Command {
  const turn = [1, sequence] as const;
  const claim = model.claims.length === 0 ? undefined : stream.pick(model.claims);
  if (claim?.mode === 'U' && claim.token !== undefined) return upgrade(turn, { name: claim.name, token: claim.token });
  if (claim !== undefined && stream.chance(0.25)) {
    return claim.token === undefined ? cancel(turn, claim.sequence) : release(turn, claim.name, claim.token);
  }
  const owner = stream.chance(0.3) ? undefined : `owner ${stream.int(1, shape.owners)}`;
  const length = stream.chance(shape.groups) ? 3 : 1;
  const locks = new Set(Array.from({ length }, () => stream.int(0, shape.locks - 1)));
  const parts = [...locks].map((lock) => randomPart(stream, lock));
  return acquireFor(owner, turn, parts);
}

function randomPart(stream: RandomStream, lock: number): Part {
  const name = `lock ${lock}`;
  if (lock % 3 === 0) return exclusive(name);
  if (lock % 3 === 1) return stream.pick([read, read, readUpgradeable, readUpgradeable, write])(name);
  return permits(name, stream.int(1, 2), 3);
}

describe('the search for deadlocks', { timeout: 600_000 }, () => {
  it.each(shapes)('has the answers of the model, which searches the whole table, with $name', (shape) => {
    const cycleLengths = new Set<number>();
    for (let seed = testSeed; seed < testSeed + runs(shape.seeds); seed += 1) {
      const stream = new RandomStream(seed, 'requests');
      const [harness, model] = [new TableHarness(), new Model(defaultTableLimits)];
      const open: Command = { kind: 'open', nonce: nonceOf(1), ttlMs: 1_000, home: undefined, label: '' };
      for (let sequence = 0; sequence <= shape.requests; sequence += 1) {
        const command = sequence === 0 ? open : randomRequest(stream, shape, model, sequence);
        const events = harness.apply(command, 1);
        expect(events, `seed ${seed}`).toEqual(model.apply(1, command));
        const [event] = events;
        if (event?.kind === 'answered' && event.answer.kind === 'deadlock') cycleLengths.add(event.answer.cycle.length);
        if (!stream.chance(0.03)) continue;
        harness.checkpoint();
        harness.restart();
      }
    }

    expect([...cycleLengths]).toEqual(expect.arrayContaining(shape.lengths));
  });

  it('finds a cycle through the last of many locks that an owner holds', () => {
    const harness = harnessWith(1);
    for (let at = 1; at <= 300; at += 1) harness.ask(acquireFor('ann', [1, at], exclusive(`own ${at}`)));
    harness.ask(acquireFor('bob', [1, 301], exclusive('b')));
    harness.ask(acquireFor('bob', [1, 302], exclusive('own 300')));

    expect(harness.ask(acquireFor('ann', [1, 303], exclusive('b'))).kind).toBe('deadlock');
  });

  it('looks at no more owners behind a long queue than behind a short one, if nobody waits for the owner', () => {
    const harness = harnessWith(1);
    const lookups = vi.spyOn(OwnerIndex.prototype, 'get');
    onTestFinished(() => lookups.mockRestore());

    const counts = Array.from({ length: 100 }, (_, at) => {
      harness.ask(acquireFor(`owner ${at}`, [1, 2 * at + 1], exclusive(`own ${at}`)));
      lookups.mockClear();
      harness.ask(acquireFor(`owner ${at}`, [1, 2 * at + 2], exclusive('hot')));
      return lookups.mock.calls.length;
    });

    expect(counts.at(-1)).toBe(counts[1]);
  });

  it.each([
    ['one lock', [exclusive('ledger')], true],
    ['one lock, while those who wait for a permit hold other locks', [exclusive('ledger')], false],
    ['two locks at once', [exclusive('ledger'), exclusive('journal')], true],
  ])('takes no longer in a crowd of owners with a permit that queue for %s', (_, parts, areOthersEmptyHanded) => {
    const lookups = vi.spyOn(OwnerIndex.prototype, 'get');
    onTestFinished(() => lookups.mockRestore());

    const [few, many] = [10, 300].map((crowd) => {
      const harness = harnessWith(1);
      let sequence = 0;
      const ask = (job: number, asked: Part | Part[]) => harness.ask(acquireFor(`job ${job}`, [1, ++sequence], asked));
      for (let job = 0; job < 2 * crowd; job += 1) {
        const own = ask(job, exclusive(`own ${job}`));
        ask(job, permits('pool', 1, crowd));
        if (areOthersEmptyHanded) harness.ask(release([1, ++sequence], `own ${job}`, tokenOf(own)));
      }
      for (let job = 0; job < crowd - 1; job += 1) ask(job, parts);
      lookups.mockClear();
      expect(ask(crowd - 1, parts).kind).toBe('queued');
      return lookups.mock.calls.length;
    });

    expect(many).toBe(few);
  });
});
