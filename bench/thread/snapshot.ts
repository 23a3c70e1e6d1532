import { nowMs, until } from '../clock.ts';
import { type Bounds, type Line, medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { catchUpPatienceMs, type HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { figureText } from '../text-table.ts';
import { choiceForHolding, committed, holdLocks, leaveBehind, tablesAfterSnapshot } from '../workloads/full-table.ts';
import { type Part, withCluster } from './part.ts';

/** While a thread is busy, `status()` returns an earlier status. */
const statusMs = 2_000;

/** The delay of the application's loop during one installation, and how long that took. */
interface Installation {
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly tookMs: number;
}

/** A follower returns to a cluster with many locks, and replaces its table by a snapshot. */
export const snapshot: Part = (run) => {
  const { locks, installations } = run.sizes.snapshot;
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
    return [
      lineOf(`loop delay p99 during a snapshot of ${count} locks [ms]`, withThread, { goal: 5 }),
      lineOf('  without a thread', without),
    ];
  });
};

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
  const { grantedAtMs } = await node.ask('take', { name }, catchUpPatienceMs);
  const delay = await node.ask('unwatchLoop', {});
  await until('the status to show the snapshot that the grant has implied', hasCaughtUp, statusMs);
  await node.ask('drop', { name });
  await tablesAfterSnapshot(victim);
  return { ...delay, tookMs: grantedAtMs - startedAt };
}

function lineOf(figure: string, installations: readonly Installation[], bounds?: Bounds): Line {
  const all = (key: keyof Installation): readonly number[] => installations.map((each) => each[key]);
  const detail = `longest ${figureText(Math.max(...all('maxMs')))} ms, in ${figureText(median(all('tookMs')) / 1_000)} s`;
  return { ...medianLine(figure, all('p99Ms'), bounds), detail };
}
