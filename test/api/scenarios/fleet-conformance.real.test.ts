import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { type FleetProvider, Holdfast } from '../../../src/index.ts';
import { withRepetitions } from '../../repetitions.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { freeAddresses } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { conformance, gatewayConformance, sessionTtl } from '../conformance/conformance.ts';

/** Runs all tests for the first of these providers, and those of the connection for the second, which has a thread. */
function describeFleet(title: string, open: (folder: string) => Promise<readonly FleetProvider[]>): void {
  let directory: TemporaryDirectory;
  let providers: readonly FleetProvider[] = [];
  // All fleets open before the first test, so that the wait of a new cluster passes during the tests of another.
  beforeAll(async () => {
    directory = temporaryDirectory();
    providers = await open(directory.path);
  });
  afterAll(async () => {
    await Promise.all(providers.map((provider) => provider.close()));
    directory.remove();
  });

  describe('in a fleet', () => {
    // A new cluster of founders waits before its first grant.
    beforeAll(() => providers[0]?.createLock('first').use(() => undefined));

    const pairWith = (at: number) => async () => {
      const [subject, other] = [providers[at], providers[2]];
      if (subject === undefined || other === undefined) throw new Error('three providers are needed');
      return { subject, other };
    };
    conformance(title, pairWith(0));
    if (withRepetitions) gatewayConformance(`${title}, with a thread`, pairWith(1));
  });
}

describeFleet('a client of a shared node', async (folder) => {
  const options = { ...quick, sessionTtl, dataDir: join(folder, 'data'), shared: true } as const;
  const host = await Holdfast.open(options);
  return [await Holdfast.open(options), await Holdfast.open({ ...options, thread: true }), host];
});

describeFleet('a process that has joined by itself', async (folder) => {
  const founders = await freeAddresses(['p0', 'p1', 'p2']);
  const opening = Object.entries(founders).map(([nodeId, listen], at) => {
    const own = { nodeId, listen, dataDir: join(folder, nodeId), thread: at === 1 };
    return Holdfast.open({ ...quick, sessionTtl, join: 'auto', founders, ...own });
  });
  return Promise.all(opening);
});
