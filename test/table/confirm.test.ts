import { describe, expect, it } from 'vitest';
import { type Confirm, commandTuple, confirmedPerCommandMax, parseCommand } from '../../src/commands/index.ts';
import { acquire, cancel, release, rowsOf, TableHarness, type Turn, tokenOf } from './table-harness.ts';

const confirm = (
  [session, sequence, mark = 0]: Turn,
  { upTo = sequence - 1, waiting = [], received = [] }: Partial<Confirm>,
): Confirm => ({ kind: 'confirm', session, sequence, mark, upTo, waiting, received });

/** Session 1 holds `x`. Request 1 of session 2 waits for it, and its requests 2 and 3 are answered. */
function waiting(level = 7, answersPerSessionMax = 100) {
  const harness = new TableHarness({ answersPerSessionMax });
  harness.apply({ kind: 'raise-level', level });
  for (const number of [1, 2]) harness.open(number);
  const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
  harness.ask(acquire([2, 1], 'x'));
  for (const sequence of [2, 3]) harness.ask(release([2, sequence], 'other', 99));
  const stored = () => [1, 2, 3].map((sequence) => harness.table.views.answerOf(2, sequence)?.kind);
  return { harness, stored, grant: () => harness.ask(release([1, 2], 'x', token)) };
}

describe('a confirm', () => {
  it('deletes the answers after a wait, and stores none of its own', () => {
    const { harness, stored } = waiting();

    const answer = harness.ask(confirm([2, 4], { waiting: [1] }));

    expect([answer.kind, stored()]).toEqual(['confirmed', ['queued', 'stale', 'stale']]);
    expect(harness.table.views.answerOf(2, 4)).toBeUndefined();
  });

  it('keeps a grant that came just before it, for a repetition and for a cancel', () => {
    const { harness, grant } = waiting();
    grant();

    harness.ask(confirm([2, 4], { waiting: [1] }));
    harness.restart();

    expect(harness.ask(acquire([2, 1], 'x'))).toMatchObject({ kind: 'granted', token: 2 });
    expect(harness.ask(cancel([2, 5, 4], 1))).toEqual({ kind: 'already-granted', token: 2 });
  });

  it('keeps a later refusal, and a grant whose hold has ended', () => {
    const [refused, revoked] = [waiting(), waiting()];
    for (const { harness } of [refused, revoked]) harness.ask(confirm([2, 4], { waiting: [1] }));

    refused.harness.ask(cancel([2, 5, 4], 1));
    revoked.grant();
    const by = { actor: 'ann', reason: '' };
    revoked.harness.ask({ kind: 'force-release', session: 1, sequence: 3, mark: 0, name: 'x', token: 2, ...by });
    for (const { harness } of [refused, revoked]) harness.restart(rowsOf(harness.table));

    expect([refused.stored()[0], revoked.stored()[0]]).toEqual(['cancelled', 'granted']);
  });

  it('deletes a received answer, but not a request that still waits or one above the mark', () => {
    const { harness, stored, grant } = waiting();

    harness.ask(confirm([2, 4], { upTo: 1, waiting: [1], received: [1, 2] }));
    const before = stored();
    grant();
    harness.ask(confirm([2, 5], { received: [1] }));

    expect([before, stored()]).toEqual([
      ['queued', 'not-held', 'not-held'],
      ['stale', 'stale', 'stale'],
    ]);
    expect(harness.table.views.inspect('x')?.holders).toMatchObject([{ session: 2 }]);
  });

  it('has no further effect when a copy arrives late', () => {
    const { harness, stored, grant } = waiting();
    harness.ask(confirm([2, 4], { waiting: [1] }));
    grant();
    harness.ask(acquire([2, 5, 4], 'y'));

    harness.ask(confirm([2, 4], { waiting: [1] }));

    expect([stored()[0], harness.table.views.answerOf(2, 5)?.kind]).toEqual(['granted', 'granted']);
  });

  it('makes room in a session that has none', () => {
    const { harness } = waiting(7, 2);
    harness.ask(release([2, 4], 'other', 99));
    const refused = harness.ask(release([2, 5], 'other', 99));

    harness.ask(confirm([2, 6], { upTo: 4, waiting: [1] }));

    expect([refused.kind, harness.ask(release([2, 5], 'other', 99)).kind]).toEqual(['limit-exceeded', 'not-held']);
  });

  it('changes nothing below level 7', () => {
    const { harness, stored } = waiting(6);

    harness.ask(confirm([2, 4], { waiting: [1] }));

    expect(stored()).toEqual(['queued', 'not-held', 'not-held']);
  });

  it('has a stable tuple', () => {
    const command = confirm([2, 9, 3], { upTo: 8, waiting: [4, 6], received: [1] });

    expect(commandTuple(command)).toEqual([90, 2, 9, 3, 8, 2, 4, 6, 1]);
    expect(parseCommand(commandTuple(command))).toEqual(command);
  });

  it.each([
    ['a mark that reaches itself', [90, 2, 9, 3, 9, 0]],
    ['fewer sequences than it announces', [90, 2, 9, 3, 8, 2, 4]],
    ['a sequence of 0', [90, 2, 9, 3, 8, 0, 0]],
    ['too many sequences', [90, 2, 9, 3, 8, 0, ...Array(confirmedPerCommandMax + 1).fill(1)]],
    ['a guard', [40, 'x', 1, 90, 2, 9, 3, 8, 0]],
  ])('is malformed with %s', (_, tuple) => {
    expect(parseCommand(tuple).kind).toBe('malformed');
  });
});
