import { expect, it } from 'vitest';
import { decodeStatus, type QueryOutcome } from '../../src/gateway/index.ts';
import { readyCluster } from '../node/client.ts';

/** A client that a follower serves, and that cannot reach the leader, asks for the leader's status. */
function askWithoutRouteToLeader() {
  const { cluster, leader, followers } = readyCluster();
  const [follower] = followers;
  cluster.cut('client', leader);
  const { gateway } = cluster.connect('client', 1, { endpoints: [`${follower}:7400`] });
  cluster.time.advance(1_000);
  const outcomes: QueryOutcome[] = [];
  gateway.query({ kind: 'status', prefersLeader: true }, (outcome) => outcomes.push(outcome));
  cluster.time.advance(20);
  return { cluster, followers, gateway, outcomes };
}

it('a client that cannot reach the leader gets the members from the node that serves it', () => {
  const { cluster, followers, outcomes } = askWithoutRouteToLeader();
  expect(outcomes).toEqual([]);

  cluster.time.advance(2_000);

  const nodeIds = outcomes.map((outcome) => outcome.ok && decodeStatus(outcome.value).nodeId);
  expect(nodeIds).toEqual([expect.toBeOneOf([...followers])]);
});

it('a client that closes while it asks the leader fails that query once', () => {
  const { cluster, gateway, outcomes } = askWithoutRouteToLeader();

  gateway.close();
  cluster.time.advance(5_000);

  expect(outcomes).toMatchObject([{ ok: false, failure: { code: 'SHUTTING_DOWN' } }]);
});
