import { expect, it, onTestFinished } from 'vitest';
import { InProcessCluster } from '../support/in-process-cluster.ts';

it('a real node takes longer than its closeTimeout to send a crowd away, if serve asks for that', async () => {
  const cluster = await InProcessCluster.start({ node: { closeTimeout: 500, electionTimeout: 2_000 } });
  onTestFinished(() => cluster.stop());
  const { follower } = cluster;
  const endpoints = [cluster.addressOf(follower.status().nodeId)];
  const options = { requireLeader: false, sessionTtl: 60_000, closeTimeout: 0 };
  for (let count = 0; count < 130; count += 1) await cluster.connect({ endpoints, ...options });

  const start = performance.now();
  await follower.dismissLargeCrowd(1_000);

  expect(performance.now() - start).toBeGreaterThan(500);
});
