import { nowMs, until } from '../clock.ts';
import { catchUpTimeoutMs, type HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { reportFor } from '../suite.ts';
import { figureText } from '../text-table.ts';
import { choiceForHolding, committed, holdLocks, leaveBehind, tablesAfterSnapshot } from '../workloads/full-table.ts';
import { subjectOf, type ThreadPart, type ThreadRun, withCluster } from './part.ts';

/** While a thread is busy, `status()` returns an earlier status. */
const statusMs = 2_000;

/** The delay of the application's loop during one installation, and how long that took. */
interface Installation {
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly tookMs: number;
}

/** A follower returns to a cluster with many locks, and replaces its table by a snapshot. */
export const snapshot: ThreadPart = {
  name: 'snapshot',
  about: "the delay of the application's event loop while its node installs a snapshot",
  measure,
};

function measure(run: ThreadRun): Promise<void> {
  const { locks, installations } = run.sizes;
  const count = locks.toLocaleString('en-US');
  return withCluster(run, choiceForHolding(locks), async (deployment) => {
    run.say(`snapshot: acquiring ${count} locks`);
    run.say(`snapshot: that took ${figureText(await holdLocks(deployment, locks))} s; installing`);
    const withThread = [await install(deployment, true)];
    const without = [await install(deployment, false)];
    while (withThread.length < installations) withThread.push(await install(deployment, true));
    const { lost } = await (await deployment.at('remote')).ask('lost', {});
    if (lost > 0) throw new Error(`${lost} locks were lost, so the snapshots were too small`);
    // To release all locks would take long.
    await Promise.all(deployment.generators.map((generator) => generator.kill()));
    for (const thread of [true, false]) {
      const all = thread ? withThread : without;
      const report = reportFor(run, subjectOf(thread), 'snapshot', `${count} locks`);
      report('loop delay p99', 'ms', ...all.map(({ p99Ms }) => p99Ms));
      report('longest loop delay', 'ms', Math.max(...all.map(({ maxMs }) => maxMs)));
      report('time until the first grant', 's', ...all.map(({ tookMs }) => tookMs / 1_000));
    }
  });
}

async function install(deployment: HoldfastDeployment, thread: boolean): Promise<Installation> {
  const victim = await leaveBehind(deployment);
  const index = await committed(deployment);
  // So `open` resolves when the node has read its old table, and does not wait for the new one.
  const node = deployment.startNode(victim.name, { options: { thread, waitForLeader: false } });
  await node.ready();
  const hasCaughtUp = async (): Promise<boolean> => ((await node.ask('status', {})).appliedIndex ?? 0) >= index;
  if (await hasCaughtUp()) throw new Error('the node had installed the snapshot before the measurement began');
  await node.ask('watchLoop', {});
  const startedAt = nowMs();
  // A grant shows that the node has caught up. To ask for the status meanwhile would itself block the loop.
  const name = `bench/installed/${node.pid}`;
  const { grantedAtMs } = await node.ask('take', { name }, catchUpTimeoutMs);
  const delay = await node.ask('unwatchLoop', {});
  await until('the status to show the snapshot that the grant has implied', hasCaughtUp, statusMs);
  await node.ask('drop', { name });
  await tablesAfterSnapshot(victim);
  return { ...delay, tookMs: grantedAtMs - startedAt };
}
