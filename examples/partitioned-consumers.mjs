// Workers share the rows of a table in PostgreSQL by partitions. Each write is fenced, so a worker that was paused cannot
// handle a message twice. A node and a client stand for two processes. Needs a database: set PGHOST and so on, as for psql.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast } from 'holdfast';
import { assertAdmitted } from 'holdfast/fencing';
import pg from 'pg';

const database = new pg.Pool();
await database.query(`
  CREATE TABLE example_fence (part int PRIMARY KEY, token bigint NOT NULL DEFAULT 0);
  INSERT INTO example_fence SELECT generate_series(0, 7);
  CREATE TABLE example_message (id serial PRIMARY KEY, part int NOT NULL, handled int NOT NULL DEFAULT 0)`);

// One statement checks the token and handles the oldest message. It changes no fence if a later owner has written.
const handleNext = `
  WITH fence AS (UPDATE example_fence SET token = $2 WHERE part = $1 AND token <= $2 RETURNING part),
  done AS (UPDATE example_message SET handled = handled + 1 WHERE handled = 0 AND id =
    (SELECT min(id) FROM example_message JOIN fence USING (part) WHERE handled = 0))
  SELECT FROM fence`;

async function own({ index, fencingToken: token }, stop) {
  while (!stop.aborted) {
    assertAdmitted((await database.query(handleNext, [index, token])).rowCount, { token });
    await pause(10);
  }
}

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data'), listen: '127.0.0.1:0' });
const client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });
const mailboxes = node.createPartitions('mailboxes', 8);
for (let message = 0; message < 200; message += 1) {
  await database.query('INSERT INTO example_message (part) VALUES ($1)', [mailboxes.indexOf(`user-${message % 40}`)]);
}
const count = async (where) => (await database.query(`SELECT FROM example_message WHERE ${where}`)).rowCount;

const [first, second] = [new AbortController(), new AbortController()];
const runs = [
  mailboxes.run({ own, signal: first.signal }),
  client.createPartitions('mailboxes', 8).run({ own, signal: second.signal }),
];
while ((await count('handled > 0')) < 100) await pause(10);
first.abort(); // The other worker takes over.
while ((await count('handled = 0')) > 0) await pause(10);
second.abort();
await Promise.all(runs);

console.log(await count('handled = 1'), 'messages were handled once');
await database.query('DROP TABLE example_fence, example_message');
await database.end();
await client.close();
await node.close();
await rm(directory, { recursive: true });
