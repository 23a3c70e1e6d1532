import { standardErrorOf } from '../alternation/ratio.ts';
import { nowMs } from '../clock.ts';
import type { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { type Report, reportFor } from '../suite.ts';
import { warmUp } from '../warm-up.ts';
import { subjectOf, type ThreadPart, type ThreadRun, withCluster } from './part.ts';
import type { Sizes } from './sizes.ts';

/** A window with idle hosts is as long as one with blocked hosts, up to this. */
const idleMsMax = 2_500;

/** Time for a command to reach all processes before its window begins. */
const leadMs = 30;

/** What the client did in one window. */
interface Sample {
  readonly windowMs: number;
  readonly pairs: number;
  readonly slowestMs: number;
  readonly failures: number;
  /** The share of the window in which a host was blocked, on average. */
  readonly blockedShare: number;
}

/** One caller in a client, while the applications of all three nodes are idle and blocked in turn. */
export const blocked: ThreadPart = {
  name: 'blocked',
  about: "a client's pairs while the applications of all nodes are blocked half of the time",
  measure: async (run) => {
    for (const thread of [true, false]) await measureHosts(run, thread);
  },
};

const measureHosts = (run: ThreadRun, thread: boolean): Promise<void> =>
  withCluster(run, { options: { thread } }, async (deployment) => {
    const reportAt = (point: string): Report => reportFor(run, subjectOf(thread), 'blocked', point);
    const { generators } = deployment;
    await warmUp(deployment, run.sizes.warmPairs);
    await Promise.all(generators.map((each) => each.ask('take', { name: `bench/kept/${each.name}` })));
    const termBefore = await termOf(deployment);
    for (const size of run.sizes.blocked) {
      run.say(`blocked: ${size.blockMs} ms, ${thread ? 'with' : 'without'} a thread`);
      // A large difference needs fewer windows.
      const windows = thread ? size.windows : Math.ceil(size.windows / 2);
      await compare(deployment, { ...size, windows }, reportAt(`blocks of ${size.blockMs} ms`));
    }
    const losses = await Promise.all(generators.map((each) => each.ask('lost', {})));
    const report = reportAt('all windows');
    report('elections', '', (await termOf(deployment)) - termBefore);
    report(`lost locks, of ${generators.length}`, '', sumOf(losses, 'lost'));
  });

/** Each window with blocked hosts lies between two with idle hosts. */
async function compare(
  deployment: HoldfastDeployment,
  { blockMs, windowMs, windows }: Sizes['blocked'][number],
  report: Report,
): Promise<void> {
  const idleMs = Math.min(windowMs, idleMsMax);
  const idle = [await sample(deployment, idleMs)];
  const busy: Sample[] = [];
  while (busy.length < windows) {
    busy.push(await sample(deployment, windowMs, blockMs));
    idle.push(await sample(deployment, idleMs));
  }
  const ratios = busy.map((each, at) => meanPairMs([each]) / meanPairMs(idle.slice(at, at + 2)));
  report('mean pair', 'ms', meanPairMs(busy));
  report('mean pair with idle hosts', 'ms', meanPairMs(idle));
  report('ratio of these', '', meanPairMs(busy) / meanPairMs(idle));
  report('its standard error', '', standardErrorOf(ratios));
  report('slowest pair', 'ms', Math.max(...busy.map(({ slowestMs }) => slowestMs)));
  report('failed calls', '', sumOf([...busy, ...idle], 'failures'));
  report('time blocked', '%', (100 * sumOf(busy, 'blockedShare')) / windows);
}

/** Without `blockMs` the hosts are idle. */
async function sample(deployment: HoldfastDeployment, windowMs: number, blockMs?: number): Promise<Sample> {
  const client = await deployment.at('remote');
  const hosts = blockMs === undefined ? [] : deployment.three;
  const fromMs = nowMs() + leadMs;
  const window = { fromMs, untilMs: fromMs + windowMs };
  const [{ pairs, pair, longestWaitMs, failures }, blocks] = await Promise.all([
    client.ask('load', { ...window, workers: 1, naming: 'distinct', name: 'bench/client' }),
    Promise.all(hosts.map((host) => host.ask('blockHalf', { ...window, blockMs: blockMs ?? 0 }))),
  ]);
  // An election that this window has caused must not fall into the next.
  await deployment.leader();
  const blockedShare = sumOf(blocks, 'blockedMs') / deployment.three.length / windowMs;
  return { windowMs, pairs, slowestMs: Math.max(pair.max, longestWaitMs), failures, blockedShare };
}

/** The caller never pauses, so this also counts the time of pairs that have failed or not ended. */
const meanPairMs = (samples: readonly Sample[]): number => sumOf(samples, 'windowMs') / sumOf(samples, 'pairs');

const sumOf = <K extends string>(items: readonly Readonly<Record<K, number>>[], key: K): number =>
  items.reduce((sum, item) => sum + item[key], 0);

const termOf = async (deployment: HoldfastDeployment): Promise<number> =>
  (await (await deployment.leader()).ask('status', {})).term ?? Number.NaN;
