import { expect, it } from 'vitest';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';
import { Liveness } from '../../../src/transport/bulk/liveness.ts';

function watched(): { time: VirtualTime; liveness: Liveness; happened: string[] } {
  const time = new VirtualTime();
  const happened: string[] = [];
  const say = (what: string) => (): void => void happened.push(`${what} at ${Math.round(time.now)}`);
  const timing = { busyMs: 500, idleMs: 10_000, replyMs: 400 };
  const liveness = new Liveness(new NodeClock(time), timing, { ping: say('ping'), lost: say('lost') });
  return { time, liveness, happened };
}

it('a connection that does not answer a ping is closed', () => {
  const { time, liveness, happened } = watched();

  time.advance(1_000);
  liveness.sent();
  time.advance(5_000);

  expect(happened).toEqual(['ping at 1500', 'lost at 1900']);
});

it('a connection that answers stays open', () => {
  const { time, liveness, happened } = watched();

  for (let round = 0; round < 20; round += 1) {
    liveness.sent();
    time.advance(300);
    liveness.heard();
    time.advance(100);
  }

  expect(happened).toEqual([]);
});

it('an idle connection is pinged rarely, and an answer is enough', () => {
  const { time, liveness, happened } = watched();

  time.advance(10_200);
  liveness.heard();
  time.advance(10_000);

  expect(happened).toEqual(['ping at 10000']);
});
