import { createHash } from 'node:crypto';
import type { Held, LockClient } from '../load-generator/lock-client.ts';
import { packageAt } from './package-at.ts';
import type { PostgresSettings } from './settings.ts';
import { withinLimit } from './time-limit.ts';

/** What the bench uses of the package `pg`. */
interface PostgresPackage {
  readonly Pool: new (options: {
    readonly host: string;
    readonly port: number;
    readonly user: string;
    readonly database: string;
    readonly max: number;
    readonly idleTimeoutMillis: number;
  }) => PostgresPool;
}

interface PostgresPool {
  connect(): Promise<PostgresConnection>;
  on(event: 'error', listener: () => void): unknown;
  end(): Promise<void>;
}

interface PostgresConnection {
  query(query: { readonly name: string; readonly text: string; readonly values: readonly string[] }): Promise<unknown>;
  release(): void;
}

/** Of one load generator: a session lock belongs to its connection, so every holder and every waiter needs one. */
const connectionsMax = 300;

/** Session-level advisory locks, as prepared statements; the key is a hash of the name. */
export async function openPostgres({ packages, port, user }: PostgresSettings): Promise<LockClient> {
  const { Pool } = packageAt<PostgresPackage>(packages, 'pg');
  // By default the pool closes a connection after 10 s without use, which pass while other subjects are measured.
  const size = { max: connectionsMax, idleTimeoutMillis: 0 };
  const pool = new Pool({ host: '127.0.0.1', port, user, database: 'postgres', ...size });
  pool.on('error', () => undefined);
  return {
    acquire: async (name) => lockOn(await pool.connect(), name),
    // A caller that times out while it waits for a connection sends nothing, as with the pool's own time limit.
    acquireWithin: (name, timeoutMs) =>
      withinLimit(timeoutMs, async (throwIfLate) => {
        const connection = await pool.connect();
        try {
          throwIfLate();
        } catch (error) {
          connection.release();
          throw error;
        }
        return await lockOn(connection, name);
      }),
    status: async () => ({ isLeader: true }),
    close: () => pool.end(),
  };
}

async function lockOn(connection: PostgresConnection, name: string): Promise<Held> {
  const values = [keyOf(name)];
  await connection.query({ name: 'lock', text: 'select pg_advisory_lock($1)', values });
  return {
    release: async () => {
      await connection.query({ name: 'unlock', text: 'select pg_advisory_unlock($1)', values });
      connection.release();
    },
  };
}

const keyOf = (name: string): string => createHash('sha1').update(name).digest().readBigInt64BE().toString();
