import { spawnSync } from 'node:child_process';
import { cp, mkdir, readdir, rmdir, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { readHostRecord, writeHostRecord } from '../../../src/host/embedded/index.ts';
import { differenceWarning, optionHashes } from '../../../src/host/shared/differing-options.ts';
import { HostTerm } from '../../../src/host/shared/host-term.ts';
import { type FleetProvider, Holdfast, type SharedNodeOptions } from '../../../src/index.ts';
import { checkNodeOptions } from '../../../src/settings.ts';
import { LevelDbStore, lockDataDir } from '../../../storage/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';
import { pollMsMax } from '../../support/waiting.ts';
import { needsPosix } from '../../systems.ts';

let directory: TemporaryDirectory;
const opened: AsyncDisposable[] = [];
beforeEach(() => {
  directory = temporaryDirectory();
});
afterEach(async () => {
  await Promise.all(opened.splice(0).map((each) => each[Symbol.asyncDispose]()));
  directory.remove();
});

async function share(options: Partial<SharedNodeOptions> = {}): Promise<FleetProvider> {
  const provider = await Holdfast.open({ ...quick, dataDir: join(directory.path, 'data'), shared: true, ...options });
  opened.push(provider);
  return provider;
}

const inPlace = async (): Promise<readonly string[]> => (await readdir(join(directory.path, 'data'))).sort();

it('the table is checkpointed early, so that the next host has few entries to apply', async () => {
  const checkpoint = vi.spyOn(LevelDbStore.prototype, 'checkpoint');
  onTestFinished(() => checkpoint.mockRestore());
  const lock = (await share()).createLock('job');

  for (let pair = 0; pair < 270; pair += 1) await lock.use(() => undefined);

  expect(checkpoint).toHaveBeenCalledOnce();
});

it('the socket is private to one user, is in the directory or at a shorter path, and is removed on close', async () => {
  needsPosix('a socket among files');
  const long = join(directory.path, 'x'.repeat(100), 'data');
  const provider = await share();
  const near = (await inPlace()).filter((name) => name.startsWith('.socket-'));
  const far = await share({ dataDir: long });
  const { socket = '' } = (await readHostRecord(long)) ?? {};
  const client = await share({ dataDir: long });

  expect(near).toHaveLength(1);
  expect((await stat(join(directory.path, 'data', near[0] ?? ''))).mode & 0o777).toBe(0o600);
  expect(socket.startsWith(tmpdir())).toBe(true);
  expect((await stat(join(socket, '..'))).mode & 0o777).toBe(0o700);
  expect(client.role).toBe('client');
  await Promise.all([provider, client].map((each) => each.close()));
  await far.close();
  expect((await inPlace()).filter((name) => name.startsWith('.socket-'))).toEqual([]);
  await expect(stat(join(socket, '..'))).rejects.toMatchObject({ code: 'ENOENT' });
});

it('having no usable socket path is an error that says what to change', async () => {
  needsPosix('a socket among files');
  const { TMPDIR } = process.env;
  process.env['TMPDIR'] = join('/', 'y'.repeat(100));
  try {
    const opening = share({ dataDir: join(directory.path, 'x'.repeat(100)) });
    await expect(opening).rejects.toThrow(/at most 103 bytes.*use a shorter dataDir, or set TMPDIR/);
  } finally {
    if (TMPDIR === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = TMPDIR;
  }
});

it('leftover files of a killed host are harmless, and a copied directory does not point to the original', async () => {
  const dataDir = join(directory.path, 'data');
  const original = await share();
  const copy = join(directory.path, 'copy');
  await cp(join(dataDir, '.host'), join(copy, '.host'));
  const ofCopy = await readHostRecord(copy);
  await original.close();
  await writeFile(join(dataDir, '.socket-0000'), '');
  await writeFile(join(dataDir, '.host.new'), '{');

  const next = await share();

  expect(ofCopy).toBeUndefined();
  expect((await next.acquireLock('x')).isHeld).toBe(true);
  expect(await inPlace()).not.toContain('.socket-0000');
});

it('a directory whose node is not shared is refused by the second process', async () => {
  const plain = { ...quick, dataDir: join(directory.path, 'data') };
  const node = await Holdfast.open(plain);
  await expect(share()).rejects.toMatchObject({
    code: 'DATA_DIR_IN_USE',
    message: expect.stringMatching(/in use by this process.*set shared: true in all processes/),
  });
  await node.close();
  await share();

  await expect(Holdfast.open(plain)).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
});

it('options that contradict those of the host are refused, with both values', async () => {
  const [a, b] = ['127.0.0.1:7401', '127.0.0.1:7402'];
  await share({ nodeId: 'a' });
  await expect(share({ nodeId: 'b' })).rejects.toMatchObject({
    name: 'TypeError',
    message: expect.stringMatching(
      new RegExp(`^nodeId: this process has "b", and process ${process.pid}, which hosts .*, has "a": give all`),
    ),
  });
  // This cluster is not founded, because its other members are missing.
  const dataDir = join(directory.path, 'blank');
  await mkdir(dataDir);
  const members = { a, b };
  const founding = share({ dataDir, nodeId: 'a', listen: a, members, readyTimeout: 3_000 }).catch((error) => error);
  await expect.poll(() => readHostRecord(dataDir)).toMatchObject({ founding: { members } });

  await expect(share({ dataDir, nodeId: 'a' })).rejects.toThrow(/^members: this process has none, and process \d+/);

  expect(await founding).toMatchObject({ code: 'NOT_READY', message: expect.stringContaining('b (127.0.0.1:7402)') });
});

it('a process warns once of the options of the node in which it differs from the host, without values', async () => {
  const warn = vi.fn();
  const logger = { debug: vi.fn(), info: vi.fn(), warn, error: vi.fn() };
  const warnings = () => warn.mock.calls.map(([, text]) => text).filter((text) => /same options/.test(text));
  await share();

  await share({ logger, label: 'other', closeTimeout: 1_234 });
  expect(warnings()).toEqual([]);

  await share({ logger, auth: { rules: [{ who: 's3cr3t', admin: true }] }, avoidLeadership: true });
  expect(warnings()).toEqual([expect.stringMatching(/^auth, avoidLeadership: this process differs from process \d+/)]);
  expect(String(warnings())).not.toContain('s3cr3t');
});

it('a process without a logger emits that warning itself', async () => {
  const emit = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => emit.mockRestore());
  await share();
  await share({ avoidLeadership: true });
  expect(emit).toHaveBeenCalledWith(expect.stringMatching(/^avoidLeadership: /), { type: 'HoldfastWarning' });
});

it('other certificates count as a difference, unless the host is of a release that records no options', () => {
  // With a thread, the files are not read yet.
  const settings = (tls?: string) => checkNodeOptions({ dataDir: 'data', shared: true, thread: true, tls });
  const earlier = { pid: 1, nodeId: 'node', directory: '' };
  const host = { ...earlier, options: optionHashes(settings('one')) };

  for (const tls of ['two', undefined]) expect(differenceWarning(host, settings(tls))).toMatch(/^tls: /);
  expect(differenceWarning(host, settings('one'))).toBeUndefined();
  expect(differenceWarning(earlier, settings('two'))).toBeUndefined();
});

/** A client whose host has ended, and which cannot take over, because the record of the host cannot be written. */
async function blockedClient(options: Partial<SharedNodeOptions> = {}) {
  const dataDir = join(directory.path, 'data');
  const warn = vi.fn();
  const logger = { debug: vi.fn(), info: vi.fn(), warn, error: vi.fn() };
  const host = await share();
  const client = await share({ logger, ...options });
  const held = await client.acquireLock('x');
  await mkdir(join(dataDir, '.host.new'));
  await host.close();
  await vi.waitUntil(() => warn.mock.calls.some(([, text]) => String(text).includes('could not take over')), pollMsMax);
  return { dataDir, client, held, unblock: () => rmdir(join(dataDir, '.host.new')) };
}

it('transient disk errors delay a takeover, and lose no lock', async () => {
  // The attempts take about three seconds, and longer on a busy machine.
  const { client, held, unblock } = await blockedClient({ sessionTtl: 60_000 });
  const whileBlocked = client.role;
  const roles: string[] = [];
  client.on('role', (role) => roles.push(role));
  const ready = vi.spyOn(HostTerm.prototype, 'whenReady');
  // The first node starts, and fails before it serves.
  ready.mockImplementationOnce((done) => done({ code: 'BACKEND', text: 'the disk is full' }));
  await unblock();
  await expect.poll(() => roles).toEqual(['host', 'client', 'host']);
  ready.mockRestore();

  expect(whileBlocked).toBe('client');
  expect(await held.verify()).toBe(true);
});

it('a process whose node is quarantined fails permanently, and leaves the directory untouched', async () => {
  const { dataDir, client, held, unblock } = await blockedClient();
  const failed = vi.fn();
  client.on('failed', failed);
  await mkdir(join(dataDir, 'quarantine'), { recursive: true });
  await writeFile(join(dataDir, 'quarantine', 'verdict.json'), '{"reason":"a test"}');
  await unblock();

  expect(await client.whenFailed()).toMatchObject({ code: 'QUARANTINED', message: expect.stringContaining('a test') });
  expect(held.isHeld).toBe(false);
  const lock = await lockDataDir(dataDir, { waitMs: 5_000 });
  await lock.close();
  await expect(share()).rejects.toMatchObject({ code: 'QUARANTINED' });
  expect(failed).toHaveBeenCalledTimes(1);
});

it('an unresponsive host is named in the error, with advice', async () => {
  needsPosix('a socket among files');
  const dataDir = join(directory.path, 'data');
  const lock = await lockDataDir(dataDir, { waitMs: 0 });
  const socket = join(dataDir, '.socket-silent');
  const server = createServer();
  await new Promise<void>((resolve) => void server.listen(socket, resolve));
  await writeHostRecord(dataDir, { pid: process.pid, nodeId: 'node', socket });
  try {
    await expect(share({ readyTimeout: 300 })).rejects.toThrow(
      new RegExp(`after 300 ms: process ${process.pid} hosts the shared node, .*paused or hangs.*end it`),
    );
  } finally {
    server.close();
    await lock.close();
  }
});

it('a process that closes while it starts the node leaves nothing open', async () => {
  const dataDir = join(directory.path, 'data');
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const host = await share();
  const client = await share({ logger, closeTimeout: 0 });
  const closed = new Promise<void>((resolve) => {
    logger.info.mockImplementation((_, text) => String(text).endsWith(' starts') && resolve(client.close()));
  });
  await host.close();
  await closed;

  // On a busy machine the node still starts, and ends then.
  const lock = await lockDataDir(dataDir, { waitMs: 10_000 });
  await lock.close();
  expect(await readHostRecord(dataDir)).toBeUndefined();
  expect((await inPlace()).filter((name) => name.startsWith('.socket-'))).toEqual([]);
});

it('each process whose try times out at the lock of a killed run gets one warning, and none for a living holder', async () => {
  const options = { dataDir: join(directory.path, 'data'), shared: true, sessionTtl: 600_000 };
  const script = `
    import { Holdfast } from '${new URL('../../../dist/src/index.js', import.meta.url)}';
    await (await Holdfast.open(${JSON.stringify(options)})).acquireLock('job');
    process.kill(process.pid, 'SIGKILL');`;
  spawnSync(process.execPath, ['--input-type=module', '-e', script]);

  const timeout = 2_000;
  const runs: [string, (provider: FleetProvider) => Promise<unknown>, unknown][] = [
    ['host', (each) => each.tryAcquireLock('job', { timeout }), null],
    ['client', (each) => each.createLease('job', 'id').tryAcquire({ ttl: 1_000, timeout }), null],
  ];
  for (const [role, take, refusal] of runs) {
    const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
    const warnings = () => logger.warn.mock.calls.filter(([, text]) => text.includes('has not returned'));
    const provider = await share({ logger });
    await provider.tryAcquireLock('living');
    expect([provider.role, await provider.tryAcquireLock('living'), warnings()]).toEqual([role, null, []]);

    expect([await take(provider), await take(provider)]).toEqual([refusal, refusal]);
    expect(warnings().map(([about]) => about)).toEqual([{ lock: 'job' }]);
  }
});
