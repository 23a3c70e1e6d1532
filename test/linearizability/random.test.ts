import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isLinearizable } from './brute-force.ts';
import { corruptions } from './corruptions.ts';
import { type Event, historyText } from './events.ts';
import { generateHistory, kinds, steps } from './generated-histories.ts';
import { settingsOf } from './history.ts';
import { checkHistory, describeVerdict, parseHistory } from './index.ts';
import { lifetimesOf } from './lifetimes.ts';
import { runs } from './runs.ts';

/** Long enough for any number of runs. */
const timeout = 3_600_000;

describe('generated histories', { timeout }, () => {
  it('are accepted if a correct lock can produce them, with any overlaps or lost answers', async () => {
    await fc.assert(
      fc.property(kinds, steps(60), (kind, all) => {
        const { events, meta } = generateHistory(kind, all);

        const verdict = checkHistory(historyText(events, meta));

        expect(verdict.verdict, describeVerdict(verdict)).toBe('linearizable');
      }),
      { numRuns: runs(100) },
    );
  });

  it.each(Object.entries(corruptions))('are rejected when %s', async (_, corrupt) => {
    await fc.assert(
      fc.property(kinds, steps(40), (kind, all) => {
        const generated = generateHistory(kind, all);
        const corrupted = corrupt(generated);
        fc.pre(corrupted !== undefined);

        const verdict = checkHistory(historyText(corrupted, generated.meta));

        expect(verdict.verdict, describeVerdict(verdict)).toBe('violation');
      }),
      { numRuns: runs(100) },
    );
  });
});

/** A random change of one event. The history may be valid after it or not. */
interface RandomChange {
  readonly which: number;
  readonly token: number;
  readonly client: number;
}

const mutations = fc.array(
  fc.record({ which: fc.nat({ max: 5 }), token: fc.nat({ max: 6 }), client: fc.nat({ max: 5 }) }),
  {
    minLength: 1,
    maxLength: 3,
  },
);

function mutated(event: Event, { token, client }: RandomChange): Event {
  if (event.kind !== 'call') return event;
  const name = ['A0', 'B0', 'C0'][client];
  const call = 'client' in event.call && name !== undefined ? { ...event.call, client: name } : event.call;
  const { result } = event;
  if ('granted' in result && result.granted) return { ...event, call, result: { granted: true, token } };
  if ('holders' in result)
    return { ...event, result: { holders: token === 0 ? [] : [{ client: name ?? 'A0', token }] } };
  if ('held' in result) return { ...event, call, result: { held: !result.held } };
  return { ...event, call };
}

describe('the search', { timeout }, () => {
  it('has the same result as a brute-force check of every order', async () => {
    const results = { valid: 0, invalid: 0 };
    const numRuns = runs(400);
    await fc.assert(
      fc.property(kinds, steps(6), mutations, (kind, all, changes) => {
        const { events, meta } = generateHistory(kind, all);
        const changed = events.map((event, at) => {
          const change = changes.find(({ which }) => which + 3 === at);
          return change === undefined ? event : mutated(event, change);
        });
        const history = parseHistory(historyText(changed, meta));
        const lifetimes = lifetimesOf(history);

        const expected =
          lifetimes.violations.length === 0 &&
          isLinearizable(history.operations, { settings: settingsOf(history.meta, 'l'), lifetimes });
        const verdict = checkHistory(history);

        results[expected ? 'valid' : 'invalid'] += 1;
        expect(verdict.verdict, describeVerdict(verdict)).toBe(expected ? 'linearizable' : 'violation');
      }),
      { numRuns },
    );
    expect(Math.min(results.valid, results.invalid)).toBeGreaterThan(numRuns / 30);
  });
});
