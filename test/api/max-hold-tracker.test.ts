import { expect, it } from 'vitest';
import { MaxHoldTracker } from '../../src/session/max-hold-tracker.ts';
import { SequenceTracker } from '../../src/session/sequence-tracker.ts';
import { simulatedProcesses, ttlMs } from './process.ts';

const request = { owner: 'ann', parts: [{ name: 'x', mode: 'X' }], holdMsMax: 20_000 } as const;
const token = 7;

/** A grant that nobody used, and whose release was sent. */
function released() {
  const sequences = new SequenceTracker();
  const session = { isOpen: true, ask: () => sequences.next() };
  const tracker = new MaxHoldTracker({
    clock: simulatedProcesses().clock,
    ttlMs,
    session,
    holds: new Set(),
    sequences,
  });
  tracker.asked(request);
  const release = sequences.next();
  tracker.settled(request, token);
  const sizeAfter = (answered: number): number => {
    sequences.settle(answered);
    tracker.forgetEnded();
    return tracker.size;
  };
  return { sequences, tracker, release, sizeAfter };
}

it('forgets a limit when the release is answered', () => {
  const { tracker, release, sizeAfter } = released();
  tracker.forgetEnded();

  expect([tracker.size, sizeAfter(release)]).toEqual([1, 0]);
});

it('keeps a limit for requests that may have overtaken the release, but not for later ones', () => {
  const { sequences, release, sizeAfter } = released();
  const concurrent = sequences.next();

  expect(sizeAfter(release)).toBe(1);
  sequences.next();
  expect(sizeAfter(concurrent)).toBe(0);
});

it('keeps the limit of an abandoned hold, and counts it once', () => {
  const { tracker, release, sizeAfter } = released();

  tracker.leaveToLeader('x', token);
  tracker.leaveToLeader('x', token);

  expect([sizeAfter(release), tracker.abandoned]).toEqual([1, 1]);
});
