import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createFence, fenceParts, fencingHeaders, guardedUpdate, guardedUpsert } from '../../src/fencing/index.ts';

const numbers = fc.oneof(fc.integer({ min: 1, max: 120 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }));
const forms = fc.constantFrom<(token: number) => number | bigint | string>(Number, BigInt, String);

it('a token means the same as a number, a bigint and digits', async () => {
  const resultsOf = (token: number | bigint | string) => [
    guardedUpdate({ dialect: 'sqlite', table: 'a', set: {}, where: { id: 1 }, token }),
    guardedUpsert({ dialect: 'sqlite', table: 'a', set: {}, key: { id: 1 }, token }),
    fenceParts({ dialect: 'sqlite', token }),
    fencingHeaders(token),
    createFence({ seen: [['a', token]] }).entries(),
  ];

  await fc.assert(
    fc.property(numbers, forms, (token, form) => void expect(resultsOf(form(token))).toEqual(resultsOf(token))),
  );
});

it('a fence compares tokens by their value, whatever their forms', async () => {
  await fc.assert(
    fc.property(numbers, numbers, forms, forms, (first, second, firstForm, secondForm) => {
      const fence = createFence();
      fence.admit('a', firstForm(first));
      const admit = () => fence.admit('a', secondForm(second));

      if (second < first) expect(admit).toThrow(expect.objectContaining({ code: 'FENCED', token: second }));
      else expect(admit).not.toThrow();
    }),
  );
});

it.each(['', ' 1', '1\n', '1e3', '0x10', '1.0', '-1', '0', 0n, 2n ** 53n, '9007199254740993'])(
  '%o is no token',
  (token) => {
    expect(() => createFence().admit('a', token)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
  },
);
