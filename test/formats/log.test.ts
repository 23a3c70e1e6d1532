import { expect, it } from 'vitest';
import { commandTuple, defaultTableLimits } from '../../src/commands/index.ts';
import { decodeBatch, encodeBatch } from '../../src/node/state/batch-codec.ts';
import { digestOf } from '../../src/node/state/row-codec.ts';
import { Table } from '../../src/table/index.ts';
import { chainOf } from '../../storage/index.ts';
import { loggedEntries, logs } from './golden.ts';
import { applyEntry } from './stored-state.ts';

it.each(logs)('applies each entry with the same result as the release: $release $file', (log) => {
  const table = new Table(defaultTableLimits);
  let chain = 0;

  for (const { payload, digest, ...rest } of loggedEntries(log)) {
    const entry = { ...rest, payload: new Uint8Array(Buffer.from(payload, 'hex')) };
    chain = chainOf(chain, entry);
    applyEntry(table, entry);

    expect({ index: entry.index, chain, digest: digestOf(table) }).toEqual({
      index: entry.index,
      chain: entry.chain,
      digest,
    });
  }
});

it.each(logs)('writes the entries of the release byte for byte: $release $file', (log) => {
  const batches = loggedEntries(log).filter(({ kind }) => kind === 'commands');
  expect(batches.length).toBeGreaterThan(100);

  for (const { payload } of batches) {
    const { stamp, commands } = decodeBatch(Buffer.from(payload, 'hex'));

    expect(Buffer.from(encodeBatch(stamp, commands.map(commandTuple))).toString('hex')).toBe(payload);
  }
});
