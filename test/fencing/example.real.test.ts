import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { postgresql } from './databases.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

it.skipIf(postgresql.missing !== undefined)(
  `the examples with PostgreSQL refuse the paused worker, and handle each message once ${postgresql.missing ?? ''}`,
  async () => {
    if (postgresql.missing !== undefined) return;
    const database = await postgresql.open();
    try {
      const options = { cwd: root, env: { ...process.env, ...database.environment } };
      const outputOf = async (file: string): Promise<string> =>
        (await promisify(execFile)(process.execPath, [`examples/${file}`], options)).stdout;

      expect(await outputOf('fenced-postgresql.mjs')).toBe('FENCED and the balance is 20\n');
      expect(await outputOf('partitioned-consumers.mjs')).toBe('200 messages were handled once\n');
    } finally {
      await database.close();
    }
  },
);
