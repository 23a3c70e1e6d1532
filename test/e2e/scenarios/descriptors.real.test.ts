import { readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast } from 'holdfast';
import { expect, it, onTestFinished } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { silentLogger as logger, systemClock } from '../../../src/platform/index.ts';
import { connectClient, type Refused } from '../../../src/transport/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { until } from '../../support/waiting.ts';

const program = fileURLToPath(new URL('../programs/many-files.mjs', import.meta.url));
const limit = 256;
const reserve = limit / 4;
const ignore = (): void => undefined;

interface Application {
  /** The number of descriptors that it can still open. */
  free(): number;
  openFiles(count: number): Promise<unknown>;
}

async function startApplication(options: object): Promise<Application> {
  const words = [process.execPath, program, JSON.stringify(options)];
  const args = ['-c', `ulimit -n ${limit} && exec "$@"`, 'sh', ...words];
  const child = new Subprocess(args, { program: 'sh', stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => child[Symbol.asyncDispose]());
  await child.nextLine();
  return {
    free: () => limit - readdirSync(`/proc/${child.pid}/fd`).length,
    openFiles: (count) => {
      child.write(`${count}\n`);
      return child.nextLine();
    },
  };
}

/** Connects clients that know only this node, until it refuses one. */
async function fill(endpoint: string): Promise<Refused> {
  for (let count = 0; count < limit; count += 1) {
    const refusal = await new Promise<Refused | undefined>((resolve) => {
      const channel = connectClient({
        endpoint,
        hello: { clusterId: undefined, label: 'idle', requireLeader: true, levels: knownLevels },
        clock: systemClock,
        insecure: false,
        dialTimeoutMs: 60_000,
        opened: () => resolve(undefined),
        handlers: { receive: ignore, drained: ignore, closed: ({ refused }) => resolve(refused) },
      });
      onTestFinished(() => channel.close());
    });
    if (refusal !== undefined) return refusal;
  }
  throw new Error('no client was refused');
}

/** Opens more silent connections than the reserve has descriptors, and waits until the node has closed the first one. */
async function flood(address: string): Promise<void> {
  const sockets = Array.from({ length: reserve + 16 }, () => connect(Number(address.split(':')[1]), '127.0.0.1'));
  onTestFinished(() => sockets.forEach((socket) => void socket.destroy()));
  await Promise.race(sockets.map((socket) => new Promise((end) => socket.on('error', end).on('close', end).resume())));
}

it.runIf(process.platform === 'linux')('a node with too many clients keeps its peers, disk and ports', async () => {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const [a = '', b = '', healthListen = '', ui = ''] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  // Both nodes are needed for a majority, so each grant shows that the disk and the links of node a work.
  const common = { members: { a, b }, readyTimeout: 60_000, limits: { checkpointEntries: 16 } };
  const ofA = { ...common, nodeId: 'a', listen: a, dataDir: join(folder, 'a'), shared: true } as const;
  const ofB = { ...common, nodeId: 'b', listen: b, dataDir: join(folder, 'b'), logger };
  const [application, firstB] = await Promise.all([startApplication({ ...ofA, healthListen, ui }), Holdfast.open(ofB)]);
  onTestFinished(() => firstB.close());

  expect(await fill(a)).toMatchObject({ code: 'OVERLOADED' });
  await using sibling = await Holdfast.open({ ...ofA, logger });
  await firstB.close();
  await Promise.all([a, healthListen, ui].map(flood));
  await using _ = await Holdfast.open(ofB);
  await using client = await Holdfast.connect({ endpoints: [a, b], readyTimeout: 60_000, logger });

  for (let count = 0; count < 20; count += 1) await client.createLock('job').use(ignore);
  await sibling.createLock('job').use(ignore);
  expect((await fetch(`http://${healthListen}/livez`)).status).toBe(200);
  expect((await fetch(`http://${ui}/`)).status).toBe(200);
  expect(application.free()).toBeGreaterThanOrEqual(reserve / 8);

  // In steps, as the load of an application grows. Together these are more files than the reserve has room for.
  for (let opened = 0; opened < reserve; opened += reserve / 8) {
    await until('a free quarter of the reserve', () => application.free() >= reserve / 4);
    await application.openFiles(reserve / 8);
  }
  await client.createLock('job').use(ignore);
});
