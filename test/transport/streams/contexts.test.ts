import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { bytes as bytesField } from '../../../src/transport/codec/message-fields.ts';

it('binary data is recognized in every JavaScript context, as under Jest', () => {
  const bytes: Uint8Array = runInNewContext('new Uint8Array([1, 2, 3])');

  expect(bytes).not.toBeInstanceOf(Uint8Array);
  expect(bytesField(bytes, 'its body')).toBe(bytes);
});
