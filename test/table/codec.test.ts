import { describe, expect, it } from 'vitest';
import { counted, nullable, omitted, record, repeated, required, trailing, union } from '../../src/commands/codec.ts';
import { FieldError, field } from '../../src/commands/index.ts';

interface Sample {
  readonly id: number;
  readonly owner: string | undefined;
  readonly limit?: number | undefined;
}

const parts = { id: field.positive, owner: nullable(field.owner), limit: trailing(field.positive) };
const sample = record<Sample>(parts);

describe('a record', () => {
  it.each<[Sample, readonly unknown[]]>([
    [{ id: 1, owner: 'ann', limit: 3 }, [1, 'ann', 3]],
    [{ id: 1, owner: undefined }, [1, null]],
  ])('converts between %j and %j', (value, cells) => {
    expect(sample.cells(value)).toStrictEqual(cells);
    expect(sample.parse(cells, 'it')).toStrictEqual(value);
  });

  it('refuses a missing, a surplus and an invalid cell', () => {
    expect(() => sample.parse([1], 'it')).toThrow(FieldError);
    expect(() => sample.parse([1, null, 3, 4], 'it')).toThrow('it has 4 values, expected 3');
    expect(() => sample.parse([1, null, null], 'it')).toThrow('its limit is null');
  });

  it('does not compile without a fitting part for each property', () => {
    // @ts-expect-error An optional property needs a part too.
    const forgetful = record<Sample>({ id: parts.id, owner: parts.owner });
    // @ts-expect-error The part must say how undefined is written.
    const careless = record<Sample>({ ...parts, owner: field.owner });

    expect(forgetful.cells({ id: 1, owner: 'ann', limit: 3 })).toEqual([1, 'ann']);
    expect(careless.cells({ id: 1, owner: undefined })).toEqual([1, undefined]);
  });
});

it('a counted list is refused if it has fewer or more items than it may', () => {
  const list = counted(repeated(field.positive, 1, 2));

  expect(list.parse([2, 7, 8], 'the items')).toEqual([7, 8]);
  for (const cells of [[0], [2, 7], [3, 7, 8, 9]]) expect(() => list.parse(cells, 'the items')).toThrow(FieldError);
});

it('a union reads all formats of a kind, and writes the first that fits', () => {
  const codec = union<{ readonly kind: 'wait'; readonly ms?: number }>({
    wait: [
      [2, { ms: required(field.positive) }, ({ ms }) => ms !== undefined],
      [1, { ms: omitted() }],
    ],
  });

  expect([codec.cells({ kind: 'wait' }), codec.cells({ kind: 'wait', ms: 5 })]).toEqual([[1], [2, 5]]);
  expect(codec.parse([1], 'it')).toStrictEqual({ kind: 'wait' });
  expect(codec.parse([2, 5], 'it')).toStrictEqual({ kind: 'wait', ms: 5 });
  for (const cells of [[2], [1, 5], [3]]) expect(() => codec.parse(cells, 'it')).toThrow(FieldError);
});
