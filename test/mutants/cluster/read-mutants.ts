import type { Mutant } from '../mutant.ts';

const queue = { tests: ['test/server/client-reads.long.test.ts'] };
const jobs = { tests: ['test/client/job-reads.long.test.ts'] };
const pages = { tests: ['test/table/paged-map.test.ts'] };

/** Bugs of reads that have no round to the quorum of their own, and of lists. */
export const readMutants: readonly Mutant[] = [
  {
    id: 'read-uses-round-before-it',
    guard: 'a queued read uses only a round that began after it arrived',
    in: 'ClientReads',
    find: 'Math.max(this.#confirmed, arrivedBefore)',
    plant: 'Math.max(this.#arrivals, arrivedBefore)',
    killer: queue,
  },
  {
    id: 'read-uses-failed-round',
    guard: 'a round that fails confirms no queued read',
    in: 'ClientReads',
    find: 'asksQuorum && outcome.ok',
    plant: 'asksQuorum',
    killer: queue,
  },
  {
    id: 'read-confirmed-by-local-read',
    guard: 'only a read that asks a quorum confirms others',
    in: 'ClientReads',
    find: 'isLinearizable && !isConfirmed',
    plant: 'isLinearizable',
    killer: queue,
  },
  {
    id: 'extra-read-with-any-answer',
    guard: 'small answers admit no burst of large ones, behind which heartbeats would wait',
    in: 'ClientQueries',
    find: 'this.#answerLimits.set(id, answerBytesMax)',
    plant: 'this.#answerLimits.set(id, resultBytesMax)',
    killer: { tests: ['test/client/narrow-link.long.test.ts'] },
  },
  {
    id: 'read-of-follower-without-quorum',
    guard: "a follower's read skips the round only if it is a quorum with the leader",
    in: 'Leader',
    find: ' && peers.isQuorumWith(id)',
    plant: '',
    killer: { tests: ['test/raft/read-index.test.ts'] },
  },
  {
    id: 'read-of-reverted-follower',
    guard: 'the read request of a follower that has lost entries counts towards no quorum',
    in: 'Leader',
    find: 'peers.get(id)?.reverted === false && ',
    plant: '',
    killer: { tests: ['test/raft/read-index.test.ts'] },
  },
  {
    id: 'tick-record-without-hold',
    guard: 'a scheduled job trusts only a table that has its hold',
    in: 'readUnderLock',
    find: 'decodeFlag(hold.value) && ',
    plant: 'decodeFlag(true) && ',
    killer: jobs,
  },
  {
    id: 'tick-record-before-hold',
    guard: 'the record of a scheduled job is as new as its hold',
    in: 'readUnderLock',
    find: ' && record.appliedIndex >= hold.appliedIndex',
    plant: '',
    killer: jobs,
  },
  {
    id: 'read-before-seal',
    guard: 'a new sealed cluster refuses reads before it has applied its seal',
    in: 'Queries',
    find: 'replica.isSealed &&',
    plant: 'replica.applier.table.isSealed &&',
    killer: { tests: ['test/backup/nodes.test.ts'] },
  },
  {
    id: 'list-misses-new-locks',
    guard: 'a lock that is taken after the first list is in later ones',
    in: 'PagedMap',
    find: 'this.#orderForChange()?.set(name, value);',
    plant: 'this.#orderForChange();',
    killer: pages,
  },
  {
    id: 'list-of-part-of-the-names',
    guard: 'a page is read only from the order of all names',
    in: 'PagedMap',
    find: 'unread: this.size,',
    plant: 'unread: Math.max(0, this.size - 1),',
    killer: pages,
  },
  {
    id: 'list-looks-in-the-wrong-block',
    guard: 'the name at a bound is found in the block after it',
    in: 'SortedMap',
    find: 'bound <= name',
    plant: 'bound < name',
    killer: pages,
  },
];
