import type { ReentrantOptions } from '../../../src/api/locks/acquire-options.ts';
import type { LockHandle } from '../../../src/api/locks/handle.ts';
import { DistributedLock } from '../../../src/api/locks/lock.ts';
import { OwnerScope } from '../../../src/api/locks/owner-scope.ts';
import type { Failure } from '../../../src/gateway/index.ts';
import { silentLogger } from '../../../src/platform/logger.ts';
import { outcomeOf } from '../../api/pair.ts';
import { Process, simulatedProcesses, ttlMs } from '../process.ts';

/** Callers of the lock `x` in two processes, in virtual time. */
export const callers = (outage?: Failure) => {
  const { clock, cluster, holders } = simulatedProcesses();
  const [here, there] = [new Process(cluster, clock, ttlMs, () => outage), new Process(cluster, clock)];
  const lockOf = ({ pool }: Process): DistributedLock =>
    new DistributedLock('x', {
      pool,
      logger: silentLogger,
      now: () => clock.now(),
      scope: new OwnerScope(),
      delayClose: <T>(release: Promise<T>) => release,
      verify: async () => true,
    });
  const [lock, other] = [lockOf(here), lockOf(there)];
  /** Lets timers and promises run. */
  const settle = async (ms = 10): Promise<void> => {
    for (let step = 0; step < ms; step += 1) {
      clock.pass(1);
      await Promise.resolve();
      await Promise.resolve();
      await Promise.resolve();
    }
  };
  const got: LockHandle[] = [];
  /** Asks for the lock with local hand-off, and notes the handle. */
  const call = (options: ReentrantOptions = {}): Promise<unknown> =>
    outcomeOf(lock.acquire({ localHandOff: true, ...options }).then((handle) => got.push(handle)));
  /** Ends this many turns, each as soon as it has begun. */
  const releaseAll = async (turns: number): Promise<void> => {
    for (let at = 0; at < turns; at += 1) {
      void got[at]?.release();
      await settle(at === turns - 1 ? 10 : 1);
    }
  };
  /** The lock, once it is granted. */
  const taken = async (acquiring: Promise<LockHandle>): Promise<LockHandle> => {
    await settle();
    // Nobody advances the time any more, so a call that is still open would wait for ever.
    return await Promise.race([acquiring, Promise.reject(new Error('the call has not settled'))]);
  };
  const waiting = () => cluster.table.views.inspect('x')?.waiting ?? 0;
  return { clock, cluster, holders, here, there, lock, other, settle, got, call, waiting, releaseAll, taken };
};

export type Callers = ReturnType<typeof callers>;

/** Token and turn of each handle. */
export const pairsOf = (handles: readonly LockHandle[]) =>
  handles.map(({ fencingToken, turn }) => `${fencingToken}/${turn}`).join(' ');
