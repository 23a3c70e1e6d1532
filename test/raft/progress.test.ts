import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { defaultCoreLimits } from '../../raft/index.ts';
import { Log } from '../../raft/log.ts';
import { Progress } from '../../raft/progress.ts';
import { chainOf } from '../sim/digest.ts';
import { genesis, logOf } from './entries.ts';
import { accepted, rejected } from './messages.ts';

const log = new Log(chainOf, genesis, logOf(Array.from({ length: 40 }, (_, at) => 1 + Math.floor(at / 8))));
const limits = { ...defaultCoreLimits, inflightMessagesMax: 4, inflightBytesMax: 40 };

const anyEvent = fc.oneof(
  fc.record({ kind: fc.constant('send' as const), count: fc.integer({ min: 0, max: 6 }) }),
  fc.record({ kind: fc.constant('accept' as const), request: fc.nat(20), match: fc.nat(40) }),
  fc.record({ kind: fc.constant('reject' as const), request: fc.nat(20), prevIndex: fc.nat(40), hint: fc.nat(40) }),
  fc.record({ kind: fc.constant('break' as const) }),
  fc.record({ kind: fc.constant('snapshot' as const), ends: fc.constantFrom('delivered', 'failed', 'under way') }),
);

function unacknowledgedBytes({ match, next }: Progress): number {
  if (next === match + 1) return 0;
  const entries = log.batch(match + 1, { entriesMax: next - 1 - match, bytesMax: Number.POSITIVE_INFINITY });
  return entries.reduce((sum, { payload }) => sum + payload.length, 0);
}

test('for any replies in any order, match never decreases, next stays above it, and the window is bounded', async () => {
  await fc.assert(
    fc.property(fc.array(anyEvent, { maxLength: 60 }), (events) => {
      const progress = new Progress('b', { next: 41, since: 0, contactAt: 0 });
      let request = 0;
      let match = 0;
      for (const event of events) {
        if (event.kind === 'send' && progress.isOpen(limits) && progress.next <= 40) {
          const entries = log.batch(progress.next, { entriesMax: event.count + 1, bytesMax: 30 });
          request += 1;
          progress.sent(entries, request);
        } else if (event.kind === 'accept') {
          progress.accepted(accepted({ term: 5, request: event.request, match: event.match }), request, request);
        } else if (event.kind === 'reject') {
          const { prevIndex, hint } = event;
          const reply = { request: event.request, prevIndex, hintIndex: hint, hintTerm: log.termAt(hint) ?? 0 };
          progress.rejected(rejected({ term: 5, ...reply, lastIndex: 40 }), log, request);
        } else if (event.kind === 'break') progress.broken(request);
        else if (event.kind === 'snapshot') {
          progress.snapshotAsked(match);
          if (event.ends === 'delivered') progress.snapshotDelivered(request);
          if (event.ends === 'failed') progress.snapshotEnded(0, request);
        }

        expect(progress.match).toBeGreaterThanOrEqual(match);
        expect(progress.next).toBeGreaterThan(progress.match);
        if (progress.mode === 'replicate') {
          expect(unacknowledgedBytes(progress)).toBeLessThanOrEqual(limits.inflightBytesMax + 30);
        }
        match = progress.match;
      }
    }),
    { numRuns: 200 },
  );
});

test('a window that is full of bytes opens again when everything is acknowledged (S30)', () => {
  const progress = new Progress('b', { next: 1, since: 0, contactAt: 0 });
  progress.sent(log.batch(1, { entriesMax: 1, bytesMax: 99 }), 0);
  progress.accepted(accepted({ term: 5, request: 1, match: 1 }), 1, 0);
  const oneByte = { ...limits, inflightBytesMax: 1 };
  while (progress.isOpen(limits)) progress.sent(log.batch(progress.next, { entriesMax: 3, bytesMax: 99 }), 0);
  expect(progress.isOpen(oneByte)).toBe(false);

  progress.accepted(accepted({ term: 5, request: 5, match: progress.next - 1 }), 5, 0);

  expect(progress.isOpen(oneByte)).toBe(true);
});

test('the wait for a reply begins anew when a peer acknowledges more, but not when it repeats itself', () => {
  const progress = new Progress('b', { next: 1, since: 0, contactAt: 0 });
  const acknowledge = (match: number, now: number) =>
    progress.accepted(accepted({ term: 5, request: match + 1, match }), 3, now);
  acknowledge(0, 0);
  for (const index of [1, 2]) progress.sent(log.batch(index, { entriesMax: 1, bytesMax: 99 }), 0);

  acknowledge(1, 90);
  expect(progress.isOverdue(189, 100)).toBe(false);

  acknowledge(1, 189);
  expect(progress.isOverdue(190, 100)).toBe(true);

  acknowledge(2, 200);
  expect(progress.isOverdue(10_000, 100)).toBe(false);
});

test('replies to requests sent before the progress was created are ignored (S25)', () => {
  const progress = new Progress('b', { next: 9, since: 50, contactAt: 0 });

  progress.accepted(accepted({ term: 5, request: 50, match: 8 }), 60, 0);
  progress.rejected(rejected({ term: 5, request: 49, prevIndex: 8, hintIndex: 2, hintTerm: 1 }), log, 60);

  expect(progress).toMatchObject({ match: 0, next: 9, mode: 'probe' });
});
