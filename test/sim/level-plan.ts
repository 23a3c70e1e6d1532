import { knownLevels } from '../../src/commands/index.ts';
import { RandomStream, type SimulatedCluster } from '../../src/testing/index.ts';

/** When the cluster of a seed gets the highest feature level. Until then, only the calls that need a level raise it. */
export type LevelPlan = 'at the start' | 'during the run' | 'never';

export function levelPlanOf(seed: number): LevelPlan {
  const stream = new RandomStream(seed, 'feature level');
  return stream.chance(0.65) ? 'at the start' : stream.pick<LevelPlan>(['during the run', 'during the run', 'never']);
}

export type LevelEvent = 'runs that reach the highest level' | 'raises to the highest level during a run';

interface OperatorOptions {
  readonly seed: number;
  /** A raise during the run is first asked for within this many milliseconds. */
  readonly withinMs: number;
  readonly count?: (event: LevelEvent) => void;
}

const askEveryMs = 500;

/** An operator who runs `level --raise` as planned, and again after a refusal or for a new cluster. Returns what stops that. */
export function followLevelPlan(cluster: SimulatedCluster, { seed, withinMs, count }: OperatorOptions): () => void {
  const plan = levelPlanOf(seed);
  if (plan === 'never') return () => undefined;
  let isCounted = false;
  const ask = (): void => {
    timer = cluster.time.at(askEveryMs, ask);
    const leader = cluster.leader();
    if (leader === undefined || cluster.clock(leader).isStopped) return;
    const runtime = cluster.runtime(leader);
    if (runtime.level < knownLevels.max) return runtime.administer({ kind: 'level' }, () => undefined);
    if (isCounted) return;
    isCounted = true;
    count?.('runs that reach the highest level');
    if (plan === 'during the run') count?.('raises to the highest level during a run');
  };
  const firstMs = plan === 'at the start' ? 0 : new RandomStream(seed, 'time of the raise').between(0, withinMs);
  let timer = cluster.time.at(firstMs, ask);
  return () => timer.cancel();
}
