import { describe, expect, it } from 'vitest';
import { columns } from '../../src/cli/output/columns.ts';

describe('columns', () => {
  it('stay aligned after CJK characters, emoji and combining marks', () => {
    const table = columns(
      ['LOCK', 'TOKEN'],
      ['abcdef', '請求書', '🔒👍🏽', 'Cafe\u0301'].map((name) => [name, '7']),
    );

    expect(table.split('\n')).toEqual(['LOCK    TOKEN', 'abcdef  7', '請求書  7', '🔒👍🏽    7', 'Cafe\u0301    7']);
  });

  it('escape characters that could reorder the line', () => {
    expect(columns(['LOCK'], [['a\u202eb\u001b[2J']])).toBe('LOCK\na\\u{202e}b\\u{1b}[2J');
  });

  it('have no trailing spaces', () => {
    const lines = columns(
      ['A', 'B'],
      [
        ['x', ''],
        ['long', { text: '', style: 'warning' }],
      ],
    ).split('\n');

    expect(lines).toEqual(['A     B', 'x', 'long']);
  });
});
