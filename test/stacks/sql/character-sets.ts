import { expect } from 'vitest';
import type { AnyConnection } from './connections.ts';
import { blockNamed } from './installed.ts';

/** Names, and how a table without utf8mb4 shows them. The character set swe7 lacks even some of ASCII. */
const escaped: Readonly<Record<string, string>> = {
  'order/7: a_b-c.d': 'order/7: a_b-c.d',
  'a@[~]%\\': 'a%40%5B%7E%5D%25%5C',
  '注文/7': '%E6%B3%A8%E6%96%87/7',
  'tag/😀': 'tag/%F0%9F%98%80',
  ['ä'.repeat(2_048)]: '%C3%A4'.repeat(2_048),
};

/** Expects that `commit` fences each name in each character set that a server of MySQL or MariaDB has. */
export async function expectAnyCharacterSet(
  tx: AnyConnection,
  commit: (resource: string, token: number, table: string) => Promise<void>,
): Promise<void> {
  const characterSets = (await tx.rows('SHOW CHARACTER SET')).map((row) => String(row['Charset']));
  expect(characterSets).toEqual(expect.arrayContaining(['sjis', 'utf8mb3', 'utf8mb4']));
  const names = Object.keys(escaped);
  for (const characterSet of characterSets) {
    const table = `in_${characterSet}`;
    await tx.query(
      blockNamed('table of fences in MySQL').replace('holdfast_fences', table).replace('utf8mb4', characterSet),
    );
    // Releases up to 0.10.0 stored the bytes of the name as they were, where the column took them.
    await tx.query(`INSERT IGNORE INTO ${table} VALUES (SHA2('Łukasz', 256), X'c581756b61737a', 9, 1)`);

    await expect(commit('Łukasz', 8, table), characterSet).rejects.toMatchObject({ code: 'FENCED' });
    for (const [at, name] of names.entries()) await commit(name, 10 + at, table);

    const rows = await tx.rows(`SELECT name FROM ${table} WHERE token > 9 ORDER BY token`);
    expect(
      rows.map(({ name }) => String(name)),
      characterSet,
    ).toEqual(characterSet === 'utf8mb4' ? names : Object.values(escaped));
  }
}
