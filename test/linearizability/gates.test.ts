import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  acquireUnanswered,
  type Event,
  endlessHolds,
  historyText,
  holdersRead,
  releasedLock,
} from './events.ts';
import { checkHistory, describeVerdict } from './index.ts';

const fault = (at: number, f: string, phase: string): Event => ({
  kind: 'line',
  at,
  line: { type: 'nemesis', f, phase, node: 'n1' },
});

const mark = (at: number): Event => ({ kind: 'line', at, line: { type: 'mark', mark: 'healed' } });

const run: readonly Event[] = [
  acquired('A', [0, 1], 1),
  fault(1, 'kill', 'start'),
  acquireRefused('B', [2, 3]),
  acquired('C', [2, 9], 2),
  fault(4, 'kill', 'stop'),
  releasedLock('A', [5, 6], 1),
  mark(10),
  releasedLock('C', [11, 12], 2),
  acquired('B', [13, 14], 3),
];

describe('a run without enough events does not pass', () => {
  it.each([
    ['acquires', 3, 'grants,'],
    ['contended', 2, 'contended requests,'],
    ['faults', 1, 'faults,'],
    ['recovery', 1, 'grants after the last healing,'],
  ] as const)('with too few events for the gate %s', (gate, enough, words) => {
    const text = historyText(run, endlessHolds);

    const good = checkHistory(text, { gates: { [gate]: enough } });
    const insufficient = checkHistory(text, { gates: { [gate]: enough + 1 } });

    expect(good.passed, describeVerdict(good)).toBe(true);
    expect(insufficient).toMatchObject({ passed: false, verdict: 'unknown', violations: [] });
    expect(insufficient.shortfalls).toHaveLength(1);
    expect(insufficient.shortfalls[0]).toContain(words);
  });

  it('when its faults never ended', () => {
    const verdict = checkHistory(historyText([acquired('A', [0, 1], 1)], endlessHolds), { gates: { recovery: 1 } });

    expect(verdict.passed).toBe(false);
  });

  it('when the search exceeded its budget', () => {
    const verdict = checkHistory(historyText(run, endlessHolds), { budget: 2 });

    expect(verdict).toMatchObject({ passed: false, verdict: 'unknown', violations: [] });
    expect(describeVerdict(verdict)).toContain('the search came to no end for l');
  });

  it('but a violation is reported even if a minimum count is missed', () => {
    const verdict = checkHistory(historyText([acquired('A', [0, 1], 1), holdersRead([2, 3])], endlessHolds), {
      gates: { acquires: 5 },
    });

    expect(verdict.verdict).toBe('violation');
  });
});

describe('a report', () => {
  it('counts all events, and shows each violation with its operations', () => {
    const verdict = checkHistory(
      historyText([...run, acquireUnanswered('D', 15), holdersRead([16, 17])], endlessHolds),
    );

    expect(describeVerdict(verdict).split('\n')).toEqual([
      'violation (not passed)',
      '8 operations: 7 ok, 0 failed, 1 unknown; 3 grants, 3 contended requests, 2 handovers, 1 grants after the last healing',
      'faults: kill 1',
      'lock l: violation (8 operations, 7 states)',
      '',
      expect.stringContaining('read, lock l: no order of events allows line 18'),
      expect.stringContaining('line 15: [13.000..14.000] process 8: acquire l by B -> granted, token 3'),
      expect.stringContaining('holder l -> nobody'),
    ]);
  });
});
