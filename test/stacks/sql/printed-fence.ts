import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { fenceTransaction } from '../../../src/fencing/index.ts';
import type { AnyConnection } from './connections.ts';
import { blockNamed } from './installed.ts';

/** Rejects with the code `FENCED` or `40001`, like `fenceTransaction`. */
export type Fence = (resource: string, token: number) => Promise<void>;

const hexOf = (name: string): string => Buffer.from(name).toString('hex');
const sha256Of = (name: string): string => createHash('sha256').update(name).digest('hex');

/** What a reader of docs/fence-table.md would write, with the statements of that page. */
export function printedFence({ dialect, rows }: AnyConnection): Fence {
  return async (name, token) => {
    const given: Readonly<Record<string, unknown>> = {
      key: (dialect === 'sqlite' ? hexOf : sha256Of)(name),
      name,
      // As from a header or a variable. Compared as text, 9 would be above 10.
      token: String(token),
    };
    const results = [];
    for (const statement of blockNamed(`fence in ${dialect}`).split(';').slice(0, -1)) {
      const values: unknown[] = [];
      const text = statement.replace(/:(\w+)/g, (_, parameter: string) => {
        values.push(given[parameter]);
        return dialect === 'postgresql' ? `$${values.length}` : '?';
      });
      results.push(await rows(text, values));
    }
    const row = results[dialect === 'mysql' ? 1 : 0]?.[0];
    if (Number(row?.['token']) !== token) throw Object.assign(new Error('a newer holder'), { code: 'FENCED' });
    if (row?.['is_current'] === 0) throw Object.assign(new Error('an outdated snapshot'), { code: '40001' });
  };
}

/** Runs a fence in a transaction of `tx`. */
export const committed =
  (tx: AnyConnection, fence: Fence): Fence =>
  async (resource, token) => {
    await tx.query('BEGIN');
    try {
      await fence(resource, token);
    } catch (error) {
      await tx.query('ROLLBACK');
      throw error;
    }
    await tx.query('COMMIT');
  };

/** `commitOther` and `fenceTransaction` take turns at random. They must refuse each other's lower tokens, and write the same rows. */
export async function expectSharedRows(tx: AnyConnection, commitOther: Fence): Promise<void> {
  const { dialect, query } = tx;
  const commitOurs = committed(tx, (resource, token) => fenceTransaction(query, { dialect, resource, token }));
  const keys = blockNamed('keys of fences')
    .trim()
    .split('\n')
    .map((line) => line.split(/ +/))
    .filter(([kind]) => kind === (dialect === 'sqlite' ? 'sqlite' : 'sha256'));
  expect(keys).toHaveLength(2);
  await query('DELETE FROM holdfast_fences');
  for (const [, name = '', id] of keys) {
    await commitOther(name, 8);
    await expect(commitOurs(name, 7)).rejects.toMatchObject({ code: 'FENCED' });
    expect(await tx.rows(`SELECT name FROM holdfast_fences WHERE id = '${id}'`)).toEqual([{ name }]);
  }

  const names = fc.constantFrom('a', 'A', 'a ', 'ä', 'a\u0308', "'; -- \\ %s ? :a", '😀', 'n'.repeat(4_096));
  const tokens = fc.oneof(fc.integer({ min: 8, max: 11 }), fc.integer({ min: 2 ** 53 - 2, max: 2 ** 53 - 1 }));
  const calls = fc.array(fc.tuple(fc.boolean(), names, tokens), { minLength: 30, maxLength: 40 });
  const property = fc.property(calls, async (made) => {
    await query('DELETE FROM holdfast_fences');
    const expected = new Map<unknown, { readonly token: number; readonly version: number }>();
    for (const [isOurs, name, token] of made) {
      const before = expected.get(name) ?? { token: 0, version: 0 };
      const call = (isOurs ? commitOurs : commitOther)(name, token);
      if (token < before.token) await expect(call).rejects.toMatchObject({ code: 'FENCED' });
      else await call.then(() => expected.set(name, { token, version: before.version + 1 }));
    }
    const rows = await tx.rows('SELECT name, token, version FROM holdfast_fences');
    expect(rows).toHaveLength(expected.size);
    for (const { name, token, version } of rows)
      expect({ token: Number(token), version: Number(version) }).toEqual(expected.get(name));
  });
  await fc.assert(property, { numRuns: 3 });
}
