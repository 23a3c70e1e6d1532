import { expect, it } from 'vitest';
import { freshName, fullyTyped, type Pair } from '../pair.ts';

/** Leases, and extensions of holds. */
export const leasing = (pair: () => Pair): void => {
  it('shares a lease between processes with the same id', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const here = fullyTyped(subject).createLease(name, 'order');
    const there = fullyTyped(other).createLease(name, 'order');
    const options = { ttl: 600_000 };
    const token = (await here.tryAcquire(options))?.fencingToken;

    expect((await subject.inspect(name)).holders).toMatchObject([
      { token, session: 0, lease: true, expiresIn: expect.any(Number) },
    ]);
    expect(await there.tryAcquire(options)).toBeNull();
    expect(await there.extend({ expireAfter: 600_000 })).toMatchObject({ fencingToken: token });
    expect([await here.release(), await there.release(), await here.extend(options)]).toEqual([true, false, null]);
  });

  it('keeps the token of a hold that is extended', async () => {
    const { subject, other } = pair();
    const handle = await subject.acquireLock(freshName(), { maxHold: 600_000 });
    const { name, fencingToken: token } = handle;

    await handle.extend(900_000);

    expect(await other.verify({ name, token })).toBe(true);
    await handle.release();
  });
};
