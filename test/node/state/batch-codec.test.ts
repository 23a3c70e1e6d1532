import { expect, it } from 'vitest';
import { commandTuple } from '../../../src/commands/index.ts';
import { BatchError, decodeBatch, encodeBatch } from '../../../src/node/state/batch-codec.ts';
import { collectGarbage } from '../../garbage.ts';
import { acquire } from '../../table/table-harness.ts';

it('a batch that is cut short is not completed by the bytes of the batch before it', () => {
  const command = acquire([1, 1], 'invoices');
  const payload = encodeBatch(7, [commandTuple(command)]);

  for (let length = 0; length < payload.length; length += 1) {
    expect(decodeBatch(payload)).toEqual({ stamp: 7, commands: [command] });
    expect(() => decodeBatch(payload.subarray(0, length)), `${length} bytes`).toThrow(BatchError);
  }
});

it.each([
  ['bytes after the end', '9301019000'],
  ['arrays that are nested too deeply for the stack', '91'.repeat(100_000)],
  ['a negative timestamp', '9301ff90'],
  ['an unknown extension', 'd47f00'],
  ['a version that is a map with the key toString', '9381a8746f537472696e67010190'],
])('says that the entry cannot be executed if it has %s', (_what, hex) => {
  expect(() => decodeBatch(Buffer.from(hex, 'hex'))).toThrow(BatchError);
});

it('a command that is kept does not keep the names of the other commands in its entry', async () => {
  const names = ['a'.repeat(30), ...Array.from({ length: 25 }, () => 'b'.repeat(200))];
  const payload = encodeBatch(
    7,
    names.map((name) => commandTuple(acquire([1, 1], name))),
  );
  await collectGarbage();
  const before = process.memoryUsage().heapUsed;

  const kept = Array.from({ length: 1_000 }, () => decodeBatch(payload).commands[0]);
  await collectGarbage();

  expect((process.memoryUsage().heapUsed - before) / kept.length).toBeLessThan(1_500);
});
