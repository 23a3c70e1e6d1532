import { expect, it } from 'vitest';
import { commandTuple } from '../../../src/commands/index.ts';
import { decodeBatch, encodeBatch } from '../../../src/node/state/batch-codec.ts';
import { acquire } from '../../table/table-harness.ts';

it('a batch that is cut short is not completed by the bytes of the batch before it', () => {
  const command = acquire([1, 1], 'invoices');
  const payload = encodeBatch(7, [commandTuple(command)]);

  for (let length = 0; length < payload.length; length += 1) {
    expect(decodeBatch(payload)).toEqual({ stamp: 7, commands: [command] });
    expect(() => decodeBatch(payload.subarray(0, length)), `${length} bytes`).toThrow();
  }
});
