import type { Mutant } from '../mutant.ts';

const history = { tests: ['test/node/events/event-buffer.test.ts'] };
const recorder = { tests: ['test/node/events/event-recorder.test.ts'] };
const reading = {
  tests: ['test/node/events/events.test.ts', 'test/testing/events.long.test.ts', 'test/api/queries/events.test.ts'],
};

/** Bugs of cluster events. */
export const eventMutants: readonly Mutant[] = [
  {
    id: 'event-gap',
    guard: 'a query for events that are no longer stored reports the gap',
    in: 'EventBuffer',
    find: 'if (isBefore(after, lostUpTo)) return',
    plant: 'if (isBefore(lostUpTo, lostUpTo)) return',
    killer: history,
  },
  {
    id: 'event-snapshot-gap',
    guard: 'a snapshot leaves a gap in the events',
    in: 'EventBuffer',
    find: '    this.#lostIndex = index;\n    this.#lostPlace = wholeEntry;\n    this.reached(index);\n',
    plant: '    this.reached(index);\n',
    killer: history,
  },
  {
    id: 'loss-dropped-unsaid',
    guard: 'a node that has dropped losses does not claim to remember their time',
    in: 'LossMemory',
    find: 'void => this.mayLackUpTo(time);',
    plant: 'void => void time;',
    killer: { tests: ['test/node/events/loss-memory.test.ts'] },
  },
  {
    id: 'loss-of-hidden-lock',
    guard: 'a client learns only of the losses of locks that it may inspect',
    in: 'VisibleQueries',
    find: 'losses.filter(({ name }) => this.#viewer.maySee(name))',
    plant: 'losses',
    killer: { tests: ['test/server/visible-losses.test.ts'] },
  },
  {
    id: 'event-nonce',
    guard: 'no event contains the secret of a session',
    in: 'EventRecorder',
    find: 'label, node: home?.node ?? null, ttlMs });',
    plant: 'label: this.#command.nonce, node: home?.node ?? null, ttlMs });',
    killer: recorder,
  },
  {
    id: 'change-overtakes-start',
    guard: 'a change waits until the earlier readers of its client know their starts',
    in: 'EventStarts',
    find: 'if (this.#awaited.size === 0) this.#send(message);',
    plant: 'if (this.#awaited.size >= 0) this.#send(message);',
    killer: { tests: ['test/client/continued-reads.test.ts'] },
  },
  {
    id: 'change-waits-for-one-start',
    guard: 'a change waits for all earlier starts',
    in: 'EventStarts',
    find: 'behind < oldest',
    plant: 'behind <= oldest',
    killer: { tests: ['test/client/event-starts.test.ts'] },
  },
  {
    id: 'held-change-sent-to-next-node',
    guard: 'a held change is lost with its connection, so that it is not sent twice or after its call has failed',
    in: 'EventStarts',
    find: '    this.#held.length = 0;\n',
    plant: '',
    killer: { tests: ['test/client/event-starts.test.ts'] },
  },
  {
    id: 'limited-list-of-all',
    guard: 'a client lists only the locks that it may inspect',
    in: 'VisibleQueries',
    find: '{ ...query, within: this.#viewer.visibleNames }',
    plant: 'query',
    killer: { tests: ['test/server/visible-lists.test.ts'] },
  },
  {
    id: 'limited-list-name-as-prefix',
    guard: 'the permission for one name shows no longer names',
    in: 'pageWithin',
    find: 'if (isPrefix || value.name === name) ',
    plant: '',
    killer: { tests: ['test/server/visible-lists.test.ts'] },
  },
  {
    id: 'event-eager',
    guard: 'events begin at the call, not at the first step of the iterator',
    in: 'EventReader',
    find: '    if (checked.after === undefined && checked.signal?.aborted !== true) pages.begin();\n',
    plant: '',
    killer: reading,
  },
  {
    id: 'start-after-session-end-believed',
    guard: 'a reader fails if a session of its client ends before its start is known',
    in: 'EventStarts',
    find: 'id <= this.#lateUpTo',
    plant: 'id < 0',
    killer: { tests: ['test/client/continued-reads.test.ts'] },
  },
  {
    id: 'read-overtakes-held-change',
    guard: 'a read stays behind the changes that wait for the start of a reader',
    in: 'EventStarts',
    find: 'if (last === undefined) this.#send(message);',
    plant: 'if (last === undefined || last.behind > 0) this.#send(message);',
    killer: { tests: ['test/client/continued-reads.test.ts'] },
  },
  {
    id: 'start-believed-before-attach',
    guard: 'a start counts only when the new node has told which sessions have ended',
    in: 'RemoteGateway',
    find: 'this.#isAttaching && this.#queries.isStart(message.id)',
    plant: 'false',
    killer: { tests: ['test/client/continued-reads.test.ts'] },
  },
];
