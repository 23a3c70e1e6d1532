import type { HoldfastClient } from 'holdfast';
import { afterAll, beforeAll } from 'vitest';
import { Cli, run } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';

/** Runs `holdfast lock` or `holdfast elect` with a cluster of one node, which lasts as long as the tests of a file. */
export function withOneNode(command: 'lock' | 'elect') {
  let serving: ProcessCluster;
  let client: Promise<HoldfastClient> | undefined;
  beforeAll(async () => {
    serving = await ProcessCluster.start(['a']);
  });
  afterAll(() => serving.stop());
  const environment = (): NodeJS.ProcessEnv => ({ HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });

  return {
    environment,
    connect: async () => await serving.connect(),
    /** The state of a lock. Polling with this is much cheaper than with `holdfast locks`. */
    inspect: async (name: string) => {
      client ??= serving.connect();
      return await (await client).inspect(name);
    },
    /** Runs the command to its end. */
    run: async (...args: readonly string[]) => await run([command, ...args], environment()),
    /** Starts the command. */
    start: (...args: readonly string[]): Cli => new Cli([command, ...args], environment()),
  };
}
