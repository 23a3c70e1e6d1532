import { describe, expect, it } from 'vitest';
import { isLoopback, parseAddress } from '../../src/platform/index.ts';

const hostOf = (address: string): string => parseAddress(address).address?.host ?? expect.unreachable(address);

describe('a loopback address', () => {
  it.each([
    '127.0.0.1',
    '127.1',
    '127.255.255.254',
    '0x7f000001',
    '2130706433',
    'localhost',
    'LOCALHOST',
    'localhost.',
    '[::1]',
    '[0:0:0:0:0:0:0:1]',
    '[::0001]',
    '[0::1]',
    '[::1%lo]',
    '[::ffff:127.0.0.1]',
    '[::ffff:7f00:1]',
    '[0:0:0:0:0:FFFF:127.9.9.9]',
  ])('is recognized when written as %s', (host) => {
    expect(isLoopback(hostOf(`${host}:1`))).toBe(true);
  });

  it.each([
    '0.0.0.0',
    '128.0.0.1',
    '10.127.0.1',
    '1.2.3.127',
    '12.7.0.1',
    '999.0.0.1',
    '127.example.org',
    'localhost.org',
    '[::]',
    '[::2]',
    '[1::]',
    '[fe80::1%eth0]',
    '[::ffff:10.0.0.1]',
    '[::127.0.0.1]',
    '[7f00::1]',
  ])('is not %s', (host) => {
    expect(isLoopback(hostOf(`${host}:1`))).toBe(false);
  });
});
