import { expect, it } from 'vitest';
import type { LockHandle, LockProvider } from '../../../src/index.ts';
import { freshName, type Pair } from '../pair.ts';

/** Callers of one process that hand a lock to each other. */
export const handingOff = (pair: () => Pair): void => {
  it('gives each caller exclusive access, even while another process also uses hand-off', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const turns: { readonly who: string; readonly caller: number; readonly token: number; readonly turn: number }[] =
      [];
    let holders = 0;
    const call = (who: string, provider: LockProvider, caller: number): Promise<void> => {
      const work = async (handle: LockHandle): Promise<void> => {
        holders += 1;
        expect(holders).toBe(1);
        turns.push({ who, caller, token: handle.fencingToken, turn: handle.turn });
        await Promise.resolve();
        holders -= 1;
      };
      return provider.createLock(name).use({ localHandOff: true }, work);
    };
    const calls = Array.from({ length: 80 }, (_, at) =>
      at % 2 === 0 ? call('subject', subject, at) : call('other', other, at),
    );

    await Promise.all(calls);

    for (const [at, { token, turn }] of turns.entries()) {
      const former = turns[at - 1];
      const isNext = token === former?.token ? turn === former.turn + 1 : turn === 1 && token > (former?.token ?? 0);
      expect(isNext, `token ${token}, turn ${turn} after ${former?.token}, ${former?.turn}`).toBe(true);
    }
    for (const each of ['subject', 'other']) {
      const own = turns.filter(({ who }) => who === each).map(({ caller }) => caller);
      expect(own).toEqual([...own].sort((one, next) => one - next));
    }
    const holds = new Set(turns.map(({ token }) => token)).size;
    expect(holds).toBeLessThan(turns.length / 2);
    expect((await subject.inspect(name)).holders).toEqual([]);
  });

  it('is refused for shared locks and for requests for several locks', () => {
    const { subject } = pair();
    const [name, options] = [freshName(), { localHandOff: true }];

    for (const [acquire, wanted] of [
      [subject.acquireReadLock, [name, options]],
      [subject.acquireWriteLock, [name, options]],
      [subject.acquireSemaphore, [name, 3, options]],
      [subject.acquireAll, [[{ lock: name }], options]],
    ] as const) {
      expect(() => Reflect.apply(acquire, subject, wanted)).toThrow('localHandOff is for exclusive locks');
    }
  });
};
