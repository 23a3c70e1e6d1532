import { conformance } from '../api/conformance/conformance.ts';
import { describeTestCluster } from './conformance-pairs.ts';

describeTestCluster('virtual', ({ follower }) => conformance('a follower', follower));
