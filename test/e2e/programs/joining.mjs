// A process of a fleet with `join: 'auto'`, or a client of it, whose callers take locks again and again. Prints each
// `FleetLine` as JSON. Arguments: its options (with `endpoints` for a client) and its `Work` as JSON, and its name.
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast } from 'holdfast';
import { RandomStream } from '../../../dist/unbundled/src/testing/random-stream.js';

const options = JSON.parse(process.argv[2]);
const { callers, locks, holdMs, restMsMax, probeRestMs } = JSON.parse(process.argv[3]);
const random = new RandomStream(1, process.argv[4]);

const now = () => Number(process.hrtime.bigint()) / 1e6;
const say = (line) => console.log(JSON.stringify(line));
const log = (context, text) => say({ kind: 'log', text: `${text} ${JSON.stringify(context)}` });
const logger = { debug: () => {}, info: log, warn: log, error: log };

// The process ends when the test is killed.
process.stdin.on('end', () => process.exit(1)).resume();

// Reports delays of the event loop, which tell an overloaded machine from a fault.
const tickMs = 100;
const stallMsMin = 300;
let lastTick = { at: now(), usage: process.cpuUsage() };
setInterval(() => {
  const ms = Math.round(now() - lastTick.at - tickMs);
  const { user, system } = process.cpuUsage(lastTick.usage);
  if (ms >= stallMsMin) say({ kind: 'stall', ms, processorMs: Math.round((user + system) / 1_000) });
  lastTick = { at: now(), usage: process.cpuUsage() };
}, tickMs);

const settings = { ...options, logger, readyTimeout: 600_000 };
const opening = 'endpoints' in options ? Holdfast.connect(settings) : Holdfast.open({ ...settings, join: 'auto' });

let isOver = false;
process.once('SIGTERM', async () => {
  isOver = true;
  const opened = await opening;
  const from = now();
  await opened.close();
  say({ kind: 'closed', ms: Math.round(now() - from) });
  process.stdout.write('', () => process.exit(0));
});

const provider = await opening;
if ('role' in provider) {
  provider.on('role', (role) => say({ kind: 'role', role }));
  say({ kind: 'role', role: provider.role });
}

async function acquire(name) {
  const handle = await provider.acquireLock(name);
  handle.on('lost', ({ reason }) => isOver || say({ kind: 'lost', text: `${name}: ${reason}` }));
  return handle;
}

async function useLock(caller) {
  const lock = `work/${caller % locks}`;
  const handle = await acquire(lock);
  const from = now();
  await pause(holdMs);
  // The time comes first: a lock that is held afterwards was held then.
  const to = now();
  if (handle.isHeld) say({ kind: 'hold', caller, lock, token: handle.fencingToken, from, to });
  await handle.release();
}

async function repeat(step, restMs) {
  while (!isOver) {
    try {
      await step();
    } catch (error) {
      if (!isOver) say({ kind: 'error', text: `${error.code}: ${error.message}` });
    }
    await pause(restMs());
  }
}

let hasOwnLock = false;
/**
 * Keeps one lock all the time, so that no end of the session goes unnoticed. Takes another one that nobody else wants, so
 * that a wait for it is an outage and no queue.
 */
async function watch() {
  if (!hasOwnLock) await acquire(`own/${process.pid}`);
  hasOwnLock = true;
  const handle = await acquire(`probe/${process.pid}`);
  say({ kind: 'served', at: now() });
  await handle.release();
  const { clusterId } = await provider.status();
  if (clusterId !== undefined) say({ kind: 'cluster', clusterId });
}

void repeat(watch, () => probeRestMs);
for (let caller = 0; caller < callers; caller += 1) {
  void repeat(
    () => useLock(caller),
    () => random.between(0, restMsMax),
  );
}
