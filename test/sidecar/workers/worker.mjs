// Takes locks with a client of its own, and prints for how long each hold is certain. Usage: worker.mjs ENDPOINTS
import { writeSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast, LockError } from 'holdfast';

const now = () => Number(process.hrtime.bigint()) / 1e6;
const note = (kind, fields) => writeSync(1, `${JSON.stringify({ kind, at: now(), ...fields })}\n`);

const client = await Holdfast.connect({
  endpoints: process.argv[2].split(','),
  sessionTtl: 3_000,
  readyTimeout: 120_000,
});
const choices = [['one'], ['other'], ['one', 'other']];

async function work(handle) {
  const tokens = Object.fromEntries(handle.parts.map(({ name, fencingToken }) => [name, fencingToken]));
  const until = now() + handle.remaining();
  if (handle.isHeld) note('certain', { tokens, until });
  await pause(30);
  note('ended', { tokens });
}

for (let turn = 0; ; turn += 1) {
  const locks = choices[turn % choices.length].map((lock) => ({ lock }));
  await client.useAll(locks, { timeout: 5_000 }, work).catch((error) => {
    if (!(error instanceof LockError)) throw error;
    return pause(100);
  });
}
