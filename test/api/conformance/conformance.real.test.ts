import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { type FleetProvider, Holdfast, type HoldfastClient, type HoldfastNode } from '../../../src/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { quick } from '../../support/quick.ts';
import { conformance, gatewayConformance, sessionTtl } from './conformance.ts';

describe('in a cluster of three', () => {
  let cluster: InProcessCluster;
  beforeAll(async () => {
    cluster = await InProcessCluster.start({ node: { sessionTtl } });
  });
  afterAll(() => cluster.stop());

  gatewayConformance('the leader', async () => ({ subject: cluster.leader, other: cluster.follower }));
  conformance('a follower', async () => ({ subject: cluster.follower, other: cluster.leader }));
  conformance('a remote client', async () => ({
    subject: await cluster.connect({ sessionTtl }),
    other: cluster.follower,
  }));
});

describe('in a cluster of one', () => {
  let directory: TemporaryDirectory;
  let node: HoldfastNode;
  let client: HoldfastClient;
  beforeAll(async () => {
    directory = temporaryDirectory();
    node = await Holdfast.open({ ...quick, sessionTtl, dataDir: join(directory.path, 'data'), listen: '127.0.0.1:0' });
    client = await Holdfast.connect({ endpoints: node.status().members.map((member) => member.address) });
  });
  afterAll(async () => {
    await client.close();
    await node.close();
    directory.remove();
  });

  gatewayConformance('its only node', async () => ({ subject: node, other: client }));
});

describe('with a shared node', () => {
  let directory: TemporaryDirectory;
  let host: FleetProvider;
  let client: FleetProvider;
  beforeAll(async () => {
    directory = temporaryDirectory();
    const options = { ...quick, sessionTtl, dataDir: join(directory.path, 'data'), shared: true } as const;
    host = await Holdfast.open(options);
    client = await Holdfast.open(options);
  });
  afterAll(async () => {
    await client.close();
    await host.close();
    directory.remove();
  });

  gatewayConformance('its host', async () => ({ subject: host, other: client }));
});
