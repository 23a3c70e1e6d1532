import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { historyText, holdersRead } from './events.ts';
import { type GeneratedHistory, type GeneratedStep, generateHistory, stepsOf } from './generated-histories.ts';
import { checkHistory, describeVerdict } from './index.ts';

/** Steps of which one in fifty has no known result. */
async function longHistory(kind: GeneratedHistory['kind'], length: number): Promise<GeneratedHistory> {
  const [all = []] = await fc.sample(stepsOf({ minLength: length, maxLength: length }), { seed: 7, numRuns: 1 });
  const withResults = all.map(
    (act, at): GeneratedStep => ({ ...act, result: at % 50 !== 7 ? 'heard' : at % 100 === 7 ? 'lost' : 'never' }),
  );
  return generateHistory(kind, withResults);
}

describe.each(['mutex', 'rw', 'semaphore'] as const)('many calls on one %s, one in fifty unanswered', (kind) => {
  it('are accepted after visiting fewer than 20,000 states', async () => {
    const { events, meta } = await longHistory(kind, 2_500);

    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('linearizable');
    expect(verdict.counts.unknown).toBeGreaterThan(25);
    expect(verdict.perLock.get('l')?.states).toBeLessThan(20_000);
  });

  it('are rejected for one wrong read at the end, without trying all orders', async () => {
    const { events, meta, end, knownHolds } = await longHistory(kind, 2_000);
    const gone = knownHolds.find(({ releasedAt, heardAt }) => releasedAt !== undefined && heardAt !== undefined);
    const bug = holdersRead([end, end + 1], [gone?.client ?? '', gone?.token ?? 0]);

    const verdict = checkHistory(historyText([...events, bug], meta));

    expect(verdict.violations.map(({ rule }) => rule)).toEqual(['read']);
    expect(verdict.perLock.get('l')?.states).toBeLessThan(200_000);
  });
});
