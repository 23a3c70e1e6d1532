import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { mariadbServer, postgresServer, type ServerKind } from '../../test/support/servers.ts';
import { packageAt } from '../adapters/package-at.ts';
import { many } from '../table/many.ts';
import type { Side } from './messages.ts';
import { countText, cpuUsDuring, type OpenRows, type Row, scaled, times } from './row.ts';

/** What the benchmark uses of the packages `pg` and `mysql2`. */
interface Connection {
  query(sql: string): Promise<unknown>;
  end(): Promise<void>;
}

interface Database {
  readonly server: ServerKind;
  readonly dialect: 'postgresql' | 'mysql';
  /** What follows the columns of a new table. */
  readonly tableOptions: string;
  connect(packages: string, url: string): Promise<Connection>;
  /** Adds the rows of the resources `name/1` to `name/COUNT`. */
  fill(table: string, count: number): string;
}

/** One situation. Without `resource`, its transactions have no fence. */
interface Load {
  readonly label: string;
  readonly callers: number;
  readonly table: string;
  readonly resource?: (serial: number) => string;
}

const columns = '(id CHAR(64) PRIMARY KEY, name TEXT NOT NULL, token BIGINT NOT NULL, version BIGINT NOT NULL)';

export const postgresqlRows: OpenRows = rowsOf({
  server: postgresServer,
  dialect: 'postgresql',
  tableOptions: '',
  connect: async (packages, url) => {
    type Client = new (url: string) => Connection & { connect(): Promise<unknown> };
    const client = new (packageAt<{ readonly Client: Client }>(packages, 'pg').Client)(url);
    await client.connect();
    return client;
  },
  fill: (table, count) =>
    `INSERT INTO ${table} SELECT encode(sha256(('name/' || n)::bytea), 'hex'), 'name/' || n, 1, 1 FROM generate_series(1, ${count}) n`,
});

export const mariadbRows: OpenRows = rowsOf({
  server: mariadbServer,
  dialect: 'mysql',
  tableOptions: 'ENGINE=InnoDB CHARSET=utf8mb4',
  connect: (packages, url) =>
    packageAt<{ createConnection(url: string): Promise<Connection> }>(packages, 'mysql2/promise').createConnection(url),
  fill: (table, count) =>
    `INSERT INTO ${table} SELECT SHA2(CONCAT('name/', seq), 256), CONCAT('name/', seq), 1, 1 FROM seq_1_to_${count}`,
});

/** Each transaction changes one row of its caller. The time is that of the server and the callers. */
function rowsOf(database: Database): OpenRows {
  return async (settings, cleanUp) => {
    const { fenceTransaction }: typeof import('holdfast/fencing') = await import(
      pathToFileURL(join(settings.root, 'dist/src/fencing/index.js')).href
    );
    const names = [scaled(settings, 20_000), scaled(settings, 200_000)] as const;
    const connections = await prepare(database, settings.packages, names, cleanUp);
    const rounds = Math.min(10, scaled(settings, 10));
    let serial = 0;
    const transact = async ({ table, resource }: Load, connection: Connection, caller: number): Promise<void> => {
      await connection.query('BEGIN');
      serial += 1;
      // Callers that meet at one resource would refuse each other's tokens if those differed.
      const fence = resource && { dialect: database.dialect, table, resource: resource(serial), token: 2 };
      if (fence !== undefined) await fenceTransaction((sql) => connection.query(sql), fence);
      await connection.query(`UPDATE account SET cents = cents + 1 WHERE id = ${caller}`);
      await connection.query('COMMIT');
    };
    const row = (name: string, ...loads: readonly [Load, Load]): Row => ({
      name,
      sides: [loads[0].label, loads[1].label],
      time: async (side) => {
        const load = loads[side];
        const each = (rounds * callersMax) / load.callers;
        const run = (connection: Connection, caller: number): Promise<void> =>
          many(each, 1, () => transact(load, connection, caller));
        const us = await cpuUsDuring(() => Promise.all(connections.slice(0, load.callers).map(run)));
        return us / (each * load.callers);
      },
    });
    const known = (label: string, side: Side, callers: number): Load => ({
      label,
      callers,
      table: `fences_${side}`,
      resource: (at) => `name/${1 + ((at * 7_919) % names[side])}`,
    });
    const fresh = (label: string, callers: number): Load => ({
      label,
      callers,
      table: 'fences_1',
      resource: (at) => `new/${at}`,
    });
    const [few, all] = [`${callers} callers`, `${callersMax} callers`];
    const among = (side: Side): Load => known(`${countText(names[side])} names`, side, callers);
    return [
      row('a transaction', { label: 'no fence', callers, table: '' }, known('a fence', 0, callers)),
      row('a fence among names', among(0), among(1)),
      row('a fence of a known name', known(few, 0, callers), known(all, 0, callersMax)),
      row('a fence of a new name', fresh(few, callers), fresh(all, callersMax)),
    ];
  };
}

const [callers, callersMax] = [10, 100];

/** Starts the server, and returns a connection for each caller. */
async function prepare(
  database: Database,
  packages: string,
  names: readonly number[],
  cleanUp: AsyncDisposableStack,
): Promise<readonly Connection[]> {
  const { url } = cleanUp.use(await database.server.start());
  const connect = async (): Promise<Connection> =>
    cleanUp.adopt(await database.connect(packages, url), (connection) => connection.end());
  const first = await connect();
  await first.query(`CREATE TABLE account (id INTEGER PRIMARY KEY, cents INTEGER NOT NULL) ${database.tableOptions}`);
  await first.query(`INSERT INTO account VALUES ${times(callersMax, (id) => `(${id}, 0)`).join()}`);
  for (const [side, count] of names.entries()) {
    await first.query(`CREATE TABLE fences_${side} ${columns} ${database.tableOptions}`);
    await first.query(database.fill(`fences_${side}`, count));
  }
  return [first, ...(await Promise.all(times(callersMax - 1, connect)))];
}
