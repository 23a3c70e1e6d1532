import { mkdir } from 'node:fs/promises';
import { hotSpotsTable } from '../load-generator/hot-spots.ts';
import { Profiler } from '../load-generator/profiler.ts';
import { percentile, summaryOf } from '../statistics.ts';
import { textTable } from '../text-table.ts';
import { Link, type LinkShape } from './link.ts';
import { Pair } from './pair.ts';
import { committedPerSecond } from './replication.ts';

// What two nodes get through a link with latency: how fast log entries travel, and how late heartbeats are meanwhile.
// The seconds of each measurement may be given as an argument.

const seconds = Number(process.argv[2] ?? 5);

async function measure(shape: LinkShape): Promise<readonly string[]> {
  const pair = new Pair();
  const link = new Link(await pair.listen(), shape);
  await pair.link(`127.0.0.1:${await link.listen()}`);
  const { bytes, beatsMs, breaks } = await pair.run(seconds * 1_000);
  await pair.close();
  link.close();
  const late = beatsMs.toSorted((a, b) => a - b);
  return [
    `${shape.delayMs * 2} ms, ${(shape.bytesPerSecond * 8) / 1e6} Mbit/s`,
    (bytes / 1_048_576 / seconds).toFixed(2),
    percentile(late, 50).toFixed(0),
    percentile(late, 99).toFixed(0),
    String(breaks),
  ];
}

const rows: (readonly string[])[] = [];
for (const delayMs of [0, 50]) {
  for (const megabits of [1_000, 100, 10]) {
    rows.push(await measure({ delayMs, bytesPerSecond: (megabits * 1e6) / 8, bufferBytes: 256 * 1024 }));
  }
}
const header = ['round trip, rate', 'MiB/s', 'heartbeat p50 ms', 'p99 ms', 'broken links'];
process.stdout.write(`${textTable(header, rows)}\n`);

const distant: LinkShape = { delayMs: 50, bytesPerSecond: 1e9 / 8, bufferBytes: 256 * 1024 };
const rates: number[] = [];
for (let round = 0; round < 3; round += 1) rates.push((await committedPerSecond(distant, seconds * 1_000)) / 1_048_576);
const { median, min, max } = summaryOf(rates);
const range = `${median.toFixed(1)} MiB/s (${min.toFixed(1)} to ${max.toFixed(1)})`;
process.stdout.write(`\ncommitted by two voters at 100 ms, 1000 Mbit/s: ${range}\n`);

// In a round of its own, because the profiler slows the nodes down.
const profiler = new Profiler();
await profiler.start();
await committedPerSecond(distant, seconds * 1_000);
await mkdir('.bench/profiles', { recursive: true });
process.stdout.write(`\n${hotSpotsTable('two voters', await profiler.stop('.bench/profiles/link.cpuprofile'))}\n`);
