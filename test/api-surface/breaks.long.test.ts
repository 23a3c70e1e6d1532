import { describe, expect, it } from 'vitest';
import { breaks } from './breaks.ts';
import type { Direction, Member, Surface } from './surface.ts';

const surface = (direction: Direction, members: Readonly<Record<string, Member>>): Surface => ({
  entries: { '.': ['T'] },
  types: { T: { direction, members } },
});

const between = (direction: Direction, released: Member | undefined, present: Member | undefined): readonly string[] =>
  breaks(
    surface(direction, released === undefined ? {} : { x: released }),
    surface(direction, present === undefined ? {} : { x: present }),
  );

const call = (takes: readonly (readonly string[])[], gives: readonly string[]): Member => ({
  calls: [{ takes, gives }],
});

describe('a breaking API change', () => {
  it.each<[string, Direction, Member | undefined, Member | undefined]>([
    ['an option that disappears', 'taken', ['absent', 'number'], undefined],
    ['an option that becomes required', 'taken', ['absent', 'number'], ['number']],
    ['an option that accepts less', 'taken', ['absent', 'number', 'string'], ['absent', 'number']],
    ['a new option that must be passed', 'taken', undefined, ['number']],
    ['a field that may be absent', 'given', ['number'], ['absent', 'number']],
    [
      'listeners that can no longer be called',
      'given',
      ['Array<(absent | Array<any>) => void>'],
      ['Array<(absent | never) => void>'],
    ],
    ['a field of another type', 'given', ['number'], ['string']],
    ['a name that no longer comes', 'given', ['"a"', '"b"'], ['"a"']],
    ['a method that needs more', 'given', call([['string']], ['void']), call([['string'], ['number']], ['void'])],
    ['a method that takes less', 'given', call([['number', 'string']], ['void']), call([['string']], ['void'])],
    ['a method that may give null', 'given', call([], ['Promise<T>']), call([], ['Promise<T>', 'Promise<null>'])],
    ['a callback that is told less', 'taken', call([['"a"', '"b"']], ['void']), call([['"a"']], ['void'])],
    ['a callback that may return less', 'taken', ['() => A | B'], ['() => A']],
    ['a method that disappears', 'given', call([], ['void']), undefined],
  ])('is %s', (_what, direction, released, present) => {
    expect(between(direction, released, present)).not.toEqual([]);
  });

  it.each<[string, Direction, Member | undefined, Member | undefined]>([
    ['a new option', 'taken', undefined, ['absent', 'number']],
    ['an option that accepts more', 'taken', ['number'], ['absent', 'number', 'string']],
    ['a callback that may return more', 'taken', ['() => A'], ['() => A | B']],
    ['a new field', 'given', undefined, ['number']],
    [
      'listeners that can now be called',
      'given',
      ['Array<(absent | never) => void>'],
      ['Array<(absent | Array<any>) => void>'],
    ],
    ['a field that is always there', 'given', ['absent', 'null', 'number'], ['number']],
    ['a further name', 'given', ['"a"'], ['"a"', '"b"']],
    ['a further kind of event', 'given', ['E[kind=a]'], ['E[kind=a]', 'E[kind=b]']],
    ['a further optional argument', 'given', call([], ['void']), call([['absent', 'O']], ['void'])],
  ])('is not %s', (_what, direction, released, present) => {
    expect(between(direction, released, present)).toEqual([]);
  });

  it('is a removed entry point, export or type', () => {
    const released = surface('given', {});

    expect(breaks(released, { entries: {}, types: released.types })).toHaveLength(1);
    expect(breaks(released, { entries: { '.': [] }, types: released.types })).toHaveLength(1);
    expect(breaks(released, { entries: released.entries, types: {} })).toHaveLength(1);
  });
});
