import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { failurePauseMs, watchGapMs } from './closed-loop.ts';
import { FailureCounter } from './failure-counter.ts';
import type { LockClient } from './lock-client.ts';
import { LoopDelay } from './loop-delay.ts';
import type { Commands, PairsReport } from './messages.ts';
import { WholePairs } from './whole-pairs.ts';

type Usage = Pick<PairsReport, 'cpuShare' | 'busyShare' | 'loopDelayMs'>;

/** With this many failures beyond one in a hundred, the load ends. It would otherwise run into the turns of others. */
const failuresSpare = 20;

/** Workers that acquire and release a lock each, without a pause. Resolves when no call is open any more. */
export async function pairsLoop(client: LockClient, command: Commands['pairs']): Promise<PairsReport> {
  const whole = new WholePairs(command.workers, command, nowMs());
  const failures = new FailureCounter();
  const acquiresMs: number[] = [];
  const pairsMs: number[] = [];
  let allPairs = 0;
  let stopWatching: (() => Usage) | undefined;
  let usage: Usage | undefined;
  const isHopeless = (): boolean => failures.count > failuresSpare + allPairs / 100;
  const work = async (worker: number): Promise<void> => {
    const name = `${command.name}/${worker}`;
    // A pair begins when the last one ends, so failed attempts are part of its time.
    let askedAt = nowMs();
    while (!whole.isOver && !isHopeless()) {
      try {
        const held = await client.acquire(name);
        const grantedAt = nowMs();
        await held.release();
        const endedAt = nowMs();
        allPairs += 1;
        if (whole.ended(worker, askedAt, endedAt)) {
          acquiresMs.push(grantedAt - askedAt);
          pairsMs.push(endedAt - askedAt);
        }
        if (whole.hasOpened) stopWatching ??= watchUsage();
        askedAt = endedAt;
      } catch (error) {
        failures.add(error);
        await pause(failurePauseMs);
      }
    }
    usage ??= stopWatching?.();
  };
  await Promise.all(Array.from({ length: command.workers }, (_, worker) => work(worker)));
  const { count, first } = failures;
  if (!whole.isOver || usage === undefined) {
    throw new Error(`${count} requests failed while ${allPairs} pairs were done; the first: ${first}`);
  }
  return { perSecond: whole.perSecond, acquiresMs, pairsMs, allPairs, ...usage, failures: count, firstFailure: first };
}

/** The returned function tells how busy this process has been since. */
function watchUsage(): () => Usage {
  const [fromMs, cpu, loop] = [nowMs(), process.cpuUsage(), performance.eventLoopUtilization()];
  const delay = new LoopDelay(watchGapMs);
  return () => {
    const { user, system } = process.cpuUsage(cpu);
    return {
      cpuShare: (user + system) / 1_000 / (nowMs() - fromMs),
      busyShare: performance.eventLoopUtilization(loop).utilization,
      loopDelayMs: delay.stop().p99Ms,
    };
  };
}
