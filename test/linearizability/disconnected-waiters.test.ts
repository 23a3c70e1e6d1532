import { describe, expect, it } from 'vitest';
import type { Command } from './commands.ts';
import {
  acquired,
  acquiredAll,
  acquireRefused,
  type Event,
  endlessHolds,
  expired,
  historyText,
  releasedLock,
  rw,
  three,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite, parseHistory } from './index.ts';
import { outcomesIn } from './outcomes.ts';
import { RecordedSimulation } from './recorded-simulation.ts';

type Case = readonly [claim: string, meta: Partial<MetaToWrite>, events: readonly Event[]];

const faultAt = (at: number, f = 'cut', phase = 'start'): Event => ({
  kind: 'line',
  at,
  line: { type: 'nemesis', f, phase },
});

const fault = faultAt(2);
const waiter = acquireRefused('A', [0, 9], 'timeout');
const refusal = acquireRefused('B', [4, 5]);
const longWaiter = acquireRefused('A', [0, 9_000], 'timeout');
const lateRefusal = acquireRefused('B', [4_000, 4_001]);

/** A request for `l` and `m` that is never granted. */
const waiterForTwo: Event = {
  kind: 'call',
  during: [1, 9],
  call: { f: 'acquireAll', client: 'C', parts: [{ name: 'l' }, { name: 'm' }] },
  result: { granted: false, reason: 'timeout' },
};

it('whole nodes first keep the turn of a killed waiter and then pass it, in a linearizable history', () => {
  const acquire = (node: number, waits: boolean): Command => ({
    kind: 'acquire',
    node,
    lock: 0,
    waits,
    limitMs: undefined,
  });
  const pass = (ms: number): Command => ({ kind: 'pass', node: 0, ms });
  const commands: readonly Command[] = [
    pass(500),
    acquire(0, true),
    pass(200),
    acquire(1, true),
    pass(200),
    { kind: 'kill', node: 1 },
    pass(600),
    { kind: 'release', node: 0, which: 0 },
    pass(50),
    acquire(2, false),
    pass(1_500),
    acquire(2, false),
    pass(200),
  ];

  const lines = new RecordedSimulation({
    seed: 1,
    nodes: 3,
    linkMs: 1,
    ttlMs: 10_000,
    checkpoints: true,
    commands,
  }).runCommands();

  expect(outcomesIn(parseHistory(lines).operations)).toMatchObject({
    'tryAcquire w held': 1,
    'tryAcquire w granted': 1,
  });
  expect(checkHistory(lines).passed).toBe(true);
});

describe('the refusal of a free lock', () => {
  it.each<Case>([
    ['a waiter may be disconnected', endlessHolds, [waiter, fault, refusal]],
    ['the fault lasts', endlessHolds, [longWaiter, fault, refusal, lateRefusal]],
    ['the cluster may have had no leader since a kill', endlessHolds, [longWaiter, faultAt(2, 'kill'), lateRefusal]],
    ['a waiter for one permit may be disconnected', three, [waiter, fault, refusal]],
    [
      'the waiter is passed over afterwards, and returns',
      endlessHolds,
      [acquired('A', [0, 20], 2), fault, refusal, acquired('B', [6, 7], 1), releasedLock('B', [8, 9], 1)],
    ],
    [
      'its waiter is behind a disconnected one at another lock',
      endlessHolds,
      [acquireRefused('A', [0, 9], 'timeout', { name: 'm' }), waiterForTwo, fault, refusal],
    ],
  ])('is accepted if %s', (_, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.passed, describeVerdict(verdict)).toBe(true);
  });

  it.each<Case>([
    ['there was no fault yet', endlessHolds, [waiter, refusal, faultAt(6)]],
    [
      'the cluster has worked for seconds since a kill',
      endlessHolds,
      [longWaiter, faultAt(2, 'kill'), refusal, lateRefusal],
    ],
    [
      'the fault ended seconds ago',
      endlessHolds,
      [longWaiter, fault, faultAt(3, 'heal', 'stop'), refusal, lateRefusal],
    ],
    [
      'the cluster has worked for seconds with a slow disk',
      endlessHolds,
      [longWaiter, faultAt(2, 'slow-disk'), refusal, lateRefusal],
    ],
    [
      'a restart ended the pause seconds ago',
      endlessHolds,
      [longWaiter, faultAt(2, 'pause'), faultAt(3, 'restart', 'stop'), refusal, lateRefusal],
    ],
    ['the waiter has given up', endlessHolds, [acquireRefused('A', [0, 3], 'timeout'), fault, refusal]],
    ['the session of the waiter has ended', {}, [waiter, fault, expired('A', 3), refusal]],
    ['the waiter wants to write', rw, [waiter, fault, refusal]],
    ['the waiter wants two permits', three, [acquireRefused('A', [0, 9], 'timeout', { permits: 2 }), fault, refusal]],
    ['the waiter wants two locks', endlessHolds, [waiterForTwo, fault, refusal]],
    [
      'the waiter wants another lock of the group',
      endlessHolds,
      [
        acquireRefused('A', [0, 9], 'timeout', { name: 'm' }),
        fault,
        refusal,
        acquiredAll('C', [10, 11], 1, [{ name: 'l' }, { name: 'm' }]),
      ],
    ],
  ])('is rejected if %s', (_, meta, events) => {
    expect(checkHistory(historyText(events, meta)).violations.map(({ rule }) => rule)).toEqual(['refusal']);
  });
});
