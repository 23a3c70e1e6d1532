import { describe, expect, it } from 'vitest';
import { knownLetters, knownVersion } from '../../../src/node/levels/newer-rows.ts';
import { rowChangeOf } from '../../../src/node/state/row-codec.ts';
import type { RowValue } from '../../../src/table/row-format/changed-rows.ts';
import { rowLetters, rowsVersion } from '../../../src/table/rows.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import type { Callback, Opened, RowConsumer, Store } from '../../../storage/index.ts';

/** Adds a row to the table of `store`. */
const withRow = (store: Store, key: string, cells: RowValue): Store => {
  const { value = new Uint8Array() } = rowChangeOf({ key, value: cells });
  const open = (take: RowConsumer, done: Callback<Opened>): void => {
    take([{ key: Buffer.from(key), value }]);
    store.open(() => undefined, done);
  };
  return new Proxy(store, {
    get: (_, name) => {
      const member: unknown = name === 'open' ? open : Reflect.get(store, name);
      return typeof member === 'function' ? member.bind(store) : member;
    },
  });
};

/** A node that was restarted with this row in its data. */
function restartedWith(key: string, cells: RowValue): SimulatedCluster {
  const cluster = new SimulatedCluster(['a']);
  cluster.startAll();
  cluster.untilReady();
  cluster.kill('a');
  cluster.wrapStore = (_, store) => withRow(store, key, cells);
  cluster.start('a');
  cluster.time.advance(1_000);
  return cluster;
}

describe('data of a newer version', () => {
  it.each([
    ['rows of a higher version', 'm', [rowsVersion + 1, 1, 1, 1, 1, 1]],
    ['rows of a kind that comes last', '~0', [1]],
    ['rows of a kind that comes first', 'a0', [1]],
  ] as const)('(%s) is refused as NEWER_FORMAT, and left intact for the version that wrote it', (_, key, cells) => {
    const cluster = restartedWith(key, cells);
    const refused = cluster.runtime('a').status();
    let outcome: unknown;
    cluster.runtime('a').whenReady((result) => {
      outcome = result;
    });

    cluster.kill('a');
    cluster.wrapStore = (__, store) => store;
    cluster.start('a');
    cluster.untilReady();

    expect(refused).toMatchObject({ role: 'failed', reason: expect.stringMatching(/^NEWER_FORMAT: .*do not replace/) });
    expect(outcome).toMatchObject({ ok: false, failure: { code: 'BACKEND', cause: { code: 'NEWER_FORMAT' } } });
    expect(cluster.runtime('a').status().role).toBe('leader');
  });

  it.each([
    ['a version that never was', 'm', [0, 1, 1, 1, 1, 1]],
    ['no version', 'm', ['2', 1, 1, 1, 1, 1]],
    ['a row out of place', 's0', [1]],
  ] as const)('is not assumed for rows with %s: they count as damage', (_, key, cells) => {
    expect(restartedWith(key, cells).runtime('a').status().role).toBe('quarantined');
  });

  it('is detected with the same row letters and version that the table uses', () => {
    expect([...knownLetters].sort()).toEqual(Object.values(rowLetters).sort());
    expect(knownVersion).toBe(rowsVersion);
  });
});
