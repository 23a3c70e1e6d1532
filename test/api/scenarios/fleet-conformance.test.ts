import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { freePorts } from '../../../src/cli/demo/free-ports.ts';
import { type FleetProvider, Holdfast } from '../../../src/index.ts';
import { conformance } from '../conformance/conformance.ts';
import { quick, temporaryDirectory } from '../real-cluster.ts';

/** Runs all tests for the first of these providers. */
function describeFleet(title: string, open: (folder: string) => Promise<readonly FleetProvider[]>): void {
  describe('in a fleet', () => {
    let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
    let providers: readonly FleetProvider[] = [];
    beforeAll(async () => {
      directory = await temporaryDirectory();
      providers = await open(directory.path);
      // A new cluster of founders waits before its first grant.
      await providers[0]?.createLock('first').use(() => undefined);
    }, 90_000);
    afterAll(async () => {
      await Promise.all(providers.map((provider) => provider.close()));
      await directory[Symbol.asyncDispose]();
    });

    conformance(title, async () => {
      const [subject, other] = providers;
      if (subject === undefined || other === undefined) throw new Error('two providers are needed');
      return { subject, other };
    });
  });
}

describeFleet('a client of a shared node', async (folder) => {
  const options = { ...quick, dataDir: join(folder, 'data'), shared: true } as const;
  const host = await Holdfast.open(options);
  return [await Holdfast.open(options), host];
});

describeFleet('a process that has joined by itself', async (folder) => {
  const founders = Object.fromEntries((await freePorts(3)).map((port, at) => [`p${at}`, `127.0.0.1:${port}`]));
  const opening = Object.entries(founders).map(([nodeId, listen]) =>
    Holdfast.open({ ...quick, join: 'auto', founders, nodeId, listen, dataDir: join(folder, nodeId) }),
  );
  return Promise.all(opening);
});
