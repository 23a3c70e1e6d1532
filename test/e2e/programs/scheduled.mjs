// Runs a job at each tick, like every process of a fleet. Its timers are late by a fixed time, as if its clock was behind.
import { appendFileSync } from 'node:fs';
import { Holdfast } from 'holdfast';

const { endpoints, at, name, first, everyMs, ticks, lateMs, startedAt, journal } = JSON.parse(process.argv[2]);
const client = await Holdfast.connect({ endpoints, sessionTtl: 1_000 });
const running = [];
for (let tick = 0; tick < ticks; tick += 1) {
  const slot = first + tick * everyMs;
  const wait = slot + lateMs - Date.now();
  if (slot < startedAt) continue;
  await new Promise((resolve) => setTimeout(resolve, wait));
  const work = async () => {
    appendFileSync(journal, `${tick}\n`);
    await new Promise((resolve) => setTimeout(resolve, everyMs / 3));
  };
  running.push(client.oncePerTick(name, slot, work, { at }).catch((error) => console.error(error.message)));
}
await Promise.all(running);
await client.close();
