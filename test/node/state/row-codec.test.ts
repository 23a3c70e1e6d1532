import { expect, it } from 'vitest';
import { rowTupleOf } from '../../../src/node/state/row-codec.ts';
import { MalformedRowError } from '../../../src/table/index.ts';

it.each([
  ['is empty', ''],
  ['is cut short', '9301'],
  ['has bytes after its end', '910100'],
  ['is nested too deeply for the stack', '91'.repeat(100_000)],
])('names a stored row whose value %s', (_what, hex) => {
  const decode = (): unknown => rowTupleOf({ key: Buffer.from('lorders'), value: Buffer.from(hex, 'hex') });

  expect(decode).toThrow(MalformedRowError);
  expect(decode).toThrow('Row "lorders"');
});
