import { describe, expect, it } from 'vitest';
import { memberId } from '../../../raft/index.ts';
import { lapsingNonce } from '../../../src/commands/index.ts';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { ReturnWait } from '../../../src/node/bootstrap/return-wait.ts';
import { defaultNodeLimits } from '../../../src/node/index.ts';
import { Table } from '../../../src/table/index.ts';
import { NodeClock } from '../../../src/testing/index.ts';
import { VirtualTime } from '../../../src/testing/virtual-time.ts';

const ttlMax = 1_000;
const [self, other] = [memberId('a', '0'.repeat(32)), memberId('b', '0'.repeat(32))];
const configuration = { voters: [self, other].map((id) => ({ id, address: id })), outgoing: [], learners: [] };
const started = { kind: 'started', node: 'a', incarnation: '0'.repeat(32), run: 1, boot: 'boot' } as const;
const opened = { kind: 'session-opened', session: 9, nonce: '', ttlMs: ttlMax } as const;

/** The wait of a node that has just started. The sessions with these nonces have the ids 1, 2, ... */
function restarted(isFounder: boolean, nonces: readonly string[] = []) {
  const time = new VirtualTime();
  const clock = new NodeClock(time);
  const table = new Table(defaultNodeLimits.table);
  table.apply(1, 1, { kind: 'founders', nodeIds: ['b'], ttlMax, above: 1 }, () => {});
  for (const nonce of nonces)
    table.apply(1, 1, { kind: 'open', nonce, ttlMs: ttlMax, home: undefined, label: '' }, () => {});
  const questions: ((outcome: AdminOutcome) => void)[] = [];
  const wait = new ReturnWait({
    clock,
    ttlMsMax: () => ttlMax,
    boot: started.boot,
    isFounder,
    hasFormed: false,
    table: () => table,
    raise: (done) => done({ ok: true }),
    askMember: (_member, _request, done) => questions.push(done),
  });
  const waitsAfterLeading = (ms: number): boolean => {
    for (let led = 0; led < ms; led += 100) {
      time.advance(100);
      wait.sweep({ self, configuration, leader: self, leads: true }, time.now);
    }
    return wait.isPending;
  };
  return { time, clock, table, wait, questions, waitsAfterLeading };
}

describe('before the first session', () => {
  it.each([
    ['a founder waits only after its start', true, false],
    ['another leader waits again after a long time without its cluster', false, true],
  ])('%s', (_, isFounder, waitsAgain) => {
    const { time, wait, waitsAfterLeading } = restarted(isFounder);

    expect([waitsAfterLeading(900), waitsAfterLeading(200)]).toEqual([true, false]);
    time.advance(ttlMax);
    expect([wait.isPending, waitsAfterLeading(900), waitsAfterLeading(200)]).toEqual([waitsAgain, waitsAgain, false]);
  });

  it('a leader that is no founder waits again after its machine was suspended', () => {
    const { time, clock, wait, waitsAfterLeading } = restarted(false);
    expect(waitsAfterLeading(1_100)).toBe(false);

    clock.suspend();
    time.advance(ttlMax);
    clock.resume();

    expect(wait.isPending).toBe(true);
  });

  it.each([
    ['ends the wait', 0, false],
    ['does not end it if the node may have missed a break since', ttlMax, true],
  ])('a session that was opened after the start of a node %s', (_, cutOffMs, isPending) => {
    const { time, wait, waitsAfterLeading } = restarted(false);
    time.advance(cutOffMs);
    waitsAfterLeading(100);

    wait.executed(started);
    wait.onEvent(opened);

    expect(wait.isPending).toBe(isPending);
  });
});

describe('a session that does not lapse', () => {
  const nonces = [lapsingNonce('a'.repeat(32)), 'b'.repeat(32)];

  it('is not served after a start, and must end before the wait does', () => {
    const { table, wait, waitsAfterLeading } = restarted(true, nonces);

    expect([waitsAfterLeading(3 * ttlMax), wait.serves(1), wait.serves(2)]).toEqual([true, true, false]);
    table.apply(2, 1, { kind: 'close', session: 2 }, () => {});
    expect(waitsAfterLeading(100)).toBe(false);
  });

  it.each([
    ['a founder goes on serving it', true],
    ['another node stops serving it', false],
  ])('is served once another member does, and after a long break %s', (_, isFounder) => {
    const { time, wait, questions, waitsAfterLeading } = restarted(isFounder, nonces);
    waitsAfterLeading(100);

    questions[0]?.({ ok: true });
    expect(wait.serves(2)).toBe(true);
    time.advance(ttlMax);
    expect(wait.serves(2)).toBe(isFounder);
    waitsAfterLeading(100);
    expect(wait.serves(2)).toBe(isFounder);
  });

  it('is not served because of an answer from before a break', () => {
    const { time, wait, questions, waitsAfterLeading } = restarted(false, nonces);
    waitsAfterLeading(100);
    time.advance(ttlMax);
    waitsAfterLeading(100);

    questions[0]?.({ ok: true });

    expect(wait.serves(2)).toBe(false);
  });
});
