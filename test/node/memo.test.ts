import { expect, it } from 'vitest';
import { Memo } from '../../src/node/memo.ts';

it('a memo computes its value again only for another key, or after it was cleared', () => {
  let computations = 0;
  const memo = new Memo<number, string>('count', () => ++computations, undefined);

  const values = [memo.get('a'), memo.get('a'), memo.get('b'), memo.get('b')];
  memo.clear();

  expect([...values, memo.get('b')]).toEqual([1, 1, 2, 2, 3]);
});

it('a checked memo shows an outdated value beside the fresh one, and still returns it', () => {
  const checks: unknown[] = [];
  let input = 'old';
  const memo = new Memo(
    'text',
    () => input,
    (...check) => checks.push(check),
  );
  memo.get();
  input = 'new';

  expect(memo.get()).toBe('old');
  expect(checks).toEqual([['text', 'old', 'new']]);
});
