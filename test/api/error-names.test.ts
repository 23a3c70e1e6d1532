import { expect, it } from 'vitest';
import { FencingHeaderError } from '../../src/fencing/index.ts';
import { TimeoutError } from '../../src/index.ts';
import { NotInTimeError } from '../../src/testing/public.ts';

class OwnError extends TimeoutError {}

it.each([
  ['TimeoutError', () => new TimeoutError('late')],
  ['OwnError', () => new OwnError('late')],
  ['FencingHeaderError', () => new FencingHeaderError('none', 'missing')],
  ['NotInTimeError', () => new NotInTimeError('late')],
])('the name of one %s can be assigned, and others keep theirs', (name, make) => {
  const error = make();

  error.name = 'Renamed';

  expect([error.name, make().name]).toEqual(['Renamed', name]);
  expect(error).toBeInstanceOf(make().constructor);
});
