import { describe, expect, it } from 'vitest';
import { formatAddress, isAddress, parseAddress } from '../../src/platform/index.ts';

describe('an address', () => {
  it.each([
    ['127.0.0.1:80', { host: '127.0.0.1', port: 80 }],
    ['node-1.example.org:0', { host: 'node-1.example.org', port: 0 }],
    ['[fe80::1%eth0]:1', { host: 'fe80::1%eth0', port: 1 }],
    ['my_service:1', { host: 'my_service', port: 1 }],
    ['[::1]:65535', { host: '::1', port: 65_535 }],
  ])('%s is parsed, and formatted back unchanged', (text, address) => {
    expect(parseAddress(text)).toEqual({ address });
    expect(parseAddress(text, 'lenient')).toEqual({ address });
    expect(formatAddress(address)).toBe(text);
  });

  it.each([
    '',
    ':',
    'x',
    'x:',
    ':1',
    'x:-1',
    'x:65536',
    'x:1e3',
    '::1:80',
    '[::1]',
    '[x]:1',
    'a b:1',
    'http://x:1',
    'x:1/',
  ])('"%s" is refused with a message that says what is expected', (text) => {
    expect(parseAddress(text, 'lenient').address).toBeUndefined();
    expect(parseAddress(text).refusal).toMatch(/^".*" (has|is) .*; expected host:port or \[ipv6\]:port$/);
  });

  it.each([
    ['[127.0.0.1]:1', '127.0.0.1'],
    ['[fe80::1%br_0]:1', 'fe80::1%br_0'],
    ['münchen:1', 'münchen'],
  ])('%s may be typed, but is not taken from another process', (text, host) => {
    expect(parseAddress(text, 'lenient').address).toEqual({ host, port: 1 });
    expect(isAddress(text)).toBe(false);
  });
});
