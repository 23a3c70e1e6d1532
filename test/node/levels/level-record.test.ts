import { expect, it } from 'vitest';
import { LevelRecord } from '../../../src/node/levels/level-record.ts';
import type { Callback } from '../../../storage/index.ts';

/** A record over a disk whose writes end when `end` is called. */
function recordAt(recorded: number | undefined) {
  const writes: { readonly level: number; readonly done: Callback }[] = [];
  const failures: string[] = [];
  const store = { raiseLevel: (level: number, done: Callback) => void writes.push({ level, done }) };
  const failed = (error: Error): void => void failures.push(error.message);
  const record = new LevelRecord({ store, recorded, levelMax: 3, failed });
  const end = (error?: Error): void =>
    writes.at(-1)?.done(error === undefined ? { ok: true, value: undefined } : { ok: false, error });
  return { record, writes, failures, end };
}

it('a level is recorded once, before data of it can be written', () => {
  const { record, writes, end } = recordAt(undefined);
  const reported: string[] = [];

  record.require(1, () => reported.push('first'));
  record.require(2, () => reported.push('second'));
  record.require(2, () => reported.push('again'));
  const before = [record.covers(1), record.covers(2), ...reported];
  end();

  expect(before).toEqual([true, false, 'first']);
  expect([record.covers(2), ...reported]).toEqual([true, 'first', 'second', 'again']);
  expect(writes.map(({ level }) => level)).toEqual([2]);
});

it('a higher level that is requested meanwhile is recorded after the first', () => {
  const { record, writes, end } = recordAt(1);
  const reported: number[] = [];

  for (const level of [2, 3]) record.require(level, () => reported.push(level));
  end();
  const between = [...reported];
  end();

  expect([between, reported]).toEqual([[2], [2, 3]]);
  expect(writes.map(({ level }) => level)).toEqual([2, 3]);
});

it('a failed write or an unknown level stops the node, and no waiting callback runs', () => {
  const { record, failures, end } = recordAt(1);
  const reported: number[] = [];

  record.require(2, () => reported.push(2));
  end(new Error('the disk is gone'));
  record.require(4, () => reported.push(4));

  expect(reported).toEqual([]);
  expect(failures).toEqual(['the disk is gone', expect.stringContaining('feature level 4')]);
});
