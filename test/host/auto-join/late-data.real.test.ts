import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import type { JoiningProcessDeps } from '../../../src/host/auto-join/joining-process.ts';
import { checkJoiningOptions } from '../../../src/host/auto-join/joining-settings.ts';
import { OwnDirectory } from '../../../src/host/auto-join/own-directory.ts';
import { Holdfast } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freeAddresses } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { until } from '../../support/waiting.ts';

type Started = Parameters<Parameters<JoiningProcessDeps['start']>[2]>[0];

const read = (directory: OwnDirectory) => new Promise((resolve) => directory.read(resolve));

const start = (directory: OwnDirectory) =>
  new Promise<Started>((resolve) => directory.start({ kind: 'found' }, () => undefined, resolve));

const stop = (started: Started) =>
  new Promise<void>((resolve) => (started.ok ? started.node.stop(0, resolve) : resolve()));

const namesIn = (path: string): string[] => readdirSync(path, { recursive: true, encoding: 'utf8' }).sort();

const stateOf = (path: string) => namesIn(path).map((name) => [name, statSync(join(path, name)).mtimeMs]);

const temporary = temporaryDirectory({ removedBy: afterAll });

/** A fleet that has stopped. The data of `a` lie elsewhere. */
async function makeStoppedFleet() {
  const { path } = temporary;
  const founders = await freeAddresses(['a', 'b', 'c']);
  const common = {
    ...quick,
    sessionTtl: 5_000,
    join: 'auto',
    founders,
    insecure: true,
    logger: silentLogger,
  } as const;
  const optionsOf = (nodeId: string) => ({
    ...common,
    nodeId,
    listen: founders[nodeId] ?? '',
    dataDir: join(path, nodeId),
  });
  const nodes = await Promise.all(
    ['a', 'b', 'c'].map((id) => start(new OwnDirectory(checkJoiningOptions(optionsOf(id))))),
  );
  await until('the log of a is in segments', () =>
    readFileSync(join(path, 'a', 'identity.json'), 'utf8').includes('segments'),
  );
  await Promise.all(nodes.map(stop));
  const [dataDir, source] = [join(path, 'a'), join(path, 'source')];
  renameSync(dataDir, source);
  const files = namesIn(source).filter((name) => statSync(join(source, name)).isFile());

  /** Each file arrives in two halves. */
  const stepsOf = (names: readonly string[]): (() => void)[] =>
    names.flatMap((name) => {
      const [bytes, target] = [readFileSync(join(source, name)), join(dataDir, name)];
      const half = bytes.length >> 1;
      const begin = (): void => {
        mkdirSync(dirname(target), { recursive: true });
        writeFileSync(target, bytes.subarray(0, half));
      };
      return [begin, () => appendFileSync(target, bytes.subarray(half))];
    });
  const ofNextProcess = () => new OwnDirectory(checkJoiningOptions({ ...optionsOf('a'), founded: true }));
  return { optionsOf, dataDir, files, stepsOf, ofNextProcess };
}

let made: ReturnType<typeof makeStoppedFleet> | undefined;

/** The tests share the fleet, because founding takes seconds. Each finds the directory of `a` empty. */
async function stoppedFleet() {
  made ??= makeStoppedFleet();
  const fleet = await made;
  rmSync(fleet.dataDir, { recursive: true, force: true });
  mkdirSync(fleet.dataDir);
  return fleet;
}

const test = it.skipIf(process.platform === 'win32');
const last = (pattern: RegExp) => (files: string[]) => [
  ...files.filter((name) => !pattern.test(name)),
  ...files.filter((name) => pattern.test(name)),
];

test.each<readonly [string, (files: string[]) => string[]]>([
  ['by name', (files) => files],
  ['with the identity last', (files) => files.toReversed()],
  ['with the log last', last(/^(segments|log)\//)],
  ['with the table last', last(/^table-/)],
])('data that are copied %s stay untouched until a node can start on them', async (_, order) => {
  const { dataDir, files, stepsOf, ofNextProcess } = await stoppedFleet();
  const directory = ofNextProcess();
  expect(await read(directory)).toBe('none');

  for (const step of stepsOf(order(files))) {
    step();
    const before = stateOf(dataDir);
    await read(directory);
    const data = await read(directory);
    expect(stateOf(dataDir)).toEqual(before);
    if (data !== 'none' && data !== 'incomplete') break;
  }

  const started = await start(directory);
  onTestFinished(() => stop(started));
  expect(started.ok && started.node.status()).toMatchObject({ clusterId: expect.any(String), reason: undefined });
});

test('whole data are accepted at the second look, also without a temporary directory', async () => {
  const { dataDir, files, stepsOf, ofNextProcess } = await stoppedFleet();
  const directory = ofNextProcess();
  await read(directory);
  vi.stubEnv('TMPDIR', join(dataDir, 'missing'));
  onTestFinished(() => void vi.unstubAllEnvs());

  for (const step of stepsOf(files)) step();

  expect([await read(directory), await read(directory)]).toEqual(['incomplete', { clusterId: expect.any(String) }]);
});

test.each([
  ['files', 30],
  ['directory', 5],
])('data stay untouched, and are tried again, if the %s of their copy cannot be made', async (_, bytesLeft) => {
  const { dataDir, files, stepsOf, ofNextProcess } = await stoppedFleet();
  const directory = ofNextProcess();
  await read(directory);
  for (const step of stepsOf(files)) step();
  // The path of this directory is so long that those of the copy exceed the limit of Linux and macOS.
  const pathBytesMax = process.platform === 'linux' ? 4_096 : 1_024;
  let deep = join(temporary.path, 'deep');
  while (deep.length < pathBytesMax - bytesLeft)
    deep = join(deep, 'x'.repeat(Math.min(200, pathBytesMax - bytesLeft - deep.length)));
  mkdirSync(deep, { recursive: true });
  vi.stubEnv('TMPDIR', deep);
  onTestFinished(() => void vi.unstubAllEnvs());
  const before = stateOf(dataDir);

  const failed = [await read(directory), await read(directory)];
  vi.unstubAllEnvs();

  expect([failed, stateOf(dataDir)]).toEqual([['incomplete', 'incomplete'], before]);
  expect(await read(directory)).toEqual({ clusterId: expect.any(String) });
});

test('a blank node leaves a directory untouched into which a copy has begun since the last look', async () => {
  const { dataDir, stepsOf, ofNextProcess } = await stoppedFleet();
  const directory = ofNextProcess();
  await read(directory);
  for (const step of stepsOf(['watermark.a'])) step();

  expect(await start(directory)).toMatchObject({ ok: false, failure: { kind: 'directory-changed' } });
  expect([await read(directory), namesIn(dataDir)]).toEqual(['incomplete', ['watermark.a']]);
});

test('a process says once that its late data are incomplete, and serves when they are whole', async () => {
  const { optionsOf, dataDir, files, stepsOf } = await stoppedFleet();
  const reasons: unknown[] = [];
  const logger = { ...silentLogger, error: (context: object) => void reasons.push(Reflect.get(context, 'reason')) };
  const { health: healthListen } = await freeAddresses(['health']);
  const waiting = { founded: true, waitForLeader: false };
  await using a = await Holdfast.open({ ...optionsOf('a'), ...waiting, logger, healthListen });
  await using b = await Holdfast.open({ ...optionsOf('b'), ...waiting });
  // A search follows the first look at the directory.
  const readiness = () => fetch(`http://${healthListen}/readyz`).then((answer) => answer.text());
  await expect.poll(readiness).toContain('no cluster was found');

  for (const step of stepsOf(['identity.json'])) step();
  await until('a has looked', () => reasons.length > 0);
  expect(namesIn(dataDir)).toEqual(['identity.json']);
  for (const step of stepsOf(files.filter((name) => name !== 'identity.json'))) step();

  const { clusterId } = JSON.parse(readFileSync(join(dataDir, 'identity.json'), 'utf8'));
  for (const each of [a, b])
    await expect.poll(async () => await each.status()).toMatchObject({ clusterId, leader: expect.any(String) });
  expect(reasons).toEqual([expect.stringContaining('until they are complete')]);
});
