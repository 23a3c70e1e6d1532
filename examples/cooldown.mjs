// At most one reminder for each user in a period, whichever process is asked. The lease is never released: it runs out.
// On Linux, a single node also counts the time between its runs, so this works in a script too.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast } from 'holdfast';

const cooldownMs = 500;

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data') });

async function remind(user) {
  // One id serves all callers, because tryAcquire also refuses the id that has the lease.
  const term = await node.createLease(`reminder/${user}`, 'cooldown').tryAcquire({ expireAfter: cooldownMs });
  console.log(term === null ? `${user} has just had a reminder` : `${user} gets a reminder`);
  return term !== null;
}

const startedAt = performance.now();
assert.equal(await remind('ann'), true);
assert.equal(await remind('bob'), true);
while (!(await remind('ann'))) await pause(200);
assert.ok(performance.now() - startedAt >= cooldownMs);

await node.close();
await rm(directory, { recursive: true });
