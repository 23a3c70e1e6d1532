import { describe, expect, it } from 'vitest';

interface Span {
  readonly name: string;
  readonly mode?: string;
  readonly permits: number;
  readonly token: number;
  readonly from: number;
  readonly to: number;
}

const { overlapsIn }: { readonly overlapsIn: (spans: readonly Span[]) => readonly string[] } = await import(
  new URL('../../examples/no-deadlock/overlaps.mjs', import.meta.url).href
);

const span = (token: number, times: readonly [number, number], rest: Partial<Span> = {}): Span => ({
  name: 'crossing/0',
  permits: 1,
  token,
  from: times[0],
  to: times[1],
  ...rest,
});
const mode = (mode: string): Partial<Span> => ({ name: 'crossing/1', mode });
const permits = (permits: number): Partial<Span> => ({ name: 'crossing/2', permits });

describe('the overlap check reports', () => {
  it.each([
    ['two exclusive holds at once', [span(1, [0, 5]), span(2, [4, 9])]],
    ['a higher token before a lower one', [span(2, [0, 5]), span(1, [6, 9])]],
    ['a reader beside a writer', [span(1, [0, 5], mode('write')), span(2, [4, 9], mode('read'))]],
    ['two upgradeable readers', [span(1, [0, 5], mode('upgradeable')), span(2, [4, 9], mode('upgradeable'))]],
    ['four of three permits', [span(1, [0, 5], permits(2)), span(2, [4, 9], permits(2))]],
    ['a token twice', [span(1, [0, 5]), span(1, [6, 9], mode('read'))]],
  ])('%s', (_name, spans) => {
    expect(overlapsIn(spans)).toHaveLength(1);
  });

  it('nothing for compatible or consecutive holds', () => {
    const spans = [
      span(1, [0, 5]),
      span(2, [5, 9]),
      span(3, [0, 5], mode('read')),
      span(4, [4, 9], mode('upgradeable')),
      span(5, [9, 10], mode('write')),
      span(6, [0, 5], permits(2)),
      span(7, [4, 9], permits(1)),
      span(8, [5, 9], permits(2)),
    ];

    expect(overlapsIn(spans)).toEqual([]);
  });
});
