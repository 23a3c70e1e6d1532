import { onTestFinished } from 'vitest';
import { invariant } from '../../src/platform/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from '../../src/testing/test-cluster-options.ts';

/** A test cluster together with the simulation below it. It is closed after the test. */
export async function startSimulated(
  options: TestClusterOptions,
  prepare?: (simulation: SimulatedCluster) => void,
): Promise<{ readonly cluster: TestCluster; readonly simulation: SimulatedCluster }> {
  let simulation: SimulatedCluster | undefined;
  const cluster = await TestCluster.start({
    ...checkTestClusterOptions(options),
    prepare: (given) => {
      simulation = given;
      prepare?.(given);
    },
  });
  onTestFinished(() => cluster.close());
  invariant(simulation !== undefined, 'a cluster is prepared before it starts');
  return { cluster, simulation };
}
