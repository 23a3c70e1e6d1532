// Runs deploy/sidecar/compose.yaml on a real engine, kills its sidecar, and stops it all during a job. It is the second part of
// `npm run test:docker`. Without an engine this is an error, not a skip.
import { execFile } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { faultsOfStop, hasJustBegun, overlapsIn, stepsIn } from '../sidecar/worker-logs.mjs';

const folder = fileURLToPath(new URL('../../deploy/sidecar', import.meta.url));
const project = 'holdfast-test-sidecar';
const sidecar = `${project}-sidecar-1`;
const workers = [1, 2].map((number) => `${project}-worker-${number}`);
const timeoutMs = 120_000;

const failures = await main().catch((error) => [error.message]);
if (failures.length > 0) await compose(['logs', '--tail', '20']).then(say, () => undefined);
await compose(['down', '--volumes', '--remove-orphans', '--timeout', '5']).catch((error) =>
  failures.push(error.message),
);
for (const failure of failures) say(`FAILED: ${failure}`);
process.exitCode = failures.length === 0 ? 0 : 1;

async function main() {
  say('building, and bringing up the nodes, the sidecar and two workers');
  await compose(['up', '--build', '--wait', '--wait-timeout', '180']);
  const health = await inspect(sidecar, '.State.Health.Status');
  say(`the sidecar is ${health}`);
  const first = await until('a job', async () => (await logs()).flatMap(stepsIn).at(-1));
  const wasEarly = (await logs()).some((log) => log.includes('No such file'));

  await docker(['kill', sidecar]);
  await docker(['start', sidecar]);
  const isFresh = (log) => hasJustBegun(log) && stepsIn(log).at(-1).token > first.token;
  const holder = await until('a job after the kill', async () => {
    const found = await logs();
    return workers.find((_, at) => isFresh(found[at]));
  });
  say(`after a kill and a start of the sidecar, ${holder} has begun a job`);

  await compose(['stop']);
  const log = await logOf(holder);
  const ends = await Promise.all([sidecar, ...workers].map((name) => inspect(name, '.State.ExitCode')));
  const stepsAfter = stepsIn(log).filter(({ isStopping }) => isStopping).length;
  say(`compose stop: ${stepsAfter} steps after the signal, exit codes ${ends.join(', ')}`);
  return [
    health !== 'healthy' && 'the health check of the image does not pass',
    wasEarly && 'a worker started before the sidecar',
    ends.some((code) => code !== '0') && 'a container did not exit with 0',
    ...faultsOfStop(log),
    ...overlapsIn(await logs()),
  ].filter(Boolean);
}

async function until(what, probe) {
  const giveUpAt = performance.now() + timeoutMs;
  for (;;) {
    const found = await probe();
    if (found !== undefined) return found;
    if (performance.now() > giveUpAt) throw new Error(`timed out after ${timeoutMs} ms waiting for ${what}`);
    await pause(250);
  }
}

function logs() {
  return Promise.all(workers.map(logOf));
}

function logOf(container) {
  return docker(['logs', '--timestamps', container]);
}

async function inspect(container, field) {
  return (await docker(['inspect', '--format', `{{${field}}}`, container])).trim();
}

function compose(args) {
  return docker(['compose', '--project-name', project, ...args]);
}

async function docker(args) {
  return (await promisify(execFile)('docker', args, { cwd: folder, maxBuffer: 64 * 1024 * 1024 })).stdout;
}

function say(text) {
  console.log(`${(performance.now() / 1_000).toFixed(1).padStart(6)} s  ${text}`);
}
