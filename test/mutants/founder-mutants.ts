import type { Mutant } from './mutant.ts';

const node = { tests: ['test/node/automatic-members.test.ts'] };
const fleet = { tests: ['test/sim/fleet/fleet.test.ts'] };
const two = { tests: ['test/sim/fleet/scenarios/two-clusters.test.ts'] };
const data = { tests: ['test/joining/own-data.test.ts'] };

/** Bugs of clusters that processes join by themselves. */
export const founderMutants: readonly Mutant[] = [
  {
    id: 'founders-outvoted',
    guard: 'voters that are not founders are fewer than a majority',
    in: 'areEnoughFounders',
    find: '<= othersMax(voters.length)',
    plant: '<= voters.length',
    killer: node,
  },
  {
    id: 'grant-after-founding',
    guard: 'a cluster of founders grants nothing before the longest session TTL has passed',
    in: 'FounderRecord',
    find: 'now - this.#since < founders.ttlMax',
    plant: 'now < this.#since',
    killer: node,
  },
  {
    id: 'founding-without-all',
    guard: 'a new cluster opens no session before all founders have joined it',
    in: 'FounderRecord',
    find: 'if (missing.length > 0) return this.#await(missing, now);',
    plant: 'if (missing.length > founders.nodeIds.length) return this.#await(missing, now);',
    killer: node,
  },
  {
    id: 'session-before-founders',
    guard: 'no session is opened before the founders are recorded',
    in: 'FounderRecord',
    find: 'return this.#isMissing && !this.#deps.table().hasHadSessions;',
    plant: 'return this.#isMissing && this.#isAsked && !this.#deps.table().hasHadSessions;',
    killer: node,
  },
  {
    id: 'longer-session-than-founders',
    guard: 'no session has a longer TTL than the founders allow',
    in: 'Sessions',
    find: 'command.ttlMs > (founders?.ttlMax ?? Number.POSITIVE_INFINITY)',
    plant: 'command.ttlMs < 0',
    killer: { tests: ['test/table/model.test.ts'] },
  },
  {
    id: 'place-for-everybody',
    guard: 'a full cluster admits no more members',
    in: 'AutomaticMembers',
    find: 'present >= most',
    plant: 'present >= most + 100',
    killer: node,
  },
  {
    id: 'lost-for-ever',
    guard: 'members of a lost cluster notice that, so that its founders can found another one',
    in: 'LostCluster',
    find: 'members.length === 0 || gone.length * 2 < members.length',
    plant: 'members.length >= 0',
    killer: node,
  },
  {
    id: 'foreign-cluster-joined',
    guard: 'a process joins only the cluster of its founders',
    in: 'ClusterSearch',
    find: 'related.find((each) => each.hasLeader && isOfFleet(each, founders))',
    plant: 'all.find((each) => each.hasLeader)',
    killer: fleet,
  },
  {
    id: 'founding-before-claims',
    guard: 'founders form no cluster before members of an existing one could connect',
    in: 'Claims',
    find: 'this.#now() - this.#createdAt < claimMs',
    plant: 'this.#now() < this.#createdAt',
    killer: { tests: ['test/node/claims.test.ts'] },
  },
  {
    id: 'old-disks-serve',
    guard:
      'a disk of a former cluster does not start a node alongside the current cluster, even while that has no leader',
    in: 'successorOf',
    find: 'cluster.clusterId !== own.clusterId && precedes(cluster, own)',
    plant: 'cluster.clusterId !== own.clusterId && cluster.hasLeader && precedes(cluster, own)',
    killer: data,
  },
  {
    id: 'short-list-wins',
    guard: 'a cluster of fewer founders does not replace one of more',
    in: 'precedes',
    find: 'if (hasAll !== isPart) return hasAll;',
    plant: 'if (hasAll !== isPart) return isPart;',
    killer: data,
  },
  {
    id: 'return-without-wait',
    guard: 'a cluster that comes back waits for the locks of one that ran meanwhile',
    in: 'ReturnWait',
    find: 'now - this.#led.since >= this.#deps.ttlMax',
    plant: 'now >= this.#led.since',
    killer: two,
  },
  {
    id: 'return-with-old-tokens',
    guard: 'a cluster that comes back raises its tokens',
    in: 'ReturnWait',
    find: 'isTimed ? tokenFloor',
    plant: '!isTimed ? tokenFloor',
    killer: two,
  },
  {
    id: 'beginning-forgotten',
    guard: 'a restarted node knows without a leader when its cluster began',
    in: 'beginningIn',
    find: '{ founders: command, isUsed: true }',
    plant: '{ founders: undefined, isUsed }',
    killer: two,
  },
  {
    id: 'foreign-cluster-as-rival',
    guard: 'nodes do not stop for a cluster of another fleet',
    in: 'ClusterSearch',
    find: 'done(found.filter(isRival))',
    plant: 'done(found)',
    killer: two,
  },
  {
    id: 'late-answer-starts-node',
    guard: 'the answer to a request for a place is ignored if a node was started meanwhile',
    in: 'JoiningProcess',
    find: ' || this.#starts !== starts) return;',
    plant: ' || starts < 0) return;',
    killer: { tests: ['test/sim/fleet/late-answer.test.ts'] },
  },
];
