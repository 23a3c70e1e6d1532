import { expect, it } from 'vitest';
import * as frozen from '../../src/gateway/frozen-texts.ts';
import { adminCells, errorFor, failureBehind, peerRequestOf, servesAllQuestion } from '../../src/gateway/index.ts';
import { parseServerMessage, serverTuple } from '../../src/protocol/index.ts';

// Released versions send and search for the texts in this file. Never change one.

it.each([
  [
    frozen.diskLow('a'),
    'LIMIT_EXCEEDED',
    'the disk of node a is almost full: free space on it; nothing new is locked through this node until then',
  ],
  [
    frozen.fullLeader('a'),
    'CONNECTION',
    'the disk of the leader is almost full, and no other node has taken over: free space on node a',
  ],
  [frozen.leaderChanged, 'CONNECTION', 'the leader changed: try again'],
])('the failure $kind is sent in the released words, and arrives with its kind', (failure, code, text) => {
  expect(serverTuple({ kind: 'failed', id: 1, failure })).toEqual(['failed', 1, code, text]);
  expect(parseServerMessage(['failed', 1, code, text])).toEqual({ kind: 'failed', id: 1, failure });
});

it.each([
  ['the disk of node a is almost full: free space on it', 'disk-low'],
  ['the session holds too many locks', undefined],
])('the error for the limit "%s" has the kind %s', (text, kind) => {
  expect(failureBehind(errorFor(frozen.decodeFailure('LIMIT_EXCEEDED', text)))?.kind).toBe(kind);
});

it('the refusals of a blank node are sent in the released words, and arrive with their kinds', () => {
  const agreement = 'node b is blank and waits until all first members agree';
  const leaderless = 'only a leader can let the new one in, and none is known: see "holdfast status"';
  const arrived = [agreement, `the data directory of a was lost: ${leaderless}`, 'node b is blank'];

  expect([frozen.waitsForAgreement('b'), frozen.admissionNeedsLeader]).toEqual([agreement, leaderless]);
  expect(arrived.map((text) => frozen.decodePeerRefusal('b', text))).toEqual([
    'awaits-agreement',
    'leaderless',
    undefined,
  ]);
});

it.each([
  ['replace', 'waits to be admitted: run "holdfast replace b"'],
  ['members add', 'waits to be admitted: run "holdfast members add b"'],
] as const)('a blank node advises %s in the released words, which can be left out', (command, text) => {
  expect(frozen.waitsForAdmission(command, 'b')).toBe(text);
  expect(frozen.withoutAdmissionCommands(text)).toBe('waits to be admitted');
});

it('a thread refuses another release in the released words', () => {
  const text = 'the installed package is of another version than the one that this process has loaded or bundled';

  expect([frozen.otherPackageVersion, frozen.isOtherPackageVersion(text)]).toEqual([text, true]);
});

it('the question whether a member serves all sessions travels as a raise of the tokens above 1', () => {
  expect(adminCells(servesAllQuestion)).toEqual(['tokens', 1]);
  expect(peerRequestOf(['tokens', 1])).toEqual(servesAllQuestion);
  expect(peerRequestOf(['tokens', 2])).toEqual({ kind: 'tokens', above: 2 });
});

it.each([
  ['waits for its disk (a write began 1200 ms ago)', 'hanging-disk'],
  ['has slow links (a majority takes 300 ms or more to answer)', 'links'],
])('the sickness "%s" has the cause %s', (text, cause) => {
  expect(frozen.sicknessCauseIn(text)).toBe(cause);
});
