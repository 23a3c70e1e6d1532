import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { eventLine } from '../../src/cli/inspect/watch.ts';
import { visibleJson } from '../../src/cli/output/visible.ts';
import { leaderLine } from '../../src/cli/run/elect.ts';

/** Begins an escape sequence in some terminals, although `JSON.stringify` does not escape it. */
const sequence = '\u009b31m';
const hidden = /[\p{Cc}\p{Cf}]/u;

it('events and leaders are printed without characters that could control the terminal', () => {
  const at = { index: 1, place: 0, time: 0 } as const;
  const labels = undefined;
  const lines = [
    eventLine({ ...at, kind: 'proclaimed', name: 'a\u202eb', session: 1, token: 2, metadata: sequence }, labels),
    eventLine({ ...at, kind: 'session-opened', session: 1, label: 'a\u202eb', node: null, ttlMs: 1_000 }, labels),
    leaderLine({ index: 1, node: null, leader: 'a\u202eb', token: 2, value: sequence, since: 0 }),
  ];
  for (const line of lines) {
    expect(line).toContain('\\u{202e}');
    expect(line).not.toMatch(hidden);
  }
});

it('JSON is printed without control characters, and keeps its value', async () => {
  const texts = fc.string({
    unit: fc.oneof(fc.constantFrom('\u009b', '\u202e', '\u{e0001}', '\n', '\\'), fc.string()),
  });
  await fc.assert(
    fc.property(texts, (text) => {
      const json = visibleJson({ [text]: text });
      expect(json).not.toMatch(hidden);
      expect(JSON.parse(json)).toEqual({ [text]: text });
    }),
  );
});
