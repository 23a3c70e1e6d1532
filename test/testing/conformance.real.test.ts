import { gatewayConformance } from '../api/conformance/conformance.ts';
import { describeTestCluster } from './conformance-pairs.ts';

describeTestCluster('real', ({ leader, follower, client }) => {
  gatewayConformance('the leader', leader);
  gatewayConformance('a follower', follower);
  gatewayConformance('a client', client);
});

describeTestCluster('virtual', ({ leader, client }) => {
  gatewayConformance('the leader', leader);
  gatewayConformance('a client', client);
});
