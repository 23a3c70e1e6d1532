import { expect, it } from 'vitest';
import { QueueFullError, type QueuePlace } from '../../../src/index.ts';
import { freshName, outcomeOf, type Pair } from '../pair.ts';

/** The metadata of holds. */
export const describing = (pair: () => Pair): void => {
  it('shows the metadata of holders and waiters, and the handle has it', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const handle = await subject.acquireLock(name, { metadata: 'job 7\n"\u{1F512}"' });
    const waiting = other.acquireLock(name, { metadata: '' });
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(1);

    const seen = await subject.inspect(name);
    const [listed] = (await other.list({ prefix: name })).locks;

    expect(handle.metadata).toBe('job 7\n"\u{1F512}"');
    expect(seen.holders).toMatchObject([{ metadata: 'job 7\n"\u{1F512}"', owner: null, token: handle.fencingToken }]);
    expect(seen.queue).toMatchObject([{ metadata: '' }]);
    expect(listed?.holders).toMatchObject([{ metadata: 'job 7\n"\u{1F512}"' }]);
    await handle.release();
    const second = await waiting;
    expect(second.metadata).toBe('');
    expect((await subject.inspect(name)).holders).toMatchObject([{ metadata: '' }]);
    await second.release();
  });

  it('gives all locks of a composite, of any kind, the same metadata, and none by default', async () => {
    const { subject } = pair();
    const [shared, counted, exclusive] = [freshName(), freshName(), freshName()];
    const semaphore = subject.createSemaphore(counted, 2);
    const requests = [{ lock: shared, mode: 'upgradeable' }, { semaphore }, { lock: exclusive }] as const;
    await using together = await subject.acquireAll(requests, { metadata: 'm', owner: freshName() });
    await using beside = await subject.acquireReadLock(shared);
    const metadataOf = async (name: string) => (await subject.inspect(name)).holders.map(({ metadata }) => metadata);

    expect(together.parts.map(({ metadata }) => metadata)).toEqual(['m', 'm', 'm']);
    expect(beside.metadata).toBeUndefined();
    expect(await metadataOf(shared)).toEqual(['m', null]);
    expect(await metadataOf(counted)).toEqual(['m']);
    expect(await metadataOf(exclusive)).toEqual(['m']);
  });

  it('keeps the metadata across an upgrade, a downgrade and a re-entry', async () => {
    const { subject } = pair();
    const [shared, exclusive, owner] = [freshName(), freshName(), freshName()];
    await using reader = await subject.acquireUpgradeableReadLock(shared, { metadata: 'm' });
    await using first = await subject.acquireLock(exclusive, { metadata: 'first', owner, reentrant: true });
    await using again = await subject.acquireLock(exclusive, { metadata: 'again', owner, reentrant: true });

    await reader.upgrade();
    await reader.downgrade('read');

    expect((await subject.inspect(shared)).holders).toMatchObject([{ mode: 'R', metadata: 'm' }]);
    expect((await subject.inspect(exclusive)).holders).toMatchObject([{ entries: 2, metadata: 'first' }]);
    expect(again.fencingToken).toBe(first.fencingToken);
  });

  it('accepts 1,024 bytes of metadata, and refuses more or a non-string at once', async () => {
    const { subject } = pair();
    const lock = subject.createLock(freshName());
    const longest = '\u00e9'.repeat(512);
    await lock.use({ metadata: longest }, (handle) => expect(handle.metadata).toBe(longest));

    expect(() => lock.acquire({ metadata: `${longest}x` })).toThrow(RangeError);
    expect(() => lock.tryAcquire({ metadata: '\ud800' })).toThrow(TypeError);
    expect(() => lock.acquire({ metadata: 7 as unknown as string })).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringContaining('1024 bytes') }),
    );
    await using reader = await subject.acquireUpgradeableReadLock(freshName());
    expect(await outcomeOf(reader.upgrade({ metadata: 'm' }))).toBeInstanceOf(TypeError);
  });
};

/** The maximum length of a queue, and the position in it. */
export const queueing = (pair: () => Pair): void => {
  it('refuses a request that would exceed its maximum queue length, and otherwise grants or queues it', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const handle = await subject.acquireLock(name, { maxQueueLength: 0 });

    const none = await outcomeOf(other.acquireLock(name, { maxQueueLength: 0 }));
    const next = other.acquireLock(name, { maxQueueLength: 1 });
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(1);
    const second = await outcomeOf(subject.acquireLock(name, { maxQueueLength: 1, timeout: 60_000 }));
    const tried = await subject.tryAcquireLock(name, { maxQueueLength: 1 });

    expect(none).toBeInstanceOf(QueueFullError);
    expect(second).toMatchObject({ code: 'QUEUE_FULL', outcome: 'not-applied', retryable: true });
    expect(String(second)).toContain(name);
    expect(tried).toBeNull();
    await handle.release();
    await (await next).release();
  });

  it('reports the queue position to a waiter once, and again on request', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const positions: QueuePlace[] = [];
    const onQueued = (place: QueuePlace): void => void positions.push(place);
    const handle = await subject.acquireLock(name, { onQueued });
    const first = other.acquireLock(name);
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(1);
    const second = subject.acquireLock(name, { onQueued });
    await expect.poll(() => positions.length).toBe(1);

    expect(positions[0]?.position).toBe(2);
    await handle.release();
    await (await first).release();
    const held = await second;
    expect(await positions[0]?.refresh()).toBeNull();
    expect(positions).toHaveLength(1);
    await held.release();
  });

  it('reports the position in the longest queue of several locks, and refreshes it', async () => {
    const { subject, other } = pair();
    const [one, two] = [freshName(), freshName()];
    const handle = await other.acquireLock(two);
    const before = other.acquireLock(two);
    await expect.poll(async () => (await subject.inspect(two)).waiting).toBe(1);
    const positions: QueuePlace[] = [];
    const both = subject.acquireAll([{ lock: one }, { lock: two }], {
      onQueued: (place) => void positions.push(place),
    });
    await expect.poll(() => positions[0]?.position).toBe(2);

    await handle.release();
    const next = await before;

    expect(await positions[0]?.refresh()).toBe(1);
    await next.release();
    await (await both).release();
  });

  it('refuses an invalid limit or listener, and continues when a listener throws', async () => {
    const { subject, other } = pair();
    const lock = subject.createLock(freshName());
    expect(() => lock.acquire({ maxQueueLength: -1 })).toThrow(RangeError);
    expect(() => lock.acquire({ maxQueueLength: 1.5 })).toThrow(RangeError);
    expect(() => lock.acquire({ maxQueueLength: '1' as unknown as number })).toThrow(TypeError);
    expect(() => lock.acquire({ onQueued: 7 as unknown as () => void })).toThrow(TypeError);
    const handle = await other.acquireLock(lock.name);
    let calls = 0;
    const waiting = lock.acquire({
      onQueued: () => {
        calls += 1;
        throw new Error('of the listener');
      },
    });
    await expect.poll(() => calls).toBe(1);

    await handle.release();

    await (await waiting).release();
  });
};

/** The maximum hold time. These tests run at the same time, so each has its own `expect`. */
export const bounding = (pair: () => Pair): void => {
  it('loses a hold before its maximum hold time, even with a healthy session, and then grants the next waiter', async ({
    expect,
  }) => {
    const { subject, other } = pair();
    const name = freshName();
    const handle = await subject.acquireLock(name, { maxHold: 2_000 });
    const lostAt = new Promise<number>((resolve) => handle.on('lost', () => resolve(performance.now())));
    const next = other.acquireLock(name, { timeout: 30_000 }).then((granted) => ({ granted, at: performance.now() }));

    const [at, { granted, at: grantedAt }] = await Promise.all([lostAt, next]);

    expect(handle.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
    expect(grantedAt).toBeGreaterThanOrEqual(at);
    expect(granted.fencingToken).toBeGreaterThan(handle.fencingToken);
    await expect(handle.release()).rejects.toMatchObject({ reason: 'overdue' });
    await granted.release();
  });

  it('limits composites, readers and permits alike, and does not affect holds that end in time', async ({ expect }) => {
    const { subject } = pair();
    const [shared, counted] = [freshName(), freshName()];
    const semaphore = subject.createSemaphore(counted, 2);
    const together = await subject.acquireAll([{ lock: shared, mode: 'upgradeable' }, { semaphore }], {
      maxHold: 2_600,
    });
    const quick = await subject.acquireLock(freshName(), { maxHold: 2_600 });
    await quick.release();

    await expect.poll(() => together.parts.map((part) => part.signal.aborted)).toEqual([true, true]);

    expect(quick.signal.aborted).toBe(false);
    // After a lock delay has ended early, the leader counts the maximum hold time, too.
    for (const name of [shared, counted]) {
      await expect.poll(async () => (await subject.inspect(name)).holders).toEqual([]);
    }
  });
};
