import { expect, it } from 'vitest';
import { type Answer, diagnose, isLockedOut, stateOf } from '../../src/diagnosis/index.ts';
import type { NodeStatus } from '../../src/gateway/index.ts';

const members = ['a', 'b', 'c'].map((id) => ({ id, address: `${id}:7400`, voter: true, matchIndex: undefined }));

/** The errors and warnings, one on each line. Undefined without any. */
function adviceFor(answers: readonly Answer[]): string | undefined {
  const findings = diagnose(stateOf({ answers })).filter(({ severity }) => severity !== 'unknown');
  return findings.map(({ message, remedy }) => `${message}; ${remedy}`).join('\n') || undefined;
}

/** The status of a member, or `down` if it is unreachable. */
const answerOf = (id: string, role: NodeStatus['role'] | 'down', leader?: string): Answer => {
  const endpoint = `${id}:7400`;
  if (role === 'down') return { endpoint, error: 'nobody listens there', cause: 'refused' };
  const isBlank = role === 'blank';
  const indexes = { term: isBlank ? 0 : 3, commitIndex: isBlank ? 0 : 9, appliedIndex: isBlank ? 0 : 9 };
  const known = {
    clusterId: isBlank ? undefined : 'x',
    members: isBlank ? [] : members,
    reason: undefined,
    levels: { min: 1, max: 5 },
  };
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
    /^c does not answer.*start c again.*\nno failure to spare: grants stop if one more voter fails/,
  ],
  [
    'one has lost its data',
    [answerOf('a', 'leader', 'a'), answerOf('b', 'follower', 'a'), answerOf('c', 'blank')],
    /^c runs without its data; check the path and the volume.*run "holdfast replace c"\nno failure to spare/,
  ],
  [
    'two are down',
    [answerOf('a', 'candidate'), answerOf('b', 'down'), answerOf('c', 'down')],
    /^nothing is granted, unless a firewall hides b and c: 1 of 3 voters run, and 2 are needed; start b and c again.*Keep all disks/,
  ],
  [
    'two have lost their data',
    [answerOf('a', 'candidate'), answerOf('b', 'blank'), answerOf('c', 'blank')],
    /^nothing is granted: 1 of 3 voters work.*the data directory of b and c. "holdfast replace" needs a majority.*start a new cluster/,
  ],
  [
    'a majority elects a leader',
    [answerOf('a', 'candidate'), answerOf('b', 'follower'), answerOf('c', 'down')],
    /^nothing is granted at the moment: a majority is running, but has no leader/,
  ],
  ['none has a cluster yet', [answerOf('a', 'blank'), answerOf('b', 'down')], /^no member of a cluster answers/],
  ['nobody answers', [answerOf('a', 'down')], /^no node answers/],
] as const)('the findings say what to do when %s', (_when, answers, advice) => {
  if (advice === undefined) expect(adviceFor(answers)).toBeUndefined();
  else expect(adviceFor(answers)).toMatch(advice);
});

/** The answer of a node that knows more than `answerOf` says. */
function withStatus(answer: Answer, more: Partial<NodeStatus>): Answer {
  return 'status' in answer ? { ...answer, status: { ...answer.status, ...more } } : answer;
}

/** The members as a node lists them that is connected to all, and has last heard of c this long ago. */
const connected = (silentMs = 20): Partial<NodeStatus> => ({
  members: members.map((member) => ({
    ...member,
    levels: { min: 1, max: 4 },
    silentMs: member.id === 'c' ? silentMs : 20,
  })),
});

it.each(['leader', 'follower'] as const)(
  'through a tunnel to a %s, members that it reaches count as running',
  (role) => {
    const asked = withStatus(answerOf('a', role, role === 'leader' ? 'a' : 'b'), connected());

    expect(adviceFor([asked, answerOf('b', 'down'), answerOf('c', 'down')])).toBeUndefined();
  },
);

it('a member that only the leader reaches is unknown, and not down', () => {
  const answers = [
    withStatus(answerOf('a', 'leader', 'a'), connected()),
    answerOf('b', 'follower', 'a'),
    answerOf('c', 'down'),
  ];

  expect(diagnose(stateOf({ answers }))).toMatchObject([{ check: 'member', severity: 'unknown', nodeId: 'c' }]);
});

it('nodes with different permissions are a warning', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), { ...connected(), accessRules: '0123' });

  expect(adviceFor([leader, answerOf('b', 'follower', 'a')])).toMatch(/^the nodes have different permissions/);
});

it('a member that the leader does not hear is down, even if connections to it are open', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), connected(60_000));
  const follower = withStatus(answerOf('b', 'follower', 'a'), connected());

  expect(adviceFor([leader, follower, answerOf('c', 'down')])).toContain('start c again');
});

it('a sealed cluster is not said to grant locks', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), { isSealed: true });

  expect(adviceFor([leader, answerOf('b', 'follower', 'a'), answerOf('c', 'down')])).toMatch(
    /^nothing is granted, because the cluster is sealed.*start c again/s,
  );
});

it.each(['blank', 'down'] as const)('a fleet is not told to replace a node that is %s', (state) => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), { founders: ['a', 'b', 'c'] });

  expect(adviceFor([leader, answerOf('b', 'follower', 'a'), answerOf('c', state)])).not.toContain('holdfast replace');
});

it('a fleet whose majority is blank is saved and stopped first, and then sent to the recovery', () => {
  const survivor = withStatus(answerOf('a', 'candidate'), { founders: ['a', 'b', 'c'] });

  const advice = adviceFor([survivor, answerOf('b', 'blank'), answerOf('c', 'blank')]);

  expect(advice).toMatch(/^nothing is granted.*backup FILE --local.*stop all processes.*check the path/);
  expect(advice).toMatch(/make sure that the lost nodes have stopped.*"The majority is lost" in docs\/backup\.md/);
  expect(advice).not.toContain('holdfast replace');
});

it('if no endpoint listens, the advice names founded as a possible reason', () => {
  const answers = [answerOf('a', 'down'), answerOf('b', 'down')];

  expect(adviceFor(answers)).toMatch(/option founded/);
});

it('a follower that still names a leader which has just ended does not count as proof of grants', () => {
  const answers = [answerOf('a', 'down'), answerOf('b', 'follower', 'a'), answerOf('c', 'follower', 'a')];

  expect(adviceFor(answers)).toMatch(/^nothing is granted at the moment/);
});

it.each<readonly [string, Partial<NodeStatus>, Partial<NodeStatus>]>([
  ['restored', {}, { succeeds: ['x'] }],
  ['founded again', { founders: ['a', 'b', 'c'], firstToken: 1 }, { founders: ['a', 'b', 'c'], firstToken: 2 }],
])(
  'a node that is left of a cluster that was %s is to be stopped, not given its majority back',
  (_how, former, later) => {
    const left = withStatus(answerOf('c', 'candidate'), former);
    const successor = withStatus(answerOf('a', 'leader', 'a'), { ...later, clusterId: 'y' });

    const advice = adviceFor([left, successor, answerOf('b', 'down')]);

    expect(advice).toContain('make sure that the new cluster is meant to replace that of c at c:7400');
    expect(advice).toMatch(/stop those nodes, keep their disks/);
    expect(advice).toContain('if they are meant to be separate');
    expect(advice).not.toMatch(/start \w again/);
  },
);

it.each<readonly [string, Partial<NodeStatus>, Partial<NodeStatus>]>([
  ['its backup was restored elsewhere', {}, { succeeds: ['x'] }],
  [
    'a later fleet has founders of the same names',
    { founders: ['a'], firstToken: 1 },
    { founders: ['a'], firstToken: 2 },
  ],
])('a cluster that has a leader is not called replaced because %s', (_why, former, later) => {
  const inUse = withStatus(answerOf('c', 'leader', 'c'), former);
  const other = withStatus(answerOf('a', 'leader', 'a'), { ...later, clusterId: 'y' });

  expect(adviceFor([inUse, other])).not.toContain('meant to replace');
});

it('before separate clusters are united, holders stop and data is saved', () => {
  const other = withStatus(answerOf('a', 'leader', 'a'), { clusterId: 'y' });

  expect(adviceFor([answerOf('c', 'leader', 'c'), other])).toMatch(
    /stop the applications.*"holdfast backup".*"Two clusters"/,
  );
});

it('a member that the leader hears is not to be replaced because a blank node elsewhere has its id', () => {
  const leader = withStatus(answerOf('a', 'leader', 'a'), connected());
  const namesake = { ...answerOf('c', 'blank'), endpoint: 'other:7400' };

  const advice = adviceFor([leader, answerOf('b', 'follower', 'a'), namesake]);

  expect(advice).toMatch(/^c at other:7400 is not a member; a member has that id/);
  expect(advice).not.toMatch(/holdfast replace|no failure to spare/);
});

it('beside a blank node, it says that the only member may have been started without the others', () => {
  const alone = withStatus(answerOf('a', 'leader', 'a'), { members: members.slice(0, 1) });

  expect(adviceFor([alone, answerOf('b', 'blank')])).toMatch(/^b at b:7400 is not a member; a is the only member/);
});

it.each(['denied', 'expired'] as const)('a member whose handshake fails (%s) is not treated as down', (cause) => {
  const distrusted = { endpoint: 'c:7400', error: 'its certificate is refused', cause };

  const withLeader = adviceFor([answerOf('a', 'leader', 'a'), answerOf('b', 'follower', 'a'), distrusted]);
  const withoutMajority = adviceFor([answerOf('a', 'candidate'), answerOf('b', 'down'), distrusted]);

  expect(withLeader).toMatch(
    /c listens at c:7400, but the handshake fails: .*check the TLS files, tokens and permissions of c/,
  );
  expect(withLeader).not.toMatch(/start c again|mend the network|holdfast replace/);
  expect(withoutMajority).toMatch(/start b again.*; check the TLS files, tokens and permissions of c/);
  expect(withoutMajority).not.toContain('c again');
});

it.each(['timeout', 'denied', undefined] as const)(
  'a majority that cannot be checked (%s) is not called down',
  (cause) => {
    const unseen = ['b', 'c'].map((id) => ({ endpoint: `${id}:7400`, error: 'it fails', cause }));

    const advice = adviceFor([answerOf('a', 'candidate'), ...unseen]);

    expect(advice).toMatch(/^cannot tell whether locks are granted/);
    expect(advice).not.toMatch(/start .* again/);
  },
);

it('a majority is not called down if one voter is silent and nobody listens at the other', () => {
  const silent = { endpoint: 'b:7400', error: 'it fails', cause: 'timeout' } as const;

  expect(adviceFor([answerOf('a', 'candidate'), silent, answerOf('c', 'down')])).toMatch(/^cannot tell whether/);
});

it.each([
  ['timeout', false],
  [undefined, false],
  ['refused', true],
  ['denied', true],
] as const)('with one failed handshake and the cause %s elsewhere, the client is locked out: %s', (cause, isOut) => {
  const others = ['a', 'b'].map((id) => ({ endpoint: `${id}:7400`, error: 'it fails', cause }));
  const answers = [...others, { endpoint: 'c:7400', error: 'it fails', cause: 'denied' } as const];

  expect(isLockedOut(answers)).toBe(isOut);
  expect(adviceFor(answers)).toContain(isOut ? 'this client has no access' : 'cannot tell whether this client');
});

it('a quarantined node that is alone is told to keep its disk, and where to read on', () => {
  const alone = withStatus(answerOf('a', 'quarantined'), { members: [] });

  expect(adviceFor([alone])).toMatch(/keep its disk.*docs\/backup\.md/);
});

it('voters that hang do not count as running, and the survivor is not blamed for their silence', () => {
  const survivor = withStatus(answerOf('a', 'candidate'), { ...connected(), sickness: 'has slow links' });
  const hanging = ['b', 'c'].map((id) => ({ endpoint: `${id}:7400`, error: 'it fails', cause: 'timeout' as const }));

  expect(adviceFor([survivor, ...hanging])).toContain('the process and the network of b and c');
  expect(adviceFor([survivor, ...hanging])).not.toContain('slow links');
});

it.each([
  ['UNAUTHENTICATED', 'check the TLS files'],
  ['WRONG_CLUSTER', 'a node of another cluster'],
  ['WRONG_NODE', 'check the node ids'],
])('a member that refuses the leader with %s is neither called down nor cut off by the network', (code, remedy) => {
  const refusals = [{ nodeId: 'c', by: 'peer', code, text: 'its reason' } as const];
  const checkup = { electionTimeoutMs: 1_000, failedSnapshots: [], refusals };
  const leader = { ...withStatus(answerOf('a', 'leader', 'a'), connected(60_000)), checkup };

  for (const role of ['candidate', 'down'] as const) {
    const advice = adviceFor([leader, answerOf('c', role)]);

    expect(advice).toMatch(new RegExp(`^c refuses a: its reason; .*${remedy}`));
    expect(advice).not.toMatch(/start c again|network|holdfast replace/);
  }
});

it('a client that two nodes deny is locked out, also if the third is silent', () => {
  const causes = ['denied', 'denied', 'timeout'] as const;

  expect(isLockedOut(causes.map((cause, at) => ({ endpoint: `n${at}:7400`, error: 'it fails', cause })))).toBe(true);
});
