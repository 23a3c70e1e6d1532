import { expect, it } from 'vitest';
import { memberId } from '../../raft/index.ts';
import { defaultNodeLimits } from '../../src/node/index.ts';
import { ReturnWait } from '../../src/node/return-wait.ts';
import { Table } from '../../src/table/index.ts';
import { NodeClock } from '../../src/testing/index.ts';
import { VirtualTime } from '../../src/testing/virtual-time.ts';

it.each([
  ['a founder waits only after its start', true, false],
  ['another leader waits again after a long time without its cluster', false, true],
])('before the first session, %s', (_, isFounder, waitsAgain) => {
  const time = new VirtualTime();
  const wait = new ReturnWait({
    ...{ clock: new NodeClock(time), ttlMax: 1_000, boot: '', isFounder, hasFormed: false },
    table: () => new Table(defaultNodeLimits.table),
    raise: (_above, done) => done({ ok: true }),
  });
  const waitsAfterLeading = (ms: number): boolean => {
    for (let led = 0; led < ms; led += 100) {
      time.advance(100);
      wait.sweep({ leader: memberId('a', '0'.repeat(32)), leads: true }, time.now);
    }
    return wait.isPending;
  };

  expect([waitsAfterLeading(900), waitsAfterLeading(200)]).toEqual([true, false]);
  time.advance(1_000);
  expect([wait.isPending, waitsAfterLeading(900), waitsAfterLeading(200)]).toEqual([waitsAgain, waitsAgain, false]);
});
