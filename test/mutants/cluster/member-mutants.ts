import type { Mutant } from '../mutant.ts';

const core = { tests: ['test/raft/voter-changes.test.ts'] };
const node = { tests: ['test/node/scenarios/members.long.test.ts'] };
const repeats = { tests: ['test/node/membership/replacements.test.ts'] };
const table = { tests: ['test/table/model/model.long.test.ts'] };

/** Bugs of changes of members. */
export const memberMutants: readonly Mutant[] = [
  {
    id: 'new-voters-in-one-step',
    guard: 'the former voters are needed until the new set is committed',
    in: 'withChange',
    find: 'outgoing: voters, learners: others',
    plant: 'outgoing: voters.slice(0, 0), learners: others',
    killer: core,
  },
  {
    id: 'voter-that-lags',
    guard: 'a learner votes only when it has caught up',
    in: 'refusalOfChange',
    find: 'voters.every((id) => votes(id) || hasCaughtUp(id))',
    plant: 'voters.every((id) => votes(id) || hasCaughtUp(id) || true)',
    killer: core,
  },
  {
    id: 'wholly-new-voters',
    guard: 'one of the present voters stays',
    in: 'refusalOfChange',
    find: '!voters.some(votes)',
    plant: 'voters.length === 0',
    killer: core,
  },
  {
    id: 'voters-without-majority',
    guard: 'a set of voters that cannot commit is refused',
    in: 'Leader',
    find: "now - contact < options.electionTimeout ? undefined : 'no-new-quorum'",
    plant: "now - contact < Number.POSITIVE_INFINITY ? undefined : 'no-new-quorum'",
    killer: core,
  },
  {
    id: 'joining-node-founds',
    guard: 'a node that joins never forms a cluster',
    in: 'FoundingAgreement',
    find: ' || this.#own.joins === true) return;',
    plant: ') return;',
    killer: node,
  },
  {
    id: 'removed-and-never-told',
    guard: 'a removed node is disconnected, so that it learns of its removal',
    in: 'Replica',
    find: 'transport.disconnect(member)',
    plant: 'void [transport, member]',
    killer: node,
  },
  {
    id: 'running-node-removed',
    guard: 'a running node is removed only with force',
    in: 'MemberChanges',
    find: 'const running = force ? undefined',
    plant: 'const running = force || true ? undefined',
    killer: node,
  },
  {
    id: 'observer-gets-a-vote',
    guard: 'an observer never votes',
    in: 'standbysIn',
    find: '!observers.includes(nodeIdOf(id))',
    plant: '!observers.includes(id)',
    killer: node,
  },
  {
    id: 'dead-after-own-stall',
    guard: 'a leader that was itself paused considers no member dead',
    in: 'PeerHealth',
    find: 'hasStalled ? now',
    plant: 'hasStalled && now < 0 ? now',
    killer: node,
  },
  {
    id: 'dead-without-successor',
    guard: 'without founders, the number of voters never falls by itself',
    in: 'VoterKeeper',
    find: 'setVoters([...others, standby])',
    plant: 'setVoters(others)',
    killer: node,
  },
  {
    id: 'all-dead-at-once',
    guard: 'at most one automatic change in a minute',
    in: 'VoterKeeper',
    find: 'founders() === undefined ? pauseMs : automaticPauseMs',
    plant: 'founders() === undefined ? 0 : automaticPauseMs',
    killer: node,
  },
  {
    id: 'replacement-confirmed-without-answer',
    guard: 'a repeated replacement succeeds only if the new voter answers',
    in: 'Replacements',
    find: 'contactAt > requestedAt + heartbeatIntervalMs',
    plant: 'contactAt > requestedAt - 100 * heartbeatIntervalMs',
    killer: repeats,
  },
  {
    id: 'time-that-stays-ahead',
    guard: 'from level 2 on, a record has the time of its entry',
    in: 'Table',
    find: 'this.#state.level >= ownTimeLevel ? stamp',
    plant: 'this.#state.level > 100 * ownTimeLevel ? stamp',
    killer: table,
  },
];
