// Every process of a fleet has the same schedule, but each report is written once. A node and a client stand for two
// processes here, and the night comes every second.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';
import { oncePerTick } from 'holdfast/node-cron';
import cron from 'node-cron';

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data'), listen: '127.0.0.1:0' });
const client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });

const runs = [];
const writeReport = async () => 'written'; // If it throws, another process repeats it, because of `at: 'end'`.

for (const provider of [node, client]) {
  const run = oncePerTick(provider, 'report', writeReport, { at: 'end' });
  const record = async (tick) => ({ at: tick.date.toISOString(), ...(await run(tick)) });
  cron.schedule('* * * * * *', (tick) => runs.push(record(tick)));
}

while (runs.length < 4) await new Promise((resolve) => setTimeout(resolve, 50));
for (const task of cron.getTasks().values()) await task.destroy();
const ticks = await Promise.all(runs);
console.table(ticks);

const written = ticks.filter(({ ran }) => ran).map(({ at }) => at);
if (written.length === 0 || new Set(written).size < written.length) process.exitCode = 1;
await client.close();
await node.close();
await rm(directory, { recursive: true });
