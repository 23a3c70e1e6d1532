import { describe, expect, it } from 'vitest';
import { choose, type Occasion } from '../../src/client/choice/choose.ts';
import type { SpareRead } from '../../src/client/choice/comparison.ts';
import type { Decision, MoveReason } from '../../src/client/choice/decision.ts';
import { type Attachment, mayAllHaveStalled, type NodeFound } from '../../src/client/choice/failover.ts';
import { isReviewUrgent } from '../../src/client/choice/review.ts';
import { type Changes, measurements, membersOf, viewAt } from './measurements.ts';

const check: Occasion = { kind: 'spare-check' };
const opened: Occasion = { kind: 'spare-opened' };
const ended: Occasion = { kind: 'serving-ended' };
const review = (slowReviews = 0): Occasion => ({ kind: 'review', slowReviews });
const late = (waitedMs: number): Occasion => ({ kind: 'late-result', waitedMs });
const overdue = (waitedMs: number): Occasion => ({ kind: 'leader-overdue', waitedMs });
const failed = (link: 'serving' | 'spare', tookMs: number): Occasion => ({ kind: `${link}-read-failed`, tookMs });
const slowRead = read(0, { tookMs: 400 });

function read(leadMs: number, changes?: Partial<SpareRead>): Occasion {
  return { kind: 'spare-read', tookMs: 2, leader: 'c', leadMs, slowestInLeadMs: 0, openRequests: 0, ...changes };
}

function found(changes?: Partial<NodeFound>): Occasion {
  return { kind: 'node-found', waitedMs: 3_000, leader: 'c', isSlow: false, ...changes };
}

function attach(
  kind: Exclude<MoveReason['kind'], 'sick'>,
  outcome: Attachment['outcome'],
  isOverdue = false,
): Occasion {
  return { kind: 'attachment', reason: { kind }, outcome, isOverdue };
}

// States of a node.
const crowded = { isCrowded: true };
const full = { isDiskLow: true };
const slow = { isSlow: true };
const silent = { isSilent: true };
const unready = { isReady: false };
const longUnready = { isReady: false, viewAgeMs: 3_000 };
const avoided = { trialsLeft: 8, isAvoided: true };
const onTrial = { trialsLeft: 2 };
const ofFive = { members: membersOf('abcde') };
const unlisted = { members: [...membersOf('abde'), { id: 'c', address: '' }] };

// States of the client.
const owes = (waitedMs: number): Changes => ({ late: { awaited: 'heartbeat', waitedMs } });
const belongsAt = (id: string, wasSick = false): Changes => ({
  destination: () => ({ id, address: `${id}:1`, wasSick }),
});
const alone: Changes = { spare: 'none' };
const balanced = { balancers: ['balancer:1'] };
const busy = { ...belongsAt('c'), wantsLeader: true };
const stalled = owes(3_000);
const stranded = { ...alone, ...stalled };
const behind = { serving: { isUnconfirmed: true } };
const erratic = { ...behind, spare: { slowestReadMs: 300 } };
const twoOfFive = { serving: ofFive, spare: { hasFailedToConfirm: true } };

/** Each row lists how the situation differs from that of `measurements`. */
const table: Record<string, [situation: string, occasion: Occasion, changes: Changes, decision: string][]> = {
  'a review': [
    ['all is well', review(), {}, 'stay'],
    ['there is no spare link', review(), alone, 'dial any'],
    ['the spare node is avoided', review(), { spare: avoided }, 'dial not-avoided'],
    ['the spare node is on trial', review(), { spare: onTrial }, 'probe'],
    ['the node on trial is not ready', review(), { spare: { ...onTrial, ...unready } }, 'stay'],
    ['a trial and a move are due', review(), { ...belongsAt('c'), spare: onTrial }, 'probe, dial c:1'],
    ['the spare node is the home', review(), belongsAt('b'), 'probe'],
    ['the spare node is the home, and full', review(), { ...belongsAt('b'), spare: full }, 'dial b:1'],
    ['a third node is the home', review(), belongsAt('c'), 'dial c:1'],
    ['home and spare link are missing', review(), { ...belongsAt('c'), ...alone }, 'dial any or c:1'],
    ['leader and spare link are missing', review(), { ...busy, ...alone }, 'dial c:1 or any'],
    ['a move would fail a call', review(), { ...busy, wouldFailCall: true }, 'stay'],
    ['a session was refused', review(), { ...busy, isRefused: true }, 'stay'],
    ['a result is late on the way home', review(), { ...belongsAt('c'), ...owes(200) }, 'stay'],
    ['a result is late on the way to the leader', review(), { ...busy, ...owes(200) }, 'dial c:1'],
    ['the node is full', review(), { serving: full }, 'probe'],
    ['the node is full, and a call is open', review(), { serving: full, wouldFailCall: true }, 'stay'],
    ['the node is slow', review(1), { ...alone, serving: slow }, 'dial any'],
    ['the node is crowded', review(), { ...alone, serving: crowded }, 'dial any'],
    ['a crowded node is slow', review(2), { ...alone, serving: { ...crowded, ...slow } }, 'stay'],
    ['a crowded node stays slow', review(3), { ...alone, serving: { ...crowded, ...slow } }, 'dial any'],
  ],
  'a check of the spare link': [
    ['all is well', check, {}, 'stay'],
    ['there is none', check, alone, 'stay'],
    ['its node is full', check, { spare: full }, 'drop-spare'],
    ['it leads to the node in use', check, { spare: { endpoint: 'balancer:1', nodeId: 'a' } }, 'drop-spare'],
    ['a balancer has chosen another node', check, { spare: { endpoint: 'balancer:1' } }, 'stay'],
    ['another member answers at its address', check, { spare: { nodeId: 'c' } }, 'drop-spare'],
    ['its node is not ready for a moment', check, { spare: { ...unready, viewAgeMs: 2_999 } }, 'stay'],
    ['its node is not ready for long', check, { spare: longUnready }, 'drop-spare'],
    ['the same, but a result is late', check, { spare: longUnready, ...owes(200) }, 'stay'],
    ['the same, but a read is late', check, { spare: longUnready, serving: { confirmingMs: 201 } }, 'stay'],
    ['the same, but a read was late', check, { spare: longUnready, serving: { slowestReadMs: 201 } }, 'stay'],
  ],
  'a new spare link': [
    ['all is well', opened, {}, 'stay'],
    ['it leads home', opened, belongsAt('b'), 'probe'],
    ['it leads home during an election', opened, { ...belongsAt('b'), serving: unready }, 'stay'],
    ['a result is late', opened, owes(200), 'probe'],
  ],
  'a late result': [
    ['there is a spare link', late(200), {}, 'probe'],
    ['the cluster is sealed', late(200), { serving: { isSealed: true } }, 'stay'],
    ['there is no spare link', late(200), alone, 'probe, dial now any'],
    ['there is none for a second', late(1_000), alone, 'probe, dial now even-failed'],
    ['there is none behind a balancer', late(200), { ...alone, ...balanced }, 'probe, dial now even-failed'],
    ['there is none at the leader', late(200), { ...alone, serving: { leader: 'a' } }, 'probe, dial now any'],
    ['a crowded node is slow', late(2_999), { ...alone, ...owes(2_999), serving: crowded }, 'probe'],
    ['a crowded node is stalled', late(3_000), { ...stranded, serving: crowded }, 'probe, dial now even-failed'],
    ['it is also silent', late(3_000), { ...stranded, serving: { ...crowded, silentMs: 200 } }, 'probe'],
    ['it is also not ready', late(3_000), { ...stranded, serving: { ...crowded, ...unready } }, 'probe'],
    ['two of five fail', late(6_000), twoOfFive, 'probe, dial now c:1'],
    ['two of five fail behind a balancer', late(6_000), { ...twoOfFive, ...balanced }, 'probe, dial now balancer:1'],
    ['two of five fail, with time left', late(5_999), twoOfFive, 'probe'],
    ['two of five are only slow', late(6_000), { serving: ofFive }, 'probe'],
    ['two of three fail', late(6_000), { ...twoOfFive, serving: {} }, 'probe'],
    ['the first of the two leads', late(6_000), { ...twoOfFive, serving: { ...ofFive, leader: 'a' } }, 'probe'],
    ['the second of the two leads', late(6_000), { ...twoOfFive, serving: { ...ofFive, leader: 'b' } }, 'probe'],
    ['the leader has no address', late(6_000), { ...twoOfFive, serving: unlisted }, 'probe, dial now nowhere'],
  ],
  'a read through the spare link': [
    ['both nodes have answered', read(150), {}, 'stay'],
    ['the other read is open', read(0), behind, 'probe-spare in 50'],
    ['the same in a crowd', read(0), { ...behind, spare: crowded }, 'probe-spare in 75'],
    ['the lead is nearly long enough', read(140), behind, 'probe-spare in 10'],
    ['the lead is long enough', read(150), behind, 'move sick, spare-won'],
    ['the node in use is not ready', read(150), { serving: unready }, 'move sick, spare-won'],
    ['only heartbeats are late', read(150), { missesHeartbeats: true }, 'move sick, spare-won'],
    ['reads were slow as well', read(900), { missesHeartbeats: true, spare: { slowestReadMs: 150 } }, 'stay'],
    ['the client has sent a burst', read(150, { openRequests: 900 }), behind, 'probe-spare in 200'],
    ['a huge burst adds only 2 s', read(2_150, { openRequests: 90_000 }), behind, 'move sick, spare-won'],
    ['the spare node was slow', read(740), erratic, 'probe-spare in 10'],
    ['the spare node is still slow', read(1_190, { slowestInLeadMs: 201 }), erratic, 'probe-spare in 10'],
    ['a move would fail a call', read(150), { ...behind, wouldFailCall: true }, 'stay, spare-won'],
    ['the spare node is full', read(150), { ...behind, spare: full }, 'stay, spare-won'],
    ['locks are at stake', read(150), { ...behind, ...stalled, wouldFailCall: true }, 'move sick, spare-won'],
    ['the node in use is full', slowRead, { serving: full }, 'move low-disk'],
    ['both nodes are full', read(0), { serving: full, spare: full }, 'stay'],
    ['the home keeps up', read(0, { tookMs: 150 }), belongsAt('b'), 'move placement, trial-passed'],
    ['the home is slower', slowRead, belongsAt('b'), 'drop-spare, trial-failed'],
    ['the home is slow, but first', slowRead, { ...belongsAt('b'), ...behind }, 'move placement, trial-passed'],
    ['the home was slow in an election', slowRead, { ...belongsAt('b'), spare: { leader: 'b' } }, 'stay'],
    ['the home has trials left', read(0), { ...belongsAt('b'), spare: onTrial }, 'stay, trial-passed'],
    ['it is the last trial', read(0), { ...belongsAt('b'), spare: { trialsLeft: 1 } }, 'move placement, trial-passed'],
    ['another node passes its last trial', read(0), { spare: { trialsLeft: 1 } }, 'stay, trial-passed'],
    ['a node on trial is ahead', read(0), { ...behind, spare: onTrial }, 'probe-spare in 50, trial-passed'],
    ['a node on trial is slower', slowRead, { spare: onTrial }, 'stay, trial-failed'],
    ['both nodes are slow', slowRead, { spare: onTrial, serving: { slowestReadMs: 100 } }, 'stay, trial-passed'],
  ],
  'a failed read': [
    ['the node in use refuses it', failed('serving', 1), owes(200), 'stay'],
    ['it times out there', failed('serving', 201), {}, 'stay, inconclusive'],
    ['it times out there, and a result is late', failed('serving', 201), owes(200), 'probe, inconclusive'],
    ['the spare node refuses it', failed('spare', 1), owes(200), 'drop-spare'],
    ['only the spare node is slow', failed('spare', 201), {}, 'drop-spare'],
    ['both nodes are slow', failed('spare', 201), owes(200), 'stay, inconclusive'],
  ],
  'the end of the link in use': [
    ['there is a spare link', ended, {}, 'move ended'],
    ['there is none', ended, alone, 'search'],
    ['the spare node owes an answer', ended, { spare: { isAwaitingAnswer: true } }, 'search'],
    ['the spare node was sick', ended, { spare: avoided }, 'search'],
    ['the same in a crowd', ended, { spare: { ...avoided, ...crowded } }, 'move ended'],
  ],
  'a node without a leader': [
    ['the spare node is ready', overdue(2_000), { serving: unready }, 'search'],
    ['there is no spare link', overdue(2_000), { serving: unready, ...alone }, 'search'],
    ['two of three are not ready', overdue(9_999), { serving: unready, spare: unready }, 'probe'],
    ['that lasts', overdue(10_000), { serving: unready, spare: unready }, 'search'],
    ['one of them is silent', overdue(2_000), { serving: unready, spare: { ...unready, ...silent } }, 'search'],
    ['two of five are not ready', overdue(2_000), { serving: { ...unready, ...ofFive }, spare: unready }, 'search'],
    [
      'both are observers',
      overdue(2_000),
      { serving: unready, spare: { ...unready, nonVoters: ['a', 'b'] } },
      'search',
    ],
  ],
  'a node that a search has found': [
    ['only the node in use was out', found(), {}, 'move sick'],
    ['there was an election', found(), { serving: { leader: undefined } }, 'move outage'],
    ['the spare node was slow too', found(), { spare: slow }, 'move outage'],
    ['the found node has lost its leader too', found({ leader: undefined }), { spare: slow }, 'move outage'],
    ['the found node was slow too', found(slow), alone, 'move outage'],
    ['the others have elected a new leader', found({ leader: 'b' }), { spare: slow }, 'move sick'],
  ],
  'the end of a move': [
    ['all sessions are attached', attach('placement', 'attached'), {}, 'move placement'],
    ['a call has begun meanwhile', attach('placement', 'attached'), { wouldFailCall: true }, 'stay'],
    ['the same after a redirect', attach('redirected', 'attached'), { wouldFailCall: true }, 'move redirected'],
    ['the same at a stalled node', attach('outage', 'attached'), { ...stalled, wouldFailCall: true }, 'move outage'],
    ['a session is refused', attach('outage', 'refused'), {}, 'stay'],
    ['it is refused, and the node is stalled', attach('outage', 'refused'), stalled, 'wait'],
    ['the node stays stalled', attach('outage', 'refused', true), stalled, 'move outage'],
    ['time is up at a silent node', attach('outage', 'open', true), { serving: silent }, 'move outage'],
    ['time is up at a node that is not ready', attach('outage', 'open', true), { serving: unready }, 'move outage'],
    ['the same after a redirect, which searches on', attach('redirected', 'open', true), { serving: unready }, 'stay'],
    ['time is up on the way home', attach('placement', 'open', true), stalled, 'stay'],
    ['time is up at a full node', attach('low-disk', 'open', true), stalled, 'stay'],
  ],
};

function actionOf(decision: Decision): string {
  if (decision.action === 'move') return `move ${decision.reason.kind}`;
  if (decision.action === 'probe-spare') return `probe-spare in ${decision.afterMs}`;
  if (decision.action !== 'dial') return decision.action;
  const targets = decision.targets.map((target) =>
    typeof target === 'string' ? target : (target.endpoint ?? 'nowhere'),
  );
  return `${decision.alsoProbes ? 'probe, ' : ''}dial ${decision.isUrgent ? 'now ' : ''}${targets.join(' or ')}`;
}

describe.each(Object.entries(table))('%s', (_, rows) => {
  for (const [situation, occasion, changes, expected] of rows) {
    it(`${situation}: ${expected}`, () => {
      const decision = choose(occasion, measurements(changes));
      expect([actionOf(decision), decision.finding].filter(Boolean).join(', ')).toBe(expected);
    });
  }
});

it('during a search, nothing is compared, but a spare link that fails is dropped', () => {
  const searching = { ...measurements({}), serving: undefined };
  expect(choose(late(200), searching).action).toBe('stay');
  expect(choose(failed('spare', 201), searching).action).toBe('drop-spare');
});

it('a move from a sick node reports the late result, or else the open read', () => {
  const serving = { isUnconfirmed: true, confirmingMs: 160 };
  expect([{ serving, ...owes(360) }, { serving }].map((each) => choose(read(150), measurements(each)))).toMatchObject([
    { reason: { measured: { awaited: 'heartbeat', waitedMs: 360, otherMs: 2 } } },
    { reason: { measured: { awaited: 'query', waitedMs: 160, otherMs: 2 } } },
  ]);
});

it.each<[string, boolean, Changes]>([
  ['the way home', false, belongsAt('c')],
  ['the way to the leader', true, busy],
  ['the way to a leader that was sick', false, { ...busy, ...belongsAt('c', true) }],
  ['a full node', true, { serving: full }],
])('%s brings the review forward: %s', (_, isUrgent, changes) => {
  expect(isReviewUrgent(measurements(changes))).toBe(isUrgent);
});

it.each<[string, Changes, string, boolean]>([
  ['both nodes are late, and it follows the one in use', { serving: silent, spare: slow }, 'a', true],
  ['it follows another leader', { serving: silent, spare: slow }, 'b', false],
  ['the spare node answers in time', { serving: silent }, 'a', false],
  ['there is no spare link', { serving: silent, spare: 'none' }, 'a', false],
  ['the node in use answers pings', { spare: slow }, 'a', false],
])('whether a third node must confirm a read if %s', (_, changes, leader, must) => {
  expect(mayAllHaveStalled(measurements(changes), viewAt('c', { leader }))).toBe(must);
});
