import { describe, expect, it } from 'vitest';
import { type Event, historyText } from './events.ts';
import { GroupHistoryGenerator, pairMeta as meta } from './generated-group-histories.ts';
import { checkHistory, describeVerdict } from './index.ts';

const noCall = { f: 'release', name: 'b', client: 'none', token: 1 } as const;

describe('thousands of calls on two locks that are requested together and separately', () => {
  it('are accepted after visiting fewer than 20,000 states', () => {
    const generator = new GroupHistoryGenerator({ seed: 11, unheard: 20 });
    for (let acts = 0; acts < 4_000; acts += 1) generator.act();

    const verdict = checkHistory(historyText(generator.events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('linearizable');
    expect(verdict.counts.unknown).toBeGreaterThan(30);
    expect(verdict.counts.outcomes['upgrade granted']).toBeGreaterThan(30);
    expect(verdict.perLock.get('a')?.states).toBeLessThan(20_000);
  });

  it('are rejected for one wrong downgrade at the end, without trying all orders', () => {
    const generator = new GroupHistoryGenerator({ seed: 11, unheard: 20 });
    for (let acts = 0; acts < 1_500; acts += 1) generator.act();
    const early = generator.events.find((event) => event.kind === 'call' && event.call.f === 'downgrade');
    const call = early?.kind === 'call' ? early.call : undefined;
    // A hold that was released long before.
    const bug: Event = { kind: 'call', during: [1e6, 1e6 + 1], call: call ?? noCall, result: { done: true } };

    const verdict = checkHistory(historyText([...generator.events, bug], meta));

    expect(verdict.violations.map(({ rule }) => rule)).toEqual(['conversion']);
    expect(verdict.perLock.get('a')?.states).toBeLessThan(200_000);
  });
});
