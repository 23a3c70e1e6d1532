import { describe, expect, it } from 'vitest';
import {
  counterWords,
  dropAll,
  dropData,
  hitsIn,
  resetIncoming,
  resetOutgoing,
  rulesText,
  tableText,
} from './packet-rules.ts';

const ends = { from: '10.0.0.1', to: '10.0.0.2' };

describe('packet rules', () => {
  it('block one direction and leave the other open', () => {
    expect(dropAll(ends)).toEqual(['ip saddr 10.0.0.1 ip daddr 10.0.0.2 counter name hits drop']);
  });

  it('let bare ACKs through a one-way cut', () => {
    const rules = dropData(ends);

    expect(rules.every((rule) => rule.startsWith('ip saddr 10.0.0.1 ip daddr 10.0.0.2 '))).toBe(true);
    expect(rules.map((rule) => rule.replace(/^.*10\.0\.0\.2 /, ''))).toEqual([
      'ip length . tcp doff @laden counter name hits drop',
      'tcp flags & (fin | syn | rst) != 0 counter name hits drop',
    ]);
  });

  it('recognize a packet with payload by its length beyond both headers', () => {
    const text = tableText('bridge');

    // The IP header has 20 bytes, and the TCP header 20, 32 or 60: without options, with timestamps, or with the
    // maximum of options.
    for (const element of ['41-65535 . 5', '53-65535 . 8', '81-65535 . 15']) expect(text).toContain(element);
  });

  it('send RST for outgoing and incoming connections, matched by the port of the node', () => {
    expect(resetOutgoing('10.0.0.2', 7)).toBe('ip daddr 10.0.0.2 tcp dport 7 counter name hits reject with tcp reset');
    expect(resetIncoming('10.0.0.1', 7)).toBe('ip daddr 10.0.0.1 tcp sport 7 counter name hits reject with tcp reset');
  });

  it('replace all other rules of their chain in one script', () => {
    expect(rulesText('bridge', ['one', 'two'])).toBe(
      'flush chain bridge holdfast faults\n' +
        'add rule bridge holdfast faults one\n' +
        'add rule bridge holdfast faults two\n',
    );
  });

  it('hook into forwarding on the bridge, or into the output of a process', () => {
    expect(tableText('bridge')).toMatch(/^table bridge holdfast \{[\s\S]*hook forward/);
    expect(tableText('process')).toMatch(/^table inet holdfast \{[\s\S]*hook output/);
  });
});

describe('the hit counter', () => {
  it('is queried from the table that it belongs to', () => {
    expect(counterWords('process')).toEqual(['list', 'counter', 'inet', 'holdfast', 'hits']);
  });

  it('is parsed from the output of nft', () => {
    const listing = 'table bridge holdfast {\n\tcounter hits {\n\t\tpackets 42 bytes 3510\n\t}\n}\n';

    expect(hitsIn(listing)).toBe(42);
  });

  it('is not read as zero when nft lists nothing', () => {
    expect(() => hitsIn('')).toThrow('expected a counter');
  });
});
