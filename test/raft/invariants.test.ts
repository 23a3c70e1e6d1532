import { describe, expect, test } from 'vitest';
import { Core, defaultCoreLimits, type Input, InvariantViolation, type Restored } from '../../raft/index.ts';
import { chainOf } from '../sim/digest.ts';
import { genesis, logAfter, logOf, votersOf } from './entries.ts';
import { append, appendOf, heartbeat } from './messages.ts';
import { leaderOver, Node } from './node.ts';

const log = logOf([1, 1, 2]);

/** Holds `log`, two entries of it committed, and follows `b` in term 3. */
const follower = (): Node =>
  new Node('a', { entries: log, term: 3 }).receive(append({ term: 3, prevIndex: 2, prevTerm: 1, commit: 2 }));

const message = (input: Extract<Input, { kind: 'message' }>['message']): Input => ({ kind: 'message', message: input });

describe('a node stops permanently', () => {
  test.each<[string, () => Node, Input]>([
    ['a message for another node', follower, message(heartbeat({ term: 3, to: 'c' }))],
    ['a second leader in its term', follower, message(heartbeat({ term: 3, from: 'c' }))],
    ['an append from another leader of its own term', () => leaderOver([1]), message(append({ term: 2, from: 'c' }))],
    [
      'an entry that would overwrite a committed one',
      follower,
      message(appendOf(logAfter(log.slice(0, 1), [3], 'other'), { from: 2, to: 2 }, { term: 3 })),
    ],
    ['a leader whose log lacks what is committed', follower, message(append({ term: 3, prevIndex: 2, prevTerm: 3 }))],
    [
      'two different entries with the same index and term',
      follower,
      message(appendOf(logAfter(log.slice(0, 2), [2], 'other'), { from: 3, to: 3 }, { term: 3 })),
    ],
    [
      'an entry whose chain checksum does not match its log',
      follower,
      message(append({ term: 3, prevIndex: 3, prevTerm: 2, entries: logOf([1, 1, 1, 3], 'other').slice(3) })),
    ],
    ['a gap in an append', follower, message(append({ term: 3, prevIndex: 1, prevTerm: 1, entries: log.slice(2) }))],
    [
      'an append with decreasing terms',
      follower,
      message(append({ term: 3, prevIndex: 3, prevTerm: 3, entries: logOf([1, 1, 2, 2]).slice(3) })),
    ],
    [
      'entries of a later term than their leader’s',
      follower,
      message(appendOf(logAfter(log, [4], 'later'), { from: 4, to: 4 }, { term: 3 })),
    ],
    ['a write that it never asked for', follower, { kind: 'durable', write: 99 }],
    ['an applied index beyond its commit index', follower, { kind: 'applied', index: 3 }],
  ])('at %s', (_what, make, input) => {
    const node = make();

    expect(() => node.step(input)).toThrow(InvariantViolation);
    expect(() => node.core.step({ kind: 'tick' }, node.now)).toThrow(InvariantViolation);
    expect(() => node.core.take()).toThrow(InvariantViolation);
  });

  test('when time goes backwards', () => {
    const node = new Node('a').pass(10);
    node.now = 5;

    expect(() => node.step({ kind: 'tick' })).toThrow(/time/);
  });

  test('at a configuration that it cannot read', () => {
    const body = { index: 1, term: 3, kind: 'configuration' as const, payload: Uint8Array.of(77) };
    const entries = [{ ...body, chain: chainOf(0, body) }];

    expect(() => new Node('a', { term: 3 }).receive(append({ term: 3, entries }))).toThrow(InvariantViolation);
  });
});

describe('a node does not start', () => {
  const options = {
    self: 'a',
    chainOf,
    seed: 1,
    heartbeatInterval: 100,
    electionTimeout: 1000,
    stallTolerance: 29_000,
    limits: defaultCoreLimits,
  };
  const sound: Restored = {
    hardState: { term: 2, votedFor: undefined },
    checkpoint: { position: genesis, configuration: { index: 0, configuration: votersOf('a') } },
    base: genesis,
    entries: log,
  };
  const { checkpoint } = sound;

  test.each<[string, Partial<Restored>]>([
    ['with a term below its log’s (S05)', { hardState: { term: 1, votedFor: undefined } }],
    ['with a hole in its log', { entries: [...log.slice(0, 1), ...log.slice(2)] }],
    ['with a checkpoint beyond its log', { checkpoint: { ...checkpoint, position: { index: 9, term: 2, chain: 1 } } }],
    ['with a checkpoint of another log', { checkpoint: { ...checkpoint, position: { index: 2, term: 1, chain: 1 } } }],
  ])('%s', (_what, damage) => {
    expect(() => new Core(options, { ...sound, ...damage })).toThrow(InvariantViolation);
  });

  test('unless its stored state is consistent', () => {
    expect(new Core(options, sound).status).toMatchObject({ lastIndex: 3, term: 2, commitIndex: 0 });
  });
});

describe('a node tolerates unexpected input', () => {
  test.each<[string, Input]>([
    ['a message from itself', message(heartbeat({ term: 2, from: 'a' }))],
    ['an unsolicited reply', message({ kind: 'read-reply', from: 'b', to: 'a', term: 3, read: 7, index: 9 })],
    ['a late append', message(appendOf(log, { from: 1, to: 1 }, { term: 3 }))],
    ['an append far ahead', message(append({ term: 3, prevIndex: 500, prevTerm: 3 }))],
    ['the end of a snapshot transfer that never started', { kind: 'snapshot-sent', to: 'x', delivered: true }],
    ['the end of a snapshot installation that never started', { kind: 'snapshot-installed', index: 70 }],
    ['a broken link to a non-member', { kind: 'unreachable', peer: 'x', refused: true }],
    ['a leadership transfer to a non-member', { kind: 'transfer', to: 'x' }],
  ])('%s', (_what, input) => {
    const node = follower().step(input);

    expect(node.status).toMatchObject({ role: 'follower', term: 3, lastIndex: 3, commitIndex: 2 });
  });
});
