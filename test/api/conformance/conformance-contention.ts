import { expect, it } from 'vitest';
import type { LockHandle } from '../../../src/index.ts';
import { freshName, type Pair } from '../pair.ts';

/** Counts the notifications of a handle, and waits for the next one. */
const listenTo = (handle: Pick<LockHandle, 'on' | 'off'>) => {
  let count = 0;
  const listener = (): void => {
    count += 1;
  };
  handle.on('contended', listener);
  return {
    get count() {
      return count;
    },
    stop: () => handle.off('contended', listener),
    reaches: async (n: number) => expect.poll(() => count).toBe(n),
  };
};

/** Notifications of waiters. */
export const contending = (pair: () => Pair): void => {
  it('is reported when a request begins to wait, and again only after the queue was empty', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const held = await subject.acquireLock(name);
    const notifications = listenTo(held);
    const abort = new AbortController();

    const waiters = [1, 2].map(() => other.acquireLock(name, { signal: abort.signal }).catch(() => {}));
    await notifications.reaches(1);
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(2);
    abort.abort();
    await Promise.all(waiters);
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(0);
    const while2 = notifications.count;
    const waiting = other.acquireLock(name);
    await notifications.reaches(2);

    expect(while2).toBe(1);
    expect(held.isHeld).toBe(true);
    await held.release();
    await (await waiting).release();
  });

  it('is reported asynchronously to a listener that is added while a request waits', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const held = await subject.acquireLock(name);
    const waiting = other.acquireLock(name);
    await expect.poll(async () => (await subject.inspect(name)).waiting).toBe(1);

    const notifications = listenTo(held);
    const inside = notifications.count;
    await notifications.reaches(1);

    expect(inside).toBe(0);
    await held.release();
    await (await waiting).release();
  });

  it('lets holders that release on request take turns', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const turns: string[] = [];
    const taker = async (who: string, provider: Pair['subject']): Promise<void> => {
      for (let turn = 0; turn < 3; turn += 1) {
        const handle = await provider.acquireLock(name);
        turns.push(who);
        await new Promise<void>((resolve) => {
          handle.on('contended', resolve);
          if (turns.length === 6) resolve();
        });
        await handle.release();
      }
    };

    await Promise.all([taker('subject', subject), taker('other', other)]);

    expect(turns).toHaveLength(6);
  });

  it('is not reported to a removed listener', async () => {
    const { subject, other } = pair();
    const [name, last] = [freshName(), freshName()];
    const [quiet, watched] = [await subject.acquireLock(name), await subject.acquireLock(last)];
    const [stopped, heard] = [listenTo(quiet), listenTo(watched)];
    stopped.stop();
    // Earlier messages on the same connection have arrived before this answer.
    await subject.inspect(name);

    const first = other.acquireLock(name);
    await expect.poll(async () => (await other.inspect(name)).waiting).toBe(1);
    const second = other.acquireLock(last);
    await heard.reaches(1);

    expect(stopped.count).toBe(0);
    await Promise.all([quiet.release(), watched.release()]);
    await Promise.all([first, second].map(async (waiting) => (await waiting).release()));
  });

  it('is reported to readers, to holders of permits, and to the parts of several locks', async () => {
    const { subject, other } = pair();
    const [read, counted, part] = [freshName(), freshName(), freshName()];
    const handles = [
      await subject.acquireReadLock(read),
      await subject.acquireSemaphore(counted, 1),
      await subject.acquireAll([{ lock: part }]),
    ] as const;
    const [one] = handles[2].parts;
    const notifications = [handles[0], handles[1], one ?? handles[0]].map(listenTo);

    const waiting = [other.acquireWriteLock(read), other.acquireSemaphore(counted, 1), other.acquireLock(part)];
    for (const each of notifications) await each.reaches(1);

    await Promise.all(handles.map((handle) => handle.release()));
    for (const each of waiting) await (await each).release();
  });

  it('by an upgrade is reported to the other readers, and not to the one that upgrades', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const upgrading = await subject.acquireUpgradeableReadLock(name);
    const [reader, mine] = [await other.acquireReadLock(name), await subject.acquireReadLock(name)];
    const [own, theirs, beside] = [listenTo(upgrading), listenTo(reader), listenTo(mine)];

    const upgrade = upgrading.upgrade();
    await theirs.reaches(1);
    await beside.reaches(1);
    const before = own.count;
    const waiting = other.acquireReadLock(name);
    await own.reaches(1);
    await Promise.all([reader.release(), mine.release()]);
    await upgrade;
    // After the upgrade, the holder is notified again of requests that still wait.
    await own.reaches(2);

    expect(before).toBe(0);
    await upgrading.release();
    await (await waiting).release();
  });
};
