import { expect, it } from 'vitest';
import { type Answer, adviceFor, adviceWithoutAnswers } from '../../src/cli/inspect/cluster-advice.ts';
import type { NodeStatus } from '../../src/gateway/index.ts';

const members = ['a', 'b', 'c'].map((id) => ({ id, address: `${id}:7400`, voter: true, matchIndex: undefined }));

/** The status of a member, or `down` if it is unreachable. */
const answerOf = (id: string, role: NodeStatus['role'] | 'down', leader?: string): Answer => {
  const endpoint = `${id}:7400`;
  if (role === 'down') return { endpoint, error: 'nobody listens there' };
  const isBlank = role === 'blank';
  const indexes = { term: isBlank ? 0 : 3, commitIndex: isBlank ? 0 : 9, appliedIndex: isBlank ? 0 : 9 };
  const known = { clusterId: isBlank ? undefined : 'x', members: isBlank ? [] : members, reason: undefined };
  return { endpoint, status: { nodeId: id, role, leader: isBlank ? undefined : leader, ...indexes, ...known } };
};

it.each([
  [
    'all run',
    [answerOf('a', 'leader', 'a'), answerOf('b', 'follower', 'a'), answerOf('c', 'follower', 'a')],
    undefined,
  ],
  [
    'one is down',
    [answerOf('a', 'leader', 'a'), answerOf('b', 'follower', 'a'), answerOf('c', 'down')],
    /^locks are granted; they stop if one more voter fails\. Start c again/,
  ],
  [
    'one has lost its data',
    [answerOf('a', 'leader', 'a'), answerOf('b', 'follower', 'a'), answerOf('c', 'blank')],
    /^locks are granted; .*The data of c is lost: run "holdfast replace c"$/,
  ],
  [
    'two are down',
    [answerOf('a', 'candidate'), answerOf('b', 'down'), answerOf('c', 'down')],
    /^nothing is granted: 1 of 3 voters run, and 2 are needed\. Start b and c again.*If too many disks are lost for that, make sure that the lost nodes have ended.*begin a new/,
  ],
  [
    'two have lost their data',
    [answerOf('a', 'candidate'), answerOf('b', 'blank'), answerOf('c', 'blank')],
    /^nothing is granted: .*The data of b and c is lost, and "holdfast replace" needs a majority.*begin a new cluster/,
  ],
  [
    'a majority elects a leader',
    [answerOf('a', 'candidate'), answerOf('b', 'follower'), answerOf('c', 'down')],
    /^nothing is granted at the moment: a majority runs, but has no leader/,
  ],
  ['none has a cluster yet', [answerOf('a', 'blank'), answerOf('b', 'down')], /^no member of a cluster answers/],
  ['nobody answers', [answerOf('a', 'down')], undefined],
] as const)('holdfast status says what to do when %s', (_when, answers, advice) => {
  if (advice === undefined) expect(adviceFor(answers)).toBeUndefined();
  else expect(adviceFor(answers)).toMatch(advice);
});

/** The answer of a node that knows more than `answerOf` says. */
function withStatus(answer: Answer, more: Partial<NodeStatus>): Answer {
  return 'status' in answer ? { ...answer, status: { ...answer.status, ...more } } : answer;
}

/** The members as a node lists them that is connected to all, and has last heard of c this long ago. */
const connected = (silentMs?: number): Partial<NodeStatus> => ({
  members: members.map((member) => ({
    ...member,
    levels: { min: 1, max: 4 },
    silentMs: member.id === 'c' ? silentMs : undefined,
  })),
});

it.each(['leader', 'follower'] as const)(
  'through a tunnel to a %s, members that it reaches count as running',
  (role) => {
    const asked = withStatus(answerOf('a', role, role === 'leader' ? 'a' : 'b'), connected());

    expect(adviceFor([asked, answerOf('b', 'down'), answerOf('c', 'down')])).toBeUndefined();
  },
);

it('a member that the leader does not hear is down, even if connections to it are open', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), connected(60_000));
  const follower = withStatus(answerOf('b', 'follower', 'a'), connected());

  expect(adviceFor([leader, follower, answerOf('c', 'down')])).toContain('Start c again');
});

it('a sealed cluster is not said to grant locks', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), { isSealed: true });

  expect(adviceFor([leader, answerOf('b', 'follower', 'a'), answerOf('c', 'down')])).toMatch(
    /^nothing is granted, because the cluster is sealed.*Start c again/,
  );
});

it.each(['blank', 'down'] as const)('a fleet is not told to replace a node that is %s', (state) => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), { founders: ['a', 'b', 'c'] });

  expect(adviceFor([leader, answerOf('b', 'follower', 'a'), answerOf('c', state)])).not.toContain('holdfast replace');
});

it.each(['blank', 'down'] as const)('a fleet whose majority is %s is told of founded and the restore', (state) => {
  const survivor = withStatus(answerOf('a', 'candidate'), { founders: ['a', 'b', 'c'] });

  const advice = adviceFor([survivor, answerOf('b', state), answerOf('c', state)]);

  expect(advice).toMatch(/^nothing is granted.*without founded.*"holdfast restore".*runbook-fleet/);
  expect(advice).toMatch(/make sure that their processes have ended.*wipe/);
  expect(advice).not.toContain('holdfast replace');
});

it('if no endpoint listens, the advice names founded as a possible reason', () => {
  const answers = [answerOf('a', 'down'), answerOf('b', 'down')];

  expect(adviceWithoutAnswers(answers, { endpoints: 'a:7400,b:7400', connectTimeout: 3_000 })).toMatch(
    /founded.*restore/,
  );
});
