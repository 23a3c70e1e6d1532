// A client that works on partitions and calls singleFlight when its parent says so. Arguments: an endpoint, the session TTL,
// and the count of partitions. It reports by messages, with times of the clock that all processes share.
import { once } from 'node:events';
import { Holdfast } from 'holdfast';
import { guardedUpdate } from 'holdfast/fencing';
import pg from 'pg';

const [, , endpoint, ttl, count] = process.argv;
process.once('disconnect', () => process.exit(1));
const client = await Holdfast.connect({ endpoints: endpoint.split(','), sessionTtl: Number(ttl) });
const tell = (kind, fields) => process.send({ kind, time: Number(process.hrtime.bigint()) / 1e6, ...fields });
const end = new AbortController();

async function own(partition, stop) {
  tell('began', { index: partition.index, token: partition.fencingToken });
  await once(stop, 'abort');
  tell('ended', { index: partition.index, token: partition.fencingToken, isHeld: partition.isHeld });
}

const commands = {
  run: () => client.createPartitions('p', Number(count)).run({ own, signal: end.signal }),
  stop: () => end.abort(),
  // Like a write that was pending during a pause, it does not look whether the partition is still owned.
  async write({ index, token }) {
    const database = new pg.Client();
    await database.connect();
    const update = guardedUpdate({
      dialect: 'postgresql',
      table: 'part',
      where: { id: index },
      set: { pid: process.pid },
      token,
    });
    tell('wrote', { rows: (await database.query(update)).rowCount });
    await database.end();
  },
  async call({ key, callers }) {
    const work = async () => {
      const finished = once(process, 'SIGUSR2');
      tell('working', { key });
      await finished;
      tell('completed', { key });
      return process.pid;
    };
    const results = await Promise.all(Array.from({ length: callers }, () => client.singleFlight(key, work)));
    tell('results', { key, results });
  },
};
process.on('message', (message) => void commands[message.kind](message));
tell('ready');
