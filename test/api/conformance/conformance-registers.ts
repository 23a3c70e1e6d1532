import { expect, it } from 'vitest';
import { DistributedRegister, FencedError } from '../../../src/index.ts';
import { freshName, outcomeOf, type Pair } from '../pair.ts';

const wrong = expect.objectContaining({ code: 'INVALID_ARGUMENT' });

/** Calls that need a current hold. */
export const guarding = (pair: () => Pair): void => {
  it('grant a request that is guarded by a current hold of any process', async () => {
    const { subject, other } = pair();
    const guard = await other.acquireLock(freshName());
    const plainGuard = { name: guard.name, token: guard.fencingToken };

    const held = await Promise.all([
      subject.acquireLock(freshName(), { guard: plainGuard }),
      other.tryAcquireLock(freshName(), { guard }),
      subject.acquireWriteLock(freshName(), { guard }),
      subject.acquireSemaphore(freshName(), 2, { permits: 2, guard }),
      subject.acquireAll([{ lock: freshName() }, { lock: freshName() }], { guard }),
      subject.acquireLock(freshName(), { guard, owner: freshName() }),
    ]);

    expect(held.map((handle) => handle?.isHeld)).toEqual(held.map(() => true));
    await Promise.all(held.map((handle) => handle?.release()));
    await guard.release();
  });

  it('refuse a request with FENCED if the guarding hold has ended, and change nothing', async () => {
    const { subject, other } = pair();
    const [name, semaphore] = [freshName(), freshName()];
    const former = await other.acquireLock(freshName());
    await former.release();
    const next = await other.acquireLock(former.name);
    const guard = { name: former.name, token: former.fencingToken };

    const outcomes = await Promise.all(
      [
        subject.acquireLock(name, { guard }),
        subject.tryAcquireLock(name, { guard: former }),
        subject.acquireReadLock(name, { guard }),
        subject.acquireSemaphore(name, 2, { guard }),
        subject.acquireAll([{ lock: name }, { lock: freshName() }], { guard }),
        subject.changeSemaphoreLimit(semaphore, 3, { guard }),
      ].map(outcomeOf),
    );

    for (const error of outcomes) {
      expect(error).toBeInstanceOf(FencedError);
      expect(error).toMatchObject({
        code: 'FENCED',
        token: former.fencingToken,
        outcome: 'not-applied',
        retryable: false,
      });
    }
    expect(await subject.inspect(name)).toMatchObject({ kind: null, holders: [], waiting: 0 });
    expect(await subject.inspect(semaphore)).toMatchObject({ kind: null, limit: null });
    await subject.changeSemaphoreLimit(semaphore, 3, { guard: next });
    expect(await other.inspect(semaphore)).toMatchObject({ limit: 3 });
    await next.release();
  });

  it('let guarded requests queue and be abandoned like any other', async () => {
    const { subject, other } = pair();
    const [guard, held] = [await subject.acquireLock(freshName()), await other.acquireLock(freshName())];

    const tried = await subject.tryAcquireLock(held.name, { guard });
    const late = await outcomeOf(subject.acquireLock(held.name, { guard, timeout: 50 }));
    const waiting = subject.acquireLock(held.name, { guard });
    await expect.poll(async () => (await subject.inspect(held.name)).waiting).toBe(1);
    await held.release();

    expect(tried).toBeNull();
    expect(late).toMatchObject({ code: 'TIMEOUT' });
    await (await waiting).release();
    await guard.release();
  });

  it('refuse an invalid guard at once', async () => {
    const { subject } = pair();
    const held = await subject.acquireUpgradeableReadLock(freshName());
    const several = await subject.acquireAll([{ lock: freshName() }]);

    for (const guard of [null, 7, {}, { name: 'x' }, { token: 7 }, { name: 'x', token: 0 }, several]) {
      expect(() => subject.createLock('x').acquire({ guard: guard as never })).toThrow();
    }
    expect(() => subject.createLock('x').acquire({ guard: 'x' as never })).toThrow(wrong);
    expect(await outcomeOf(held.upgrade({ guard: held }))).toEqual(wrong);
    expect(await outcomeOf(subject.changeSemaphoreLimit('x', 3, { guard: 7 as never }))).toEqual(wrong);
    expect(await outcomeOf(subject.changeSemaphoreLimit('x', 3, { gard: held } as never))).toEqual(wrong);
    await Promise.all([held.release(), several.release()]);
  });
};

/** Registers. */
export const registering = (pair: () => Pair): void => {
  it('keep a value written under a lock, and any client can read it', async () => {
    const { subject, other } = pair();
    const guard = await subject.acquireLock(freshName());
    const register = subject.createRegister(freshName());
    const elsewhere = other.createRegister(register.name);

    const empty = await elsewhere.get();
    const first = await register.set('{"step":1}', { guard });
    const second = await register.set('', { guard: { name: guard.name, token: guard.fencingToken } });

    expect(register).toBeInstanceOf(DistributedRegister);
    expect(empty).toBeNull();
    expect(second.version).toBe(first.version + 1);
    expect(await elsewhere.get()).toEqual({
      value: '',
      version: second.version,
      token: guard.fencingToken,
      appliedIndex: expect.any(Number),
    });
    expect((await register.get({ consistency: 'local' }))?.version).toBe(second.version);
    await guard.release();
  });

  it('refuse a former holder, and outlive it', async () => {
    const { subject, other } = pair();
    const register = subject.createRegister(freshName());
    const former = await subject.acquireLock(freshName());
    const { version } = await register.set('mine', { guard: former });
    const late = { name: former.name, token: former.fencingToken };
    await former.release();
    const next = await other.acquireLock(former.name);

    const refused = await Promise.all([
      outcomeOf(register.set('late', { guard: late })),
      outcomeOf(register.compareAndSet(version, 'late', { guard: former })),
      outcomeOf(register.delete({ guard: late })),
    ]);
    const kept = await register.get();
    const after = await other.createRegister(register.name).compareAndSet(version, 'ours', { guard: next });

    for (const error of refused) {
      expect(error).toBeInstanceOf(FencedError);
      expect(error).toMatchObject({ token: former.fencingToken, highestSeen: undefined, outcome: 'not-applied' });
    }
    expect(kept).toMatchObject({ value: 'mine', token: former.fencingToken });
    expect(after).toEqual({ written: true, version: version + 1 });
    await next.release();
  });

  it('refuse a current hold after a write with a higher token', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const register = subject.createRegister(freshName());
    const low = await subject.acquireSemaphore(name, 2);
    const high = await other.acquireSemaphore(name, 2);
    await register.set('high', { guard: high });

    const error = await outcomeOf(register.set('low', { guard: low }));

    expect(error).toMatchObject({ code: 'FENCED', token: low.fencingToken, highestSeen: high.fencingToken });
    expect((await register.get())?.value).toBe('high');
    await Promise.all([low.release(), high.release()]);
  });

  it('let only one of many concurrent compare-and-set calls succeed', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const guards = await Promise.all(
      Array.from({ length: 6 }, (_, at) => (at % 2 === 0 ? subject : other).acquireReadLock(name)),
    );
    const highest = guards.reduce((one, another) => (one.fencingToken > another.fencingToken ? one : another));
    const register = freshName();

    const outcomes = await Promise.all(
      Array.from({ length: 6 }, (_, at) =>
        (at % 2 === 0 ? subject : other).createRegister(register).compareAndSet(0, `${at}`, { guard: highest }),
      ),
    );

    const [winner] = outcomes.filter(({ written }) => written);
    expect(outcomes.filter(({ written }) => written)).toHaveLength(1);
    expect(outcomes.map(({ version }) => version)).toEqual(outcomes.map(() => winner?.version));
    await Promise.all(guards.map((guard) => guard.release()));
  });

  it('can be deleted, and never reuse a version', async () => {
    const { subject } = pair();
    const guard = await subject.acquireLock(freshName());
    const register = subject.createRegister(freshName());
    const before = await register.set('a', { guard });

    const gone = [await register.delete({ guard }), await register.delete({ guard }), await register.get()];
    const stale = await register.compareAndSet(before.version, 'b', { guard });
    const again = await register.compareAndSet(0, 'b', { guard });

    expect(gone).toEqual([true, false, null]);
    expect(stale).toEqual({ written: false, version: 0 });
    expect(again.written).toBe(true);
    expect(again.version).toBeGreaterThan(before.version);
    await guard.release();
  });

  it('have their own namespace, and refuse invalid names', async () => {
    const { subject } = pair();
    const guard = await subject.acquireLock(freshName());
    const register = subject.createRegister(guard.name);
    await register.set('v', { guard });

    expect(await subject.inspect(guard.name)).toMatchObject({ kind: 'exclusive' });
    expect(() => subject.createRegister('')).toThrow('invalid name of a register');
    expect(() => subject.createRegister('$x')).toThrow(expect.objectContaining({ code: 'INVALID_NAME' }));
    await guard.release();
    expect((await register.get())?.value).toBe('v');
  });

  it('accept only strings of at most 4 KiB', async () => {
    const { subject, other } = pair();
    const guard = await subject.acquireLock(freshName());
    const register = subject.createRegister(freshName());
    const largest = '\u00e9'.repeat(2_048);

    await register.set(largest, { guard });
    const read = await other.createRegister(register.name).get();
    const tooLong = await outcomeOf(register.set(`${largest}x`, { guard }));

    expect(read?.value).toBe(largest);
    expect(tooLong).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'not-applied' });
    for (const value of [undefined, null, 7, {}, '\ud800']) {
      expect(await outcomeOf(register.set(value as never, { guard }))).toEqual(wrong);
    }
    for (const version of [-1, 1.5, '1', undefined]) {
      expect(await outcomeOf(register.compareAndSet(version as never, 'x', { guard }))).toEqual(wrong);
    }
    for (const options of [undefined, null, {}, { guard: undefined }, { guard: 'x' }, { guard, timeout: 1 }]) {
      expect(await outcomeOf(register.set('x', options as never))).toEqual(wrong);
    }
    expect(await outcomeOf(register.get({ consistency: 'any' as never }))).toEqual(wrong);
    await guard.release();
  });
};
