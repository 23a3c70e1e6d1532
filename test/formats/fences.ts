import { readFileSync } from 'node:fs';
import { expect } from 'vitest';

/** A row of the table of fences. */
interface FenceRow {
  readonly id: string;
  readonly name: string;
  readonly token: number;
  readonly version: number;
}

const stored: Readonly<Record<'sqlite' | 'postgresql', readonly FenceRow[]>> = JSON.parse(
  readFileSync(new URL('../golden/0.9.0/fences.json', import.meta.url), 'utf8'),
);

/**
 * Fills an empty table of fences with the rows that release 0.9.0 stored, and expects that each refuses a lower token. With
 * another key for a name, this version would start a second row, and admit a stale holder. MySQL has the keys of PostgreSQL.
 */
export async function expectStoredFences(
  dialect: 'sqlite' | 'postgresql' | 'mysql',
  query: (sql: string) => unknown,
  commit: (resource: string, token: number) => Promise<void>,
): Promise<void> {
  const rows = stored[dialect === 'sqlite' ? dialect : 'postgresql'];
  expect(rows).not.toHaveLength(0);
  const values = rows.map(({ id, name, token, version }) => `('${id}', '${name}', ${token}, ${version})`);
  await query(`INSERT INTO holdfast_fences (id, name, token, version) VALUES ${values.join(', ')}`);

  for (const { name, token } of rows) {
    await expect(commit(name, token - 1)).rejects.toMatchObject({ code: 'FENCED', highestSeen: token });
    await commit(name, token + 1);
  }
}
