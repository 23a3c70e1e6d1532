import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { libraryAt } from '../../adapters/holdfast.ts';
import { nowMs } from '../../clock.ts';
import { lineLogger } from '../../line-logger.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { many } from '../many.ts';
import type { ReplicaAnswers, ReplicaCommands, ReplicaSettings } from './messages.ts';

// The replicas of a service, each with a client of its own.

endWithParent();
const { root, endpoints, rate }: ReplicaSettings = JSON.parse(process.argv[2] ?? '{}');
const { Holdfast } = await libraryAt(root);
const replicas: HoldfastClient[] = [];
let lost = 0;
let isArriving = false;
let calls: Promise<readonly boolean[]> = Promise.resolve([]);

const pair = async (replica: HoldfastClient | undefined, timeout: number): Promise<boolean> =>
  (await replica?.createLock(`order/${randomUUID().slice(0, 24)}`).use({ timeout }, () => true)) === true;

async function countLoss(signal: AbortSignal): Promise<void> {
  await once(signal, 'abort');
  lost += 1;
}

async function addReplica(pairs: number): Promise<void> {
  const replica = await Holdfast.connect({ endpoints, logger: lineLogger('info', () => undefined) });
  void replica.createElection('scheduler').run({ lead: (_, stop) => countLoss(stop) });
  void countLoss((await replica.acquireLock(`replica/${replicas.push(replica)}`)).signal);
  await many(pairs, 16, () => pair(replica, 30_000));
}

/** Returns whether each call succeeded. */
async function arrive(): Promise<readonly boolean[]> {
  const fromMs = nowMs();
  const begun: Promise<boolean>[] = [];
  for (; isArriving; await pause(5)) {
    while (begun.length < (rate * (nowMs() - fromMs)) / 1_000) {
      begun.push(pair(replicas[begun.length % replicas.length], 1_000).catch(() => false));
    }
  }
  return await Promise.all(begun);
}

answerCommands<ReplicaCommands, ReplicaAnswers>({
  add: async ({ count, pairs }) => {
    await many(count, count, () => addReplica(pairs));
    return {};
  },
  begin: async () => {
    isArriving = true;
    calls = arrive();
    return {};
  },
  end: async () => {
    isArriving = false;
    const outcomes = await calls;
    return { offered: outcomes.length, failed: outcomes.filter((isOk) => !isOk).length, lost };
  },
});
