import { expect, test } from 'vitest';
import { DurabilityTracker } from '../../raft/durability-tracker.ts';
import { EffectBuffer } from '../../raft/effect-buffer.ts';
import { InvariantViolation } from '../../raft/index.ts';
import { Log } from '../../raft/log.ts';
import { chainOf } from '../sim/digest.ts';
import { genesis, payloadOf } from './entries.ts';
import { heartbeatReply } from './messages.ts';

function grown(length: number): { log: Log; journal: DurabilityTracker; grow: (by: number, term: number) => void } {
  const log = new Log(chainOf, genesis, []);
  const journal = new DurabilityTracker(0);
  const grow = (by: number, term: number): void => {
    for (let done = 0; done < by; done++) log.add(term, 'commands', payloadOf(`${term}`));
  };
  grow(length, 1);
  return { log, journal, grow };
}

test('a completed write counts as durable only for entries not truncated since (S32)', () => {
  const { log, journal, grow } = grown(10);
  const first = journal.take(log);
  log.truncateFrom(7);
  journal.truncated(7);
  grow(4, 2);
  const second = journal.take(log);

  journal.completed(first?.id ?? 0);
  expect(journal.durableIndex).toBe(6);
  expect(second?.write.truncateFrom).toBe(7);
  expect(second?.write.entries.map((entry) => entry.index)).toEqual([7, 8, 9, 10]);
  journal.completed(second?.id ?? 0);
  expect(journal.durableIndex).toBe(10);
});

test('completions that repeat or come out of order change nothing (S33)', () => {
  const { log, journal, grow } = grown(2);
  journal.take(log);
  grow(2, 1);
  journal.take(log);

  expect(journal.completed(2)).toBe(true);
  expect(journal.completed(1)).toBe(false);
  expect(journal.completed(2)).toBe(false);
  expect(journal.durableIndex).toBe(4);
});

test('the completion of a write that was never requested is an invariant violation', () => {
  const { log, journal } = grown(1);
  journal.take(log);

  expect(() => journal.completed(2)).toThrow(InvariantViolation);
});

test('entries truncated before they were written need no truncation on disk', () => {
  const { log, journal, grow } = grown(4);
  log.truncateFrom(3);
  journal.truncated(3);
  grow(1, 2);

  const taken = journal.take(log);

  expect(taken?.write.truncateFrom).toBeUndefined();
  expect(taken?.write.entries.map((entry) => entry.term)).toEqual([1, 1, 2]);
});

test('an acknowledgement waits for the oldest write that covers its index, and for the hard state', () => {
  const { log, journal, grow } = grown(3);
  const first = journal.take(log)?.id ?? 0;
  grow(2, 1);
  const second = journal.take(log)?.id ?? 0;
  grow(1, 1);

  expect(journal.writeFor(0)).toBe(0);
  expect(journal.writeFor(2)).toBe(first);
  expect(journal.writeFor(4)).toBe(second);
  expect(journal.writeFor(6)).toBe(journal.nextId);

  journal.hardStateChanged(2, 'a');
  expect(journal.writeFor(2)).toBe(journal.nextId);
  const third = journal.take(log)?.id ?? 0;
  journal.completed(second);
  expect(journal.writeFor(2)).toBe(third);
  journal.completed(third);
  expect(journal.writeFor(6)).toBe(0);
});

test('no write is issued when nothing has changed', () => {
  const { log, journal } = grown(1);

  expect(journal.take(log)).toBeDefined();
  expect(journal.take(log)).toBeUndefined();
});

test('messages that wait for a write are sent when it completes, unless their term has passed (S32)', () => {
  const outbox = new EffectBuffer();
  for (const term of [1, 2]) outbox.post(heartbeatReply({ term }), 5, 9);
  outbox.post(heartbeatReply({ term: 2, round: 7 }), 6, 9);

  outbox.release(5, 2);

  expect(outbox.take().send).toEqual([heartbeatReply({ term: 2 })]);
  outbox.release(8, 2);
  expect(outbox.take().send).toEqual([heartbeatReply({ term: 2, round: 7 })]);
});
