import type { Mutant } from './mutant.ts';

const raft = { tests: ['test/raft/durable-notice.test.ts'] };
const nodes = { tests: ['test/node/follower-commit.test.ts'] };

/** Bugs of followers that commit by themselves. */
export const followerCommitMutants: readonly Mutant[] = [
  {
    id: 'durable-notice-before-write',
    guard: 'a durable notice names only entries that are on the disk of the leader',
    in: 'Replication',
    find: 'Math.min(durableIndex, progress.next - 1)',
    plant: 'Math.max(durableIndex, progress.next - 1)',
    killer: { ...raft, seeds: 100 },
  },
  {
    id: 'durable-notice-without-quorum',
    guard: 'a follower commits by itself only if it is a quorum with the leader',
    in: 'Replication',
    find: ' || !this.peers.isQuorumWith(progress.id)',
    plant: '',
    killer: { ...raft, seeds: 100 },
  },
  {
    id: 'durable-notice-during-change',
    guard: 'a follower does not commit by itself while a configuration is not committed',
    in: 'Replication',
    find: 'membership.effective.index > commit ||',
    plant: 'membership.effective.index < 0 ||',
    killer: raft,
  },
  {
    id: 'follower-commits-before-write',
    guard: 'a follower commits by itself only what is on its own disk',
    in: 'Follower',
    find: 'Math.min(this.#durableAtLeader, durableIndex)',
    plant: 'this.#durableAtLeader + 0 * durableIndex',
    killer: { ...raft, seeds: 100 },
  },
  {
    id: 'follower-commits-old-term',
    guard: 'a follower commits by counting only entries of the current term',
    in: 'Follower',
    find: 'reached > commit && log.agreesAt(reached, term)',
    plant: 'reached > commit && log.last.term <= term',
    killer: raft,
  },
  {
    id: 'durable-notice-unverified',
    guard: 'a durable notice counts only if the logs agree',
    in: 'Follower',
    find: '!agrees || message.request !== durableNotice',
    plant: 'agrees === undefined || message.request !== durableNotice',
    killer: raft,
  },
  {
    id: 'read-misses-follower-commit',
    guard: 'a read includes the entries that a follower may have committed',
    in: 'ReadIndexRounds',
    find: 'Math.max(commit, durableSent)',
    plant: 'Math.max(commit, 0 * durableSent)',
    killer: nodes,
  },
  {
    id: 'read-index-uncommitted',
    guard: 'a read index is given out only when it is committed',
    in: 'ReadIndexRounds',
    find: ' && batch.index <= commit',
    plant: ' && commit >= 0',
    killer: raft,
  },
  {
    id: 'beat-waits-for-disks',
    guard: 'heartbeats of sessions do not wait for the disks of followers',
    in: 'ReadBarriers',
    find: 'leadershipOnly: true',
    plant: 'leadershipOnly: false',
    killer: nodes,
  },
  {
    id: 'beat-after-forced-close',
    guard: 'no heartbeat is acknowledged after a follower has closed its session by force',
    in: 'ProposalBatcher',
    find: 'leaderCommitsFirst ||= mayRevoke(command);',
    plant: 'leaderCommitsFirst &&= mayRevoke(command);',
    killer: nodes,
  },
  {
    id: 'durable-notice-not-withheld',
    guard: 'no follower commits a revocation before the leader',
    in: 'Replication',
    find: 'this.#withheldUntil > commit',
    plant: 'this.#withheldUntil < 0',
    killer: { ...nodes, seeds: 150 },
  },
  {
    id: 'acknowledgement-before-revocation',
    guard: 'a follower tells a holder of a revocation before it acknowledges a later heartbeat',
    in: 'Forwarder',
    find: 'reads.whenApplied(beat.revokedUntil,',
    plant: 'reads.whenApplied(0,',
    killer: { tests: ['test/node/lagging-follower-heartbeats.test.ts'] },
  },
];
