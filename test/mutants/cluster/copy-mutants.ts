import type { Mutant } from '../mutant.ts';

const inquiry = { tests: ['test/node/peers/original-inquiry.test.ts'] };
const lone = { tests: ['test/node/peers/lone-cluster.test.ts'] };
const tokens = { tests: ['test/node/bootstrap/token-raise.test.ts'] };
const answers = { tests: ['test/client/last-answers.test.ts'] };
const store = { tests: ['test/storage/directory/confirmation.test.ts'] };

/** Bugs that clones and restored snapshots reveal. */
export const copyMutants: readonly Mutant[] = [
  {
    id: 'clone-after-one-no',
    guard: 'the no of one follower does not let a clone in',
    in: 'OriginalInquiry',
    find: '|| answer.isLeader);',
    plant: '|| true);',
    killer: inquiry,
  },
  {
    id: 'clone-greets-after-its-stop',
    guard: 'a process that ends during its inquiry greets nobody',
    in: 'NodeLifecycle',
    find: "if (this.#withdrawal === undefined) this.#withdraw('SHUTTING_DOWN', 'has stopped');",
    plant: '',
    killer: inquiry,
  },
  {
    id: 'newcomer-confirms-itself',
    guard: 'only the linked process answers for its directory',
    in: 'answerQuestion',
    find: 'if (to !== members.boot) return answer(undefined);',
    plant: '',
    killer: inquiry,
  },
  {
    id: 'confirmation-without-a-write',
    guard: 'an original answers only after a synced write',
    in: 'Watermark',
    find: 'this.#mark = { ...this.#mark };',
    plant: '',
    killer: store,
  },
  {
    id: 'confirmation-of-a-lost-directory',
    guard: 'an original answers only while it has its directory',
    in: 'LevelDbStore',
    find: '(await this.#known.findLoss()) === undefined && ',
    plant: '',
    killer: store,
  },
  {
    id: 'lone-clusters-all-start',
    guard: 'a cluster of one that lists strangers needs join',
    in: 'lacksJoin',
    find: 'options.joins !== true &&',
    plant: 'options.joins === true && options.isSealed === true &&',
    killer: lone,
  },
  {
    id: 'lone-cluster-beside-its-namesake',
    guard: 'a cluster of one stops when it meets a namesake',
    in: 'PeerHandshakes',
    find: 'if (isNamesake && hello.clusterId !== undefined)',
    plant: 'if (false)',
    killer: lone,
  },
  {
    id: 'restored-tokens-repeat',
    guard: 'the first leader after a start of all nodes raises the tokens',
    in: 'TokenRaise',
    find: 'hasStarted() && ',
    plant: '',
    killer: tokens,
  },
  {
    id: 'small-tokens-jump-later',
    guard: 'an upgraded leader raises small tokens',
    in: 'TokenRaise',
    find: ' && lastToken >= timedTokenMin',
    plant: '',
    killer: tokens,
  },
  {
    id: 'forgotten-grant-unnoticed',
    guard: 'a holder learns that its grant is forgotten',
    in: 'lacksAnswers',
    find: '!has(grant, (answer) => tokenOf(answer) === token) || ',
    plant: '',
    killer: answers,
  },
  {
    id: 'forgotten-reentry-unnoticed',
    guard: 'a holder learns that its reentry is forgotten',
    in: 'isChange',
    find: ' || tokenOf(answer) > 0',
    plant: '',
    killer: answers,
  },
  {
    id: 'forgotten-by-a-lagging-node',
    guard: 'only a current table says that it lacks an answer',
    in: 'SessionAttacher',
    find: '    this.#decideWhenCurrent(request);\n',
    plant: '    if (lacksAnswers) return this.#decide(request);\n    this.#decideWhenCurrent(request);\n',
    killer: answers,
  },
  {
    id: 'request-hides-a-forgotten-grant',
    guard: 'a request confirms no answer before the check of its session',
    in: 'ClientStream',
    find: '{ ...request, mark: 0 }',
    plant: '{ ...request }',
    killer: answers,
  },
];
