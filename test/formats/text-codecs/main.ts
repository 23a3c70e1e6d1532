/** A worker thread that encodes and decodes texts in each format, with its own copy of msgpackr. */

import { parentPort } from 'node:worker_threads';
import { isNativeAccelerationEnabled } from 'msgpackr';
import { commandTuple } from '../../../src/commands/index.ts';
import { decodeBatch, encodeBatch } from '../../../src/node/state/batch-codec.ts';
import { rowChangeOf, rowTupleOf } from '../../../src/node/state/row-codec.ts';
import { decodeValue, encodeValue } from '../../../src/transport/codec/msgpack.ts';
import { guarded, writing } from '../../table/table-harness.ts';

export type Encoded = Readonly<Record<'message' | 'entry' | 'row', Uint8Array>>;

/** The value of a register can have any characters. */
const writeOf = (text: string) => guarded({ name: 'guard', token: 1 }, writing([1, 1], 'register', text));

const encode = (texts: readonly string[]): Encoded => ({
  message: encodeValue(texts),
  entry: encodeBatch(1, texts.map(writeOf).map(commandTuple)),
  row: rowChangeOf({ key: 'q', value: texts }).value ?? new Uint8Array(),
});

function decode({ message, entry, row }: Encoded): Readonly<Record<keyof Encoded, unknown>> {
  const decoded = decodeValue(message);
  return {
    message: decoded.ok ? decoded.value : decoded.bad,
    entry: decodeBatch(entry).commands.map(
      (each) => each.kind === 'guarded' && each.request.kind === 'write' && each.request.value,
    ),
    row: rowTupleOf({ key: Buffer.from('q'), value: row }).value,
  };
}

parentPort?.on('message', (given: string[] | Encoded) => {
  parentPort?.postMessage(Array.isArray(given) ? encode(given) : decode(given));
});
parentPort?.postMessage(isNativeAccelerationEnabled);
