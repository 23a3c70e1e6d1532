import { expect, it } from 'vitest';
import { healthOf, membersOf } from '../../src/dashboard/health.ts';
import type { NodeStatus } from '../../src/index.ts';

interface Case {
  readonly node?: string;
  readonly leader?: string;
  readonly voters?: readonly string[];
  readonly observers?: readonly string[];
  /** Members without a connection. */
  readonly gone?: readonly string[];
  /** Members with a connection that the leader does not hear. */
  readonly hung?: readonly string[];
}

/** The status as node `b` reports it. */
function statusOf({
  node = 'b',
  leader,
  voters = ['a', 'b', 'c'],
  observers = [],
  gone = [],
  hung = [],
}: Case): NodeStatus {
  const isLeader = node === leader;
  const members = [...voters, ...observers].map((id) => ({
    id,
    address: `${id}:7400`,
    voter: voters.includes(id),
    ...(observers.includes(id) ? { observer: true } : {}),
    matchIndex: isLeader ? 5 : undefined,
    ...(isLeader ? { silentMs: hung.includes(id) || gone.includes(id) ? 60_000 : 20 } : {}),
    levels: gone.includes(id) ? undefined : { min: 1, max: 2 },
  }));
  return {
    nodeId: node,
    clusterId: 'x',
    role: isLeader ? 'leader' : 'follower',
    term: 2,
    leader,
    reason: undefined,
    commitIndex: 5,
    appliedIndex: 5,
    members,
  };
}

it.each<readonly [string, Case, string]>([
  ['all answer', { leader: 'b' }, '3 of 3 members answer, b leads; the cluster survives one failure.'],
  ['a follower is asked', { leader: 'a' }, '3 of 3 members are connected, a leads; the cluster survives one failure.'],
  [
    'one is gone',
    { leader: 'b', gone: ['c'] },
    '2 of 3 members answer, b leads; the cluster survives no further failure.',
  ],
  [
    'one hangs',
    { leader: 'b', hung: ['c'] },
    '2 of 3 members answer, b leads; the cluster survives no further failure.',
  ],
  [
    'one of five is gone',
    { leader: 'b', voters: ['a', 'b', 'c', 'd', 'e'], gone: ['e'] },
    '4 of 5 members answer, b leads; the cluster survives one further failure.',
  ],
  [
    'there are observers',
    { leader: 'b', observers: ['d'] },
    '3 of 3 voters answer, b leads; the cluster survives one failure.',
  ],
  [
    'there are two members',
    { leader: 'b', voters: ['a', 'b'] },
    '2 of 2 members answer, b leads; the cluster survives no failure.',
  ],
  ['there is one member', { leader: 'b', voters: ['b'] }, 'The only member, b, answers.'],
  ['two are gone', { gone: ['a', 'c'] }, 'a and c do not answer: cannot tell whether locks are granted.'],
  [
    'one of two is gone',
    { voters: ['a', 'b'], gone: ['a'] },
    'a does not answer: nothing is granted until it is back.',
  ],
  [
    'four of five are gone',
    { voters: ['a', 'b', 'c', 'd', 'e'], gone: ['a', 'c', 'd', 'e'] },
    'a, c, d and e do not answer: cannot tell whether locks are granted.',
  ],
  [
    'two of four are gone, which a third may reach',
    { voters: ['a', 'b', 'c', 'd'], gone: ['c', 'd'] },
    'c and d do not answer: cannot tell whether locks are granted.',
  ],
  ['the others may have a leader', {}, 'No leader is known: cannot tell whether locks are granted.'],
  [
    'there is an election that needs this node',
    { voters: ['a', 'b'] },
    'The members elect a leader: nothing is granted until then.',
  ],
])('reports the cluster state when %s', (_when, given, sentence) => {
  expect(healthOf(statusOf(given), 0).sentence).toBe(sentence);
});

it('does not report an election when connections are open but there has long been no leader', () => {
  expect(healthOf(statusOf({}), 30_000).detail).toMatch(/^Check the network/);
  expect(healthOf(statusOf({ voters: ['a', 'b'] }), 30_000)).toMatchObject({
    level: 'bad',
    sentence: 'There is no leader: nothing is granted until two of a and b reach each other.',
  });
});

it('explains why a quarantined node has no data', () => {
  const status = { ...statusOf({}), role: 'quarantined', reason: 'the log is damaged' } as const;

  expect(healthOf(status, 0)).toMatchObject({
    level: 'bad',
    detail: expect.stringMatching(/^the log is damaged\. Run/),
  });
});

it.each<readonly [string, NodeStatus, string]>([
  ['a majority is gone', statusOf({ gone: ['a', 'c'] }), 'the process and the network of a and c'],
  ['no leader is elected', statusOf({}), 'Check the network'],
  ['the node is blank', { ...statusOf({}), role: 'blank' }, 'holdfast status'],
  ['the cluster is sealed', { ...statusOf({ leader: 'b' }), isSealed: true }, 'holdfast unseal'],
])('names the next step when nothing is granted because %s', (_why, status, step) => {
  expect(healthOf(status, 30_000)).toMatchObject({ level: 'bad', detail: expect.stringContaining(step) });
});

it('counts a node once while it is replaced', () => {
  const status = statusOf({ leader: 'b', gone: ['c'] });
  const members = [...status.members, ...statusOf({ leader: 'b', voters: ['c'] }).members];

  expect(healthOf({ ...status, members }, 0).sentence).toBe(
    '3 of 3 members answer, b leads; the cluster survives one failure.',
  );
});

it('a member that a new leader has never heard is behind by at most what it was not seen to have', () => {
  const status = statusOf({ leader: 'b', gone: ['a'] });
  const members = status.members.map((member) => ({ ...member, matchIndex: member.id === 'a' ? 0 : 39 }));

  const behindWith = (stored: ReadonlyMap<string, number>) => membersOf({ ...status, members }, stored)[0];

  expect(behindWith(new Map([['a', 37]]))).toMatchObject({ behind: 2, isBehindAtMost: true });
  expect(behindWith(new Map())).toMatchObject({ behind: null });
});

it.each([
  [{ by: 'us', code: 'OTHER_INCARNATION', isBlank: true }, /^c runs without its data\. .*"holdfast replace c"/],
  [{ by: 'peer', code: 'QUARANTINED' }, /^c is in quarantine\./],
  [{ by: 'us', code: 'OTHER_INCARNATION' }, /^c takes no part, because its handshake with b fails\./],
] as const)('a member that a handshake has shown to run is not called silent: %j', (refusal, remark) => {
  const checkup = { electionTimeoutMs: 500, failedSnapshots: [], refusals: [{ nodeId: 'c', text: 'no', ...refusal }] };

  const { remarks } = healthOf(statusOf({ leader: 'b', gone: ['c'] }), 0, { checkup });

  expect(remarks).toContainEqual(expect.stringMatching(remark));
  expect(remarks.join()).not.toContain('does not answer');
});

it('a node that follows a leader, but is not open yet, grants nothing', () => {
  const health = healthOf(statusOf({ leader: 'a' }), 0, { startWait: 'it is catching up' });

  expect(health).toMatchObject({ level: 'bad', sentence: 'Node b is not ready yet.', detail: 'It is catching up.' });
});
