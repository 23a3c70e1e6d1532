import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isGroupLinearizable } from './brute-force-group.ts';
import { type Event, historyText } from './events.ts';
import { GroupHistoryGenerator, pairMeta } from './generated-group-histories.ts';
import { only } from './history.ts';
import { checkHistory, describeVerdict, type Operation, parseHistory } from './index.ts';
import { grantsOf } from './requests.ts';
import { runs } from './runs.ts';

/** A random change of one event. The history may be valid after it or not. */
interface RandomChange {
  readonly which: number;
  readonly token: number;
  readonly how: number;
}

const change = fc.record({ which: fc.nat({ max: 5 }), token: fc.integer({ min: 1, max: 6 }), how: fc.nat({ max: 3 }) });

function mutated(event: Event, { token, how }: RandomChange): Event {
  if (event.kind !== 'call') return event;
  const { result, call, during } = event;
  // The event has no known result.
  if (how === 0) return { ...event, during: [during[0]] };
  if (how === 1 && 'granted' in result) return { ...event, result: { granted: true, token } };
  if (how === 2 && 'granted' in result) return { ...event, result: { granted: false, reason: 'held' } };
  if (how === 3 && (call.f === 'release' || call.f === 'downgrade' || call.f === 'upgrade')) {
    return { ...event, call: { ...call, token } };
  }
  return 'holders' in result ? { ...event, result: { holders: result.holders.slice(1) } } : event;
}

/** A client cannot release a hold whose grant it never received. */
function knowsItsTokens(operations: readonly Operation[]): boolean {
  const granted = new Set(grantsOf(operations).map(({ name, client, token }) => `${token} ${client} ${name}`));
  return only(operations, 'release', 'upgrade', 'downgrade').every(
    ({ outcome, call }) => outcome.kind === 'ok' || granted.has(`${call.token} ${call.client} ${call.name}`),
  );
}

/**
 * Locks that are never requested together are checked separately, and their tokens are compared only in real time. The
 * second implementation is stricter.
 */
const wantsBoth = (operations: readonly Operation[]): boolean =>
  only(operations, 'tryAcquireAll').some(({ call }) => call.parts.length > 1);

const unanswered = (which: number): RandomChange => ({ which, token: 1, how: 0 });

const examples: [seed: number, acts: number, changes: RandomChange[]][] = [
  // The second token of a request is never seen, and neither is that of the next grant.
  [202_906_585, 5, [unanswered(0), unanswered(2)]],
  // A hold is downgraded although its grant has no answer, and then the lock is granted again.
  [16, 5, [unanswered(0), unanswered(2), { which: 3, token: 3, how: 1 }]],
  // Of two locks whose grant has no answer, one goes to another client, and the other then causes a refusal.
  [1_328_766_601, 6, [unanswered(3), { which: 4, token: 3, how: 1 }]],
];

describe('the search over two locks', { timeout: 3_600_000 }, () => {
  it('has the same result as a brute-force check of every order', async () => {
    const numRuns = runs(200);
    const results = { valid: 0, invalid: 0 };
    const mutations = fc.array(change, { minLength: 1, maxLength: 3 });
    await fc.assert(
      fc.property(fc.nat(), fc.integer({ min: 3, max: 6 }), mutations, (seed, acts, changes) => {
        const generator = new GroupHistoryGenerator({ seed, unheard: 5 });
        for (let at = 0; at < acts; at += 1) generator.act();
        const events = generator.events.map((event, at) => {
          const change = changes.find(({ which }) => which === at);
          return change === undefined ? event : mutated(event, change);
        });
        const history = parseHistory(historyText(events, pairMeta));

        fc.pre(knowsItsTokens(history.operations) && wantsBoth(history.operations));

        const expected = isGroupLinearizable(history.operations, (name) => name === 'b');
        const verdict = checkHistory(history);

        results[expected ? 'valid' : 'invalid'] += 1;
        expect(verdict.verdict, describeVerdict(verdict)).toBe(expected ? 'linearizable' : 'violation');
      }),
      { numRuns, examples },
    );
    expect(Math.min(results.valid, results.invalid)).toBeGreaterThan(numRuns / 20);
  });
});
