import { describe, expect, it } from 'vitest';
import { clockTime, duration } from '../../web/times.ts';
import { endsOf, visibleRuns } from '../../web/visible-text.ts';

const shown = (text: string): string =>
  visibleRuns(text)
    .map((run) => (run.isEscape ? `[${run.text}]` : run.text))
    .join('');

describe('user-supplied text', () => {
  it.each([
    ['order/7', 'order/7'],
    ['<script>alert(1)</script>', '<script>alert(1)</script>'],
    ['invoice\u202e7811', 'invoice[\\u{202e}]7811'],
    ['line\nbreak\u0007', 'line[\\u{a}]break[\\u{7}]'],
    ['a\u200bb', 'a[\\u{200b}]b'],
    ['a\u00a0b', 'a[\\u{a0}]b'],
    [' a  b ', '[\\u{20}]a [\\u{20}]b[\\u{20}]'],
    ['a b', 'a b'],
    ['مرحبا', 'مرحبا'],
    ['🔒', '🔒'],
    ['\ud800', '[\\u{d800}]'],
    ['', ''],
  ])('%j is shown as %j', (text, expected) => {
    expect(shown(text)).toBe(expected);
  });
});

describe('a long name', () => {
  const named = (middle: string, end: string): string => `${'🔒'.repeat(70)}${middle}${'x'.repeat(70)}${end}`;

  it('keeps both ends, in whole characters', () => {
    const list = [named('a', '1'), named('a', '2')];

    expect(endsOf(named('a', '1'), list)).toEqual(['🔒'.repeat(30), `${'x'.repeat(29)}1`]);
  });

  it('stays whole beside one that differs only in the middle', () => {
    expect(endsOf(named('a', '1'), [named('b', '1')])).toBeUndefined();
  });
});

describe('a duration', () => {
  it.each([
    [-5, '0 s'],
    [59_999, '59 s'],
    [60_000, '1 min'],
    [192_000, '3 min 12 s'],
    [7_380_000, '2 h 3 min'],
    [90_000_000, '1 d 1 h'],
  ])('of %d ms is %s', (ms, expected) => {
    expect(duration(ms)).toBe(expected);
  });
});

it('a time on another day includes the date', () => {
  const noon = new Date(2026, 4, 3, 12, 5, 9).getTime();

  expect(clockTime(noon, noon + 60_000)).toBe('12:05:09');
  expect(clockTime(noon, noon + 86_400_000)).toBe('2026-05-03 12:05:09');
});
