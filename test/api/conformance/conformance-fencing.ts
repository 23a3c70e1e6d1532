import { expect, it } from 'vitest';
import { freshName, fullyTyped, outcomeOf, type Pair } from '../pair.ts';

const by = { actor: 'a test', reason: 'to verify' };

/** The verification of holds. */
export const verifying = (pair: () => Pair): void => {
  it.each(['released', 'taken by force'])(
    'says whether a hold is current, for any holder and any caller, until it is %s',
    async (end) => {
      const { subject, other } = pair();
      for (const holder of [subject, other]) {
        const operator = holder === subject ? other : subject;
        const held = await holder.acquireLock(freshName());
        const guard = { name: held.name, token: held.fencingToken };
        const answers = (): Promise<readonly boolean[]> =>
          Promise.all([held.verify(), ...[subject, other].flatMap((one) => [one.verify(held), one.verify(guard)])]);

        const before = await answers();
        // A holder may hear of a forced release later than the operator does, so it has to ask the cluster.
        await (end === 'released' ? held.release() : operator.forceRelease(held.name, by));

        expect(before).toEqual([true, true, true, true, true]);
        expect(await answers()).toEqual([false, false, false, false, false]);
        await outcomeOf(held.release());
      }
    },
  );

  it('distinguishes a former hold from the next one, and one lock from another', async () => {
    const { subject, other } = pair();
    const [name, another] = [freshName(), freshName()];
    const first = await subject.acquireLock(name);
    await first.release();
    const second = await other.acquireLock(name);
    const elsewhere = await other.acquireLock(another);

    expect(await subject.verify({ name, token: first.fencingToken })).toBe(false);
    expect(await subject.verify({ name, token: second.fencingToken })).toBe(true);
    expect(await fullyTyped(subject).verify({ name, token: BigInt(second.fencingToken) })).toBe(true);
    expect(await fullyTyped(subject).verify({ name, token: String(second.fencingToken) })).toBe(true);
    expect(await subject.verify({ name, token: elsewhere.fencingToken })).toBe(false);
    expect(await subject.verify({ name: freshName(), token: second.fencingToken })).toBe(false);
    await Promise.all([second.release(), elsewhere.release()]);
  });

  it('checks each permit and each reader separately, not against the highest token', async () => {
    const { subject, other } = pair();
    const [permits, shared] = [freshName(), freshName()];
    const low = await subject.acquireSemaphore(permits, 2);
    const high = await other.acquireSemaphore(permits, 2);
    const [one, two] = [await other.acquireReadLock(shared), await subject.acquireReadLock(shared)];

    await Promise.all([high.release(), one.release()]);

    expect(await other.verify(low)).toBe(true);
    expect(await subject.verify({ name: permits, token: high.fencingToken })).toBe(false);
    expect(await other.verify(two)).toBe(true);
    expect(await subject.verify({ name: shared, token: one.fencingToken })).toBe(false);
    await Promise.all([low.release(), two.release()]);
  });

  it('accepts only the new token after an upgrade', async () => {
    const { subject, other } = pair();
    const held = await subject.acquireUpgradeableReadLock(freshName());
    const before = { name: held.name, token: held.fencingToken };
    await held.upgrade();

    expect([await other.verify(before), await other.verify(held), await held.verify()]).toEqual([false, true, true]);
    await held.release();
  });

  it.each([0, 1])('checks all locks of a composite, and so notices the loss of part %i', async (at) => {
    const { subject, other } = pair();
    const held = await subject.acquireAll([{ lock: freshName() }, { lock: freshName() }]);
    const all = await held.verify();
    await other.forceRelease(held.parts[at]?.name ?? '', by);

    expect([all, await held.verify()]).toEqual([true, false]);
    await outcomeOf(held.release());
  });

  it('confirms only a current hold with local consistency', async () => {
    const { subject } = pair();
    const local = { consistency: 'local' } as const;
    const held = await subject.acquireLock(freshName());
    const guard = { name: held.name, token: held.fencingToken };

    expect([await held.verify(local), await subject.verify(guard, local)]).toEqual([true, true]);
    expect(await subject.verify({ ...guard, token: guard.token + 1 }, local)).toBe(false);
    await held.release();
    await expect.poll(() => subject.verify(guard, local)).toBe(false);
  });

  it('refuses an argument that identifies no hold', async () => {
    const { subject } = pair();
    const verify = (hold: unknown): Promise<unknown> => outcomeOf(subject.verify(hold as never));
    const wrong = expect.objectContaining({ code: 'INVALID_ARGUMENT' });

    for (const hold of [
      undefined,
      null,
      7,
      'x',
      {},
      { name: 'x' },
      { name: 'x', token: 'seven' },
      { name: 'x', token: 0 },
    ]) {
      expect(await verify(hold)).toEqual(wrong);
    }
    expect(await verify({ name: 'x', token: 1.5 })).toEqual(wrong);
    expect(await verify({ name: '', token: 1 })).toMatchObject({ code: 'INVALID_NAME' });
    expect(await outcomeOf(subject.verify({ name: 'x', token: 1 }, { consistency: 'any' as never }))).toEqual(wrong);
  });
};
