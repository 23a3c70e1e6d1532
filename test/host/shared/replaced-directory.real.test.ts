import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NodeHost, removeHostRecord, writeHostRecord } from '../../../src/host/embedded/index.ts';
import { type FleetProvider, Holdfast, type SharedNodeOptions } from '../../../src/index.ts';
import { writeIdentity } from '../../../storage/directory/identity.ts';
import { layoutOf } from '../../../storage/directory/layout.ts';
import { HeldFiles, lockDataDir, resetDataDir } from '../../../storage/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { until } from '../../support/waiting.ts';
import { isLinux } from '../../systems.ts';
import { recordingLogger } from '../thread/threads.ts';

// Only Linux lists the open files by name.
const test = it.runIf(isLinux);

const watermarks = ['watermark.a', 'watermark.b'];
const options = { ...quick, sessionTtl: 60_000, closeTimeout: 200 };

const share = (dataDir: string, more: Partial<SharedNodeOptions> = {}): Promise<FleetProvider> =>
  Holdfast.open({ ...options, dataDir, shared: true, logger: recordingLogger().logger, ...more });

const newDirectory = (): string =>
  join(fs.realpathSync(temporaryDirectory({ removedBy: onTestFinished }).path), 'locks');

/** The directory of a stopped single node. Beside it is a copy. */
async function usedDirectory(): Promise<string> {
  const dataDir = newDirectory();
  await (await Holdfast.open({ ...quick, dataDir })).close();
  fs.cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
  return dataDir;
}

function openFilesIn(dataDir: string): readonly string[] {
  const paths = fs.readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return [fs.readlinkSync(`/proc/self/fd/${descriptor}`)];
    } catch {
      return [];
    }
  });
  return paths.flatMap((path) => (path.startsWith(`${dataDir}/`) ? [basename(path)] : [])).sort();
}

function replaceWatermarks(dataDir: string): void {
  for (const name of watermarks) {
    fs.copyFileSync(join(dataDir, name), join(dataDir, '.copy'));
    fs.renameSync(join(dataDir, '.copy'), join(dataDir, name));
  }
}

/** Puts the copy in place. Its watermarks get the inodes of the former ones, if the file system hands them out again. */
function replaceReusingInodes(dataDir: string): void {
  const inodes = watermarks.map((name) => fs.statSync(join(dataDir, name)).ino);
  fs.rmSync(dataDir, { recursive: true });
  fs.mkdirSync(dataDir);
  const fresh = Array.from({ length: 200 }, (_, at) => join(dataDir, `.new-${at}`));
  for (const path of fresh) fs.writeFileSync(path, '');
  for (const path of fresh) {
    const name = watermarks[inodes.indexOf(fs.statSync(path).ino)];
    if (name !== undefined) fs.renameSync(path, join(dataDir, name));
  }
  for (const name of fs.readdirSync(`${dataDir}.copy`)) {
    const [from, to] = [join(`${dataDir}.copy`, name), join(dataDir, name)];
    if (watermarks.includes(name)) fs.copyFileSync(from, to);
    else fs.cpSync(from, to, { recursive: true });
  }
}

/** A process whose host has ended. It has failed to write its record, so nobody hosts until its next attempt. */
async function withoutHost(dataDir: string, thread = false): Promise<FleetProvider> {
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  await using host = await share(dataDir);
  const guest = await share(dataDir, { logger, thread });
  fs.mkdirSync(join(dataDir, '.host.new'));
  await host.close();
  await until('an attempt', () => logger.warn.mock.calls.some(([, text]) => text.includes('could not take over')));
  return guest;
}

/** A host that has the directory and names a socket, but never answers. Returns its end. */
async function silentHost(dataDir: string): Promise<() => Promise<void>> {
  const lock = await lockDataDir(dataDir, { waitMs: 0 });
  await writeHostRecord(dataDir, { pid: process.pid, nodeId: 'node', socket: join(dataDir, '.socket-silent') });
  return () => removeHostRecord(dataDir).then(() => lock.close());
}

async function expectLoss(provider: FleetProvider, how: 'replaced' | 'deleted or moved'): Promise<void> {
  let failure: unknown;
  void provider.whenFailed().then((reason) => {
    failure = reason;
  });
  const { role } = provider;
  await until('it fails or takes over', () => failure !== undefined || (role === 'client' && provider.role === 'host'));
  expect(failure).toMatchObject({ code: 'BACKEND', message: expect.stringContaining(`locks was ${how}`) });
}

test.each([false, true])(
  'a waiting process keeps the watermarks open, so no copy with their inodes is taken over; thread: %s',
  async (thread) => {
    const dataDir = await usedDirectory();
    await using guest = await withoutHost(dataDir, thread);
    expect(openFilesIn(dataDir).filter((name) => watermarks.includes(name))).toEqual(watermarks);

    replaceReusingInodes(dataDir);

    await expectLoss(guest, 'replaced');
    await expect.poll(() => openFilesIn(dataDir)).toEqual([]);
  },
);

test('a waiting process does not take over a directory that was wiped while nobody hosted', async () => {
  const dataDir = await usedDirectory();
  await using guest = await withoutHost(dataDir);

  expect(await new Promise((resolve) => resetDataDir(dataDir, resolve))).toMatchObject({ ok: true });
  fs.rmdirSync(join(dataDir, '.host.new'));

  await expectLoss(guest, 'deleted or moved');
  expect(fs.existsSync(join(dataDir, 'identity.json'))).toBe(false);
});

test('a process whose host ends before it has answered does not take over a replaced directory', async () => {
  const dataDir = await usedDirectory();
  const endHost = await silentHost(dataDir);
  await using guest = await share(dataDir, { waitForLeader: false });

  replaceWatermarks(dataDir);
  await endHost();

  await expectLoss(guest, 'replaced');
});

test('a process does not take over a directory that is replaced while its node starts', async () => {
  const dataDir = await usedDirectory();
  await using host = await share(dataDir);
  await using guest = await share(dataDir);
  const { start } = NodeHost;
  using _start = vi.spyOn(NodeHost, 'start').mockImplementation((...given) => {
    replaceWatermarks(dataDir);
    return start(...given);
  });

  await host.close();

  await expectLoss(guest, 'replaced');
  await expect.poll(() => openFilesIn(dataDir)).toEqual([]);
});

test('a process takes over a blank directory, although its node replaces the files of an interrupted first start', async () => {
  const dataDir = newDirectory();
  const endHost = await silentHost(dataDir);
  await writeIdentity(layoutOf(dataDir), { clusterId: undefined, nodeId: 'node', incarnation: '0'.repeat(32), run: 1 });
  for (const name of watermarks) fs.writeFileSync(join(dataDir, name), '');
  await using guest = await share(dataDir, { waitForLeader: false });

  await endHost();

  expect([(await guest.acquireLock('job')).isHeld, guest.role]).toEqual([true, 'host']);
});

async function twoMembers(): Promise<Record<'a' | 'b', SharedNodeOptions>> {
  const [a, b] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const members = { a: a ?? '', b: b ?? '' };
  const optionsOf = (nodeId: 'a' | 'b'): SharedNodeOptions => {
    const place = { nodeId, members, listen: members[nodeId], dataDir: newDirectory() };
    return { ...place, shared: true, insecure: true, waitForLeader: false };
  };
  return { a: optionsOf('a'), b: optionsOf('b') };
}

test('a process that has found a blank node keeps to the files which that node makes later', async () => {
  const { a, b } = await twoMembers();
  await using host = await share(a.dataDir, a);
  // It cannot look at the directory between the forming of the cluster and its connection.
  using _look = vi.spyOn(HeldFiles.prototype, 'holdIfMember').mockResolvedValue();
  await using guest = await share(a.dataDir, a);
  await using _other = await share(b.dataDir, b);
  await guest.acquireLock('job');

  replaceWatermarks(a.dataDir);
  await host.close();

  await expectLoss(guest, 'replaced');
});

test('a host that waits for a majority does not start again in a directory that was deleted', async () => {
  const { a, b } = await twoMembers();
  {
    await using first = await share(a.dataDir, a);
    await using _second = await share(b.dataDir, b);
    await first.createLock('job').use(() => undefined);
  }
  await using host = await share(a.dataDir, a);

  fs.rmSync(a.dataDir, { recursive: true, maxRetries: 5 });

  await expectLoss(host, 'deleted or moved');
  expect(fs.existsSync(a.dataDir)).toBe(false);
});

test.each([false, true])('no file stays open after close or a refused open; thread: %s', async (thread) => {
  const dataDir = await usedDirectory();
  await using host = await share(dataDir, { thread });
  await using guest = await share(dataDir, { thread });

  await expect(share(dataDir, { thread, nodeId: 'other' })).rejects.toThrow(/^nodeId/);
  await guest.close();
  await host.close();

  await expect.poll(() => openFilesIn(dataDir)).toEqual([]);
});

test.each(['pool', 'blocking'] as const)('only the watermarks are held, once, and until close: %s', async (access) => {
  const dataDir = await usedDirectory();
  const heldFiles = (): HeldFiles => new HeldFiles(dataDir, () => access);
  const [files, closedEarly] = [heldFiles(), heldFiles()];

  await Promise.all([files.hold(), files.hold(), closedEarly.hold(), closedEarly.close()]);
  expect(openFilesIn(dataDir)).toEqual(watermarks);

  await files.close();
  fs.rmSync(join(dataDir, 'watermark.b'));
  await expect(heldFiles().hold()).rejects.toThrow('watermark.b is gone');
  expect(openFilesIn(dataDir)).toEqual([]);
});

test('a member that lacks a watermark at its start is refused as damaged', async () => {
  const dataDir = await usedDirectory();
  fs.rmSync(join(dataDir, 'watermark.b'));

  await expect(share(dataDir)).rejects.toMatchObject({ code: 'QUARANTINED' });
});
