import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Subprocess } from '../../support/subprocess.ts';

const program = fileURLToPath(new URL('../programs/scheduled.mjs', import.meta.url));

/** See test/README.md. */
const ticks = 20 * Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);
const everyMs = 150;

/** How often each tick ran in three processes, whose timers differ by up to two seconds, and one of which is killed. */
async function runsOf(at: 'start' | 'end'): Promise<readonly number[]> {
  await using serving = await ProcessCluster.start(['a']);
  const journal = join(serving.folder, 'journal');
  const first = Math.ceil(Date.now() / 1_000) * 1_000 + 2_000;
  const shared = { endpoints: serving.endpoints, at, name: 'job', first, everyMs, ticks, journal };
  const start = (lateMs: number): Subprocess =>
    new Subprocess([program, JSON.stringify({ ...shared, lateMs, startedAt: Date.now() })], {
      stdio: 'inherit',
    });
  const steady = [start(1_000), start(2_000)];
  const ends = steady.map((child) => child.end());
  const isOver = Promise.all(ends).then(() => true);
  let kills = 0;
  for (let isDone = false; !isDone;) {
    // The earliest process, because that one does the work.
    const killed = start(0);
    kills += 1;
    isDone = await Promise.race([isOver, pause(2_500, false)]);
    await killed.kill();
  }
  const runs = readFileSync(journal, 'utf8').trim().split('\n').map(Number);
  const counts = Array.from({ length: ticks }, (_, tick) => runs.filter((run) => run === tick).length);
  // A process works on one tick at a time.
  expect(counts.filter((count) => count !== 1).length).toBeLessThanOrEqual(kills);
  return counts;
}

it('a scheduled job runs once for each tick in a fleet, although clocks differ and processes die', async () => {
  const [atStart, atEnd] = await Promise.all([runsOf('start'), runsOf('end')]);

  expect(atStart.filter((runs) => runs > 1)).toEqual([]);
  expect(atEnd.filter((runs) => runs === 0)).toEqual([]);
  if (process.env['HOLDFAST_TEST_ROUNDS'] !== undefined) {
    const counted = (runs: readonly number[]): string =>
      [0, 1, 2].map((times) => `${runs.filter((run) => run === times).length} ran ${times} times`).join(', ');
    console.log(`at start: ${counted(atStart)}; at end: ${counted(atEnd)}`);
  }
});
