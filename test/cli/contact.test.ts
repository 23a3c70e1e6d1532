import { expect, it } from 'vitest';
import { mayContact } from '../../src/cli/common/connect.ts';

it('a command contacts other machines only with encryption, unless plaintext is allowed', () => {
  const flags = { connectTimeout: 1 };

  expect(mayContact('127.0.0.1:7400', flags)).toBe(true);
  expect(mayContact('192.0.2.1:7400', flags)).toBe(false);
  expect(mayContact('192.0.2.1:7400', { ...flags, insecure: true })).toBe(true);
  expect(mayContact('192.0.2.1:7400', { ...flags, tlsDir: 'certs' })).toBe(true);
});
