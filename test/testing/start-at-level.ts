import { onTestFinished } from 'vitest';
import { invariant } from '../../src/platform/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from '../../src/testing/test-cluster-options.ts';

/** A cluster whose nodes announce no higher feature level than this one. It is closed after the test. */
export async function startAtLevel(
  level: number,
  options: TestClusterOptions,
): Promise<{ readonly cluster: TestCluster; readonly simulation: SimulatedCluster }> {
  let simulation: SimulatedCluster | undefined;
  const prepare = (given: SimulatedCluster): void => {
    simulation = given;
    for (const id of Object.keys(given.members)) given.levelsOf.set(id, { min: 1, max: level });
  };
  const cluster = await TestCluster.start({ ...checkTestClusterOptions(options), level, prepare });
  onTestFinished(() => cluster.close());
  invariant(simulation !== undefined, 'a cluster is prepared before it starts');
  return { cluster, simulation };
}
