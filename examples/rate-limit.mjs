// A mail provider accepts five calls in a fifth of a second, from the whole fleet together. Each call takes one of five
// permits, and returns it when that time has passed.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data') });
const [limit, windowMs] = [5, 200];

/**
 * All processes use the same name and limit. A sticky permit outlives its process, so neither `close()` nor a crash returns it
 * early. `maxHold` returns it then, and must be well above the longest call and the window together.
 */
async function limited(call) {
  const permit = await node.acquireSemaphore('mail-api', limit, { sticky: true, maxHold: 30_000 });
  try {
    return await call();
  } finally {
    // Nobody awaits this release. If it fails, maxHold returns the permit.
    setTimeout(() => permit.release().catch(() => undefined), windowMs);
  }
}

const calls = [];
await Promise.all(Array.from({ length: 20 }, () => limited(async () => calls.push(performance.now()))));

const most = Math.max(...calls.map((at) => calls.filter((other) => other >= at && other < at + windowMs).length));
console.log('at most', most, 'calls in', windowMs, 'ms');
if (most > limit) process.exitCode = 1;
await node.close();
await rm(directory, { recursive: true });
