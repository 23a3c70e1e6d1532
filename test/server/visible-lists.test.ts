import { expect, it } from 'vitest';
import { defaultPageLimits, type Query, type QueryOutcome } from '../../src/gateway/index.ts';
import { VisibleQueries } from '../../src/server/visible-queries.ts';

it('a list without the hidden locks has the index of its first step, so that the events after it miss nothing', () => {
  const steps = [['app/1', 'hidden/1'], ['hidden/2', 'hidden/3'], ['hidden/4']];
  let appliedIndex = 6;
  const query = (_: Query, done: (outcome: QueryOutcome) => void): void => {
    appliedIndex += 1;
    done({ ok: true, value: steps.shift()?.map((name) => ({ name })), appliedIndex });
  };
  const outcomes: QueryOutcome[] = [];

  new VisibleQueries(
    { query, pages: { ...defaultPageLimits, listRows: 2 } },
    (name) => name?.startsWith('app/') === true,
    () => false,
  ).query({ kind: 'list', prefix: '', limit: 2, after: undefined, consistency: 'local' }, (each) =>
    outcomes.push(each),
  );

  expect([steps, outcomes]).toEqual([[], [{ ok: true, value: [{ name: 'app/1' }], appliedIndex: 7 }]]);
});
