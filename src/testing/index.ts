/** Whole clusters in virtual time: for the tests of this repository, and behind `public.ts` for those of users. */

export { NodeClock } from './node-clock.ts';
export { RandomStream, seededRandom } from './random-stream.ts';
export {
  type ClientRoute,
  type SimulatedClient,
  SimulatedCluster,
  type SimulatedClusterOptions,
  simulatedTimings,
} from './simulated-cluster.ts';
export { VirtualTime } from './virtual-time.ts';
