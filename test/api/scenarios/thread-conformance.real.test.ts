import { afterAll, beforeAll, describe } from 'vitest';
import { type FleetProvider, Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { quick } from '../../support/quick.ts';
import { conformance, gatewayConformance, sessionTtl } from '../conformance/conformance.ts';

const thread = true;

describe('in a cluster of three, with a thread', () => {
  let cluster: InProcessCluster;
  let follower: HoldfastNode;
  let other: HoldfastNode;
  beforeAll(async () => {
    cluster = await InProcessCluster.prepare();
    const opening = cluster.open('c', { thread, sessionTtl, avoidLeadership: true });
    [follower, other] = await Promise.all([
      opening,
      cluster.open('a', { sessionTtl }),
      cluster.open('b', { sessionTtl }),
    ]);
  });
  afterAll(() => cluster.stop());

  conformance('a follower', async () => ({ subject: follower, other }));
  // With this option each call leaves at once, and not at the end of its turn.
  gatewayConformance('a remote client with maxEventLoopBlock', async () => ({
    subject: await cluster.connect({ thread, sessionTtl, maxEventLoopBlock: 10_000 }),
    other,
  }));
});

describe('with a shared node in a thread', () => {
  let directory: TemporaryDirectory;
  let host: FleetProvider;
  let client: FleetProvider;
  beforeAll(async () => {
    directory = temporaryDirectory();
    const options = { ...quick, sessionTtl, dataDir: directory.path, shared: true } as const;
    host = await Holdfast.open({ ...options, thread });
    client = await Holdfast.open(options);
  });
  afterAll(async () => {
    await client.close();
    await host.close();
    directory.remove();
  });

  gatewayConformance('its host', async () => ({ subject: host, other: client }));
});
