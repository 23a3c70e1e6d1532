// A process of a fleet with two scheduled jobs. Appends each `JobEvent` to a file. Arguments: that file, and options as JSON.
import { appendFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast, LockError } from 'holdfast';

const [, , journal, options] = process.argv;
const everyMs = 500;
process.once('disconnect', () => process.exit(1));
const provider = await Holdfast.open({ ...JSON.parse(options), sessionTtl: 2_000, readyTimeout: 600_000 });
provider.on('role', (role) => process.send(role));
process.send(provider.role);

async function call(job, slot) {
  const note = (kind, handle) => {
    // The time comes first: a lock that is held afterwards was held then.
    const time = Number(process.hrtime.bigint()) / 1e6;
    const token = handle?.isHeld ? handle.fencingToken : undefined;
    appendFileSync(journal, `${JSON.stringify({ kind, job, slot, time, token, pid: process.pid })}\n`);
  };
  const work = async (handle) => {
    note('began', handle);
    await pause(150);
    note('ended', handle);
  };
  try {
    await provider.oncePerTick(job, slot, work, { at: job });
    note('returned');
  } catch (error) {
    if (!(error instanceof LockError)) throw error;
  }
}

async function schedule(job) {
  for (;;) {
    const slot = Math.ceil(Date.now() / everyMs) * everyMs;
    await pause(Math.max(1, slot - Date.now()));
    await call(job, slot);
  }
}

await Promise.all(['start', 'end'].map(schedule));
