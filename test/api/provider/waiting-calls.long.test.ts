import { getEventListeners } from 'node:events';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import { HostInbox } from '../../../src/host/contract/index.ts';
import type { HoldfastProvider, QueuePlace, SignalOptions } from '../../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';
import { simulatedProcesses } from '../../session/process.ts';
import { codeOf, start } from '../../testing/start.ts';
import { manualProvider } from './manual-provider.ts';

const by = { actor: 'a test', reason: '' };
const guard = { name: 'guard', token: 1 };

/** A backup. Making it also loads the code for backups, which virtual time could outrun. */
const lines: string[] = [];
beforeAll(async () => {
  await using lost = await createTestCluster({ nodes: 1 });
  await lost.node('a').acquireLock('x');
  for await (const line of lost.node('a').backup()) lines.push(line);
});

/** Calls on handles need something that is held. */
async function prepare(provider: HoldfastProvider) {
  const mutex = new Mutex(provider, 'mutex');
  await mutex.acquire();
  const kept = await provider.acquireLock('kept');
  return {
    provider,
    mutex,
    kept,
    place: await new Promise<QueuePlace>((onQueued) => void codeOf(provider.acquireLock('kept', { onQueued }))),
    released: await provider.acquireLock('released'),
    keptParts: await provider.acquireAll([{ lock: 'kept-1' }, { lock: 'kept-2' }]),
    releasedParts: await provider.acquireAll([{ lock: 'released-1' }, { lock: 'released-2' }]),
    reader: await provider.acquireUpgradeableReadLock('reader'),
    attempting: await provider.acquireUpgradeableReadLock('attempting'),
    writer: await provider.acquireWriteLock('writer'),
    leader: await provider.createElection('leader').campaign(''),
    resigning: await provider.createElection('resigning').campaign(''),
  };
}

type Held = Awaited<ReturnType<typeof prepare>>;
type Call = (held: Held, options: SignalOptions) => Promise<unknown>;
type Calls = Readonly<Record<string, Call>>;

/** These wait without a limit, unless they are given a `timeout`. */
const acquires: Calls = {
  acquireLock: ({ provider }, options) => provider.acquireLock('x', options),
  acquireReadLock: ({ provider }, options) => provider.acquireReadLock('x', options),
  acquireUpgradeableReadLock: ({ provider }, options) => provider.acquireUpgradeableReadLock('x', options),
  acquireWriteLock: ({ provider }, options) => provider.acquireWriteLock('x', options),
  acquireSemaphore: ({ provider }, options) => provider.acquireSemaphore('x', 2, options),
  acquireAll: ({ provider }, options) => provider.acquireAll([{ lock: 'x' }], options),
  useAll: ({ provider }, options) => provider.useAll([{ lock: 'x' }], options, () => undefined),
  use: ({ provider }, options) => provider.createLock('x').use(options, () => undefined),
  campaign: ({ provider }, options) => provider.createElection('x').campaign('', options),
  upgrade: ({ reader }, options) => reader.upgrade(options),
  'mutex.acquire': ({ mutex }, options) => mutex.acquire(options),
  'mutex.runExclusive': ({ mutex }, options) => mutex.runExclusive(() => undefined, options),
  'mutex.waitForUnlock': ({ mutex }, options) => mutex.waitForUnlock(options),
  oncePerTick: ({ provider }, options) => provider.oncePerTick('x', 2e12, () => undefined, { at: 'end', ...options }),
};

const changes: Calls = {
  tryAcquireLock: ({ provider }, options) => provider.tryAcquireLock('x', options),
  tryAcquireReadLock: ({ provider }, options) => provider.tryAcquireReadLock('x', options),
  tryAcquireUpgradeableReadLock: ({ provider }, options) => provider.tryAcquireUpgradeableReadLock('x', options),
  tryAcquireWriteLock: ({ provider }, options) => provider.tryAcquireWriteLock('x', options),
  tryAcquireSemaphore: ({ provider }, options) => provider.tryAcquireSemaphore('x', 2, options),
  tryAcquireAll: ({ provider }, options) => provider.tryAcquireAll([{ lock: 'x' }], options),
  attachLock: ({ provider }, options) => provider.attachLock({ name: 'x', secret: '0'.repeat(32) }, options),
  forceRelease: ({ provider }, options) => provider.forceRelease('x', { ...by, ...options }),
  requestRevoke: ({ provider }, options) => provider.requestRevoke('x', { ...by, ...options }),
  stealLock: ({ provider }, options) => provider.stealLock('x', { ...by, ...options }),
  stealWriteLock: ({ provider }, options) => provider.stealWriteLock('x', { ...by, ...options }),
  closeSession: ({ provider }, options) => provider.closeSession(999, { ...by, ...options }),
  changeSemaphoreLimit: ({ provider }, options) => provider.changeSemaphoreLimit('x', 3, options),
  'register.set': ({ provider }, options) => provider.createRegister('x').set('', { guard, ...options }),
  'register.compareAndSet': ({ provider }, options) =>
    provider.createRegister('x').compareAndSet(0, '', { guard, ...options }),
  'register.delete': ({ provider }, options) => provider.createRegister('x').delete({ guard, ...options }),
  tryUpgrade: ({ attempting }, options) => attempting.tryUpgrade(options),
  downgrade: ({ writer }, options) => writer.downgrade('read', options),
  proclaim: ({ leader }, options) => leader.proclaim('new', options),
  holdLevel: ({ provider }, options) => provider.holdLevel(options),
  raiseLevel: ({ provider }, options) => provider.raiseLevel(options),
};

const changesOfCluster: Calls = {
  raiseTokens: ({ provider }, options) => provider.raiseTokens({ above: 5, ...options }),
  replace: ({ provider }, options) => provider.replace('b', options),
  addMember: ({ provider }, options) => provider.addMember('d', options),
  removeMember: ({ provider }, options) => provider.removeMember('b', options),
  setMemberPolicy: ({ provider }, options) => provider.setMemberPolicy({ replaceDead: true }, options),
  resizeMembers: ({ provider }, options) => provider.resizeMembers(1, options),
  transferLeader: ({ provider }, options) => provider.transferLeader(undefined, options),
  restore: ({ provider }, options) => provider.restore(lines, options),
  unseal: ({ provider }, options) => provider.unseal(options),
};

const releases: Calls = {
  release: ({ released }, options) => released.release(options),
  'release of several locks': ({ releasedParts }, options) => releasedParts.release(options),
  resign: ({ resigning }, options) => resigning.resign(options),
};

const reads: Calls = {
  inspect: ({ provider }, options) => provider.inspect('x', options),
  list: ({ provider }, options) => provider.list(options),
  sessions: ({ provider }, options) => provider.sessions(options),
  verify: ({ provider }, options) => provider.verify(guard, options),
  'handle.verify': ({ kept }, options) => kept.verify(options),
  'verify of several locks': ({ keptParts }, options) => keptParts.verify(options),
  'register.get': ({ provider }, options) => provider.createRegister('x').get(options),
  leader: ({ provider }, options) => provider.createElection('x').leader(options),
  refresh: ({ place }, options) => place.refresh(options),
  backup: ({ provider }, options) => provider.backup(options).next(),
  isLocked: ({ mutex }, options) => mutex.isLocked(options),
  'query of web locks': ({ provider }, options) => new WebLocks(provider).query(options),
};

/** A node answers these by itself. */
const readsOfClients: Calls = {
  status: async ({ provider }, options) => provider.status(options),
  members: ({ provider }, options) => provider.members(options),
};

const iterators: Calls = {
  events: ({ provider }, options) => provider.events({ prefix: 'none', ...options }).next(),
  observe: ({ provider }, options) => provider.createElection('x').observe(options).next(),
};

/** A provider that cannot reach the cluster, so that every call waits. */
async function cutOff(kind: string): Promise<{ readonly cluster: TestCluster; readonly held: Held }> {
  const cluster = await createTestCluster({ nodes: 3, time: 'virtual' });
  const host = kind === 'node' ? (cluster.nodeIds.find((id) => id !== cluster.leader) ?? '') : 'client';
  const held = await cluster.settle(prepare(kind === 'node' ? cluster.node(host) : cluster.client(host)));
  cluster.isolate(host);
  return { cluster, held };
}

/** Makes the calls. The result shows for each one `pending`, or the code of its error. */
function begin(calls: Calls, held: Held, options: SignalOptions & { readonly timeout?: number }) {
  const codes = Object.fromEntries(Object.keys(calls).map((name): [string, unknown] => [name, 'pending']));
  for (const [name, call] of Object.entries(calls)) {
    void codeOf(call(held, options)).then((code) => Object.assign(codes, { [name]: code }));
  }
  return codes;
}

const each = (calls: Calls, code: unknown) => Object.fromEntries(Object.keys(calls).map((name) => [name, code]));

const oneOf = (...codes: readonly string[]): unknown => expect.stringMatching(`^(${codes.join('|')})$`);

describe.each(['node', 'client'])('every call of a %s that waits', (kind) => {
  const limited = { ...changes, ...releases, ...reads, ...(kind === 'client' ? readsOfClients : {}) };
  const all = { ...acquires, ...limited, ...changesOfCluster, ...iterators };

  it('rejects when its signal aborts, and leaves no listener on it', async () => {
    const { cluster, held } = await cutOff(kind);
    const stop = new AbortController();
    const codes = begin(all, held, { signal: stop.signal });
    await cluster.advance(1);
    stop.abort();
    await cluster.advance(20);
    expect(codes).toEqual(each(all, 'CANCELLED'));
    expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
    await cluster.close();
  });

  it('rejects if its signal has aborted before', async () => {
    const { cluster, held } = await cutOff(kind);
    const codes = begin(all, held, { signal: AbortSignal.abort() });
    await cluster.advance(1);
    expect(codes).toEqual(each(all, 'CANCELLED'));
    await cluster.close();
  });

  it('rejects at its timeout, or at a limit of its own', async () => {
    const { cluster, held } = await cutOff(kind);
    const timed = begin(acquires, held, { timeout: 100 });
    const others = begin(limited, held, {});
    await cluster.advance(150);
    expect(timed).toEqual(each(acquires, 'TIMEOUT'));
    // A client that has sent a change of the cluster waits ten minutes for it. So it first notices that it is cut off.
    await cluster.advance(5_000);
    const late = begin(changesOfCluster, held, {});
    await cluster.until(() => !Object.values({ ...others, ...late }).includes('pending'));
    const unreachable = oneOf('TIMEOUT', 'CONNECTION', 'NOT_READY', 'SESSION_EXPIRED', 'LOCK_LOST', 'OVERLOADED');
    expect({ ...others, ...late }).toEqual(each({ ...limited, ...changesOfCluster }, unreachable));
    await cluster.close();
  });

  it('rejects when the provider is closed', async () => {
    const { cluster, held } = await cutOff(kind);
    const codes = begin(all, held, {});
    await cluster.advance(1);
    await cluster.settle(held.provider.close());
    await cluster.advance(1);
    expect(codes).toMatchObject(each({ ...reads, ...iterators }, 'SHUTTING_DOWN'));
    expect(codes).toEqual({ ...each(all, oneOf('SHUTTING_DOWN', 'LOCK_LOST')), ...each(releases, 'TIMEOUT') });
    await cluster.close();
  });
});

describe('a signal', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 1 });
  });
  afterAll(() => cluster.close());

  it('that has aborted keeps a change from being sent', async () => {
    const node = cluster.node('a');
    const handle = await node.acquireLock('unchanged');
    const forced = node.forceRelease('unchanged', { ...by, signal: AbortSignal.abort('why') });
    await expect(forced).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'not-applied', cause: 'why' });
    await node.acquireLock('later');
    expect(await handle.verify()).toBe(true);
  });

  it('that aborts after a change was sent makes its outcome unknown', async () => {
    const stop = new AbortController();
    await cluster.node('a').acquireLock('has a session');
    const changed = cluster.node('a').changeSemaphoreLimit('limit', 2, { signal: stop.signal });
    stop.abort();
    await expect(changed).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'unknown' });
  });

  it('does not keep a lock from being released', async () => {
    const handle = await cluster.node('a').acquireLock('released');
    expect(await codeOf(handle.release({ signal: AbortSignal.abort() }))).toBe('CANCELLED');
    await handle.release();
    await handle.release({ signal: AbortSignal.abort() });
    expect((await cluster.node('a').inspect('released')).holders).toEqual([]);
  });

  it('does not hide a loss from release', async () => {
    const handle = await cluster.node('a').acquireAll([{ lock: 'lost' }, { lock: 'other' }]);
    await cluster.node('a').forceRelease('lost', by);
    expect(await codeOf(handle.release({ signal: handle.signal }))).toBe('LOCK_LOST');
  });
});

it('a forced release that is cancelled while it waits for a session is never sent', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const handle = await cluster.settle(cluster.node('a').acquireLock('x'));
  const stop = new AbortController();
  const forced = cluster.client().forceRelease('x', { ...by, signal: stop.signal });
  stop.abort();
  await expect(forced).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'not-applied' });
  await cluster.advance(1_000);
  expect(handle.isHeld).toBe(true);
});

it('a change of the cluster is not repeated after its signal has aborted', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const client = cluster.client('client');
  cluster.isolate('client');
  const stop = new AbortController();
  const raised = codeOf(client.raiseTokens({ above: 2 ** 52, signal: stop.signal }));
  await cluster.advance(250);
  stop.abort();
  cluster.heal();
  await cluster.advance(5_000);
  expect(await raised).toBe('CANCELLED');
  expect((await cluster.settle(client.acquireLock('x'))).fencingToken).toBeLessThan(2 ** 52);
});

describe('the wait of a restore', () => {
  const waiting = async (signal?: AbortSignal) => {
    const cluster = await start({ nodes: 1, time: 'virtual' });
    let isWaiting = false;
    const onWait = (): void => {
      isWaiting = true;
    };
    const code = codeOf(cluster.node('a').restore(lines, { onWait, signal }));
    await cluster.until(() => isWaiting);
    return { cluster, code };
  };

  it('ends at its signal, and the cluster stays sealed', async () => {
    const stop = new AbortController();
    const { cluster, code } = await waiting(stop.signal);
    stop.abort();
    expect(await code).toBe('CANCELLED');
    await cluster.advance(20_000);
    expect(cluster.node('a').status().isSealed).toBe(true);
  });

  it('ends when the provider is closed', async () => {
    const { cluster, code } = await waiting();
    await cluster.settle(cluster.node('a').close());
    expect(await code).toBe('SHUTTING_DOWN');
  });
});

describe('close', () => {
  it('ends its grace period when its signal aborts', async () => {
    const cluster = await start({ nodes: 1, time: 'virtual' });
    const handle = await cluster.settle(cluster.node('a').acquireLock('x'));
    const stop = new AbortController();
    const closed = cluster.node('a').close({ gracePeriod: 60_000, signal: stop.signal });
    await cluster.advance(1_000);
    expect(handle.isHeld).toBe(true);
    stop.abort();
    await cluster.settle(closed, 2_000);
    expect(handle.signal.reason).toMatchObject({ reason: 'closed' });
  });

  it('warns of an unknown option, and closes', async () => {
    const warnings: string[] = [];
    const ignore = (): void => undefined;
    const logger = {
      debug: ignore,
      info: ignore,
      error: ignore,
      warn: (_: object, text: string) => warnings.push(text),
    };
    const cluster = await start({ nodes: 1, time: 'virtual', logger });
    const misspelt = { gracePeriodMs: 5_000, leave: false };
    await cluster.settle(cluster.node('a').close(misspelt));
    expect(warnings.filter((text) => text.includes('option'))).toEqual([
      'close ignores the unknown option "gracePeriodMs"',
    ]);
  });
});

it('a pending read rejects when the node of its process fails, also if the connection goes on', async () => {
  const { clock, process } = simulatedProcesses();
  const { gateway } = process();
  const inbox = new HostInbox();
  const provider = manualProvider({ gateway, clock, inbox });
  const code = codeOf(provider.inspect('x'));
  inbox.failed({ code: 'BACKEND', text: 'the disk has failed' });
  expect(await code).toBe('BACKEND');
});
