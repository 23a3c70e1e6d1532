import { describe, expect, it } from 'vitest';
import { ClientLoad } from '../../src/server/client-load.ts';
import { HeartbeatBatcher } from '../../src/server/heartbeat-batcher.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { StreamHarness } from './stream-harness.ts';

const acquire = { kind: 'acquire', session: 1, mark: 0, mode: 'X', waits: true } as const;

/** An overloaded node, with a client whose session 1 holds `x` under token 1. */
function overloaded(): StreamHarness {
  const harness = new StreamHarness();
  harness.open(1);
  harness.say({ kind: 'submit', request: { ...acquire, sequence: 1, name: 'x' } });
  harness.sent.length = 0;
  harness.load.retryAfterMs = 500;
  return harness;
}

describe('an overloaded node', () => {
  it('sheds a new acquire, and says when to repeat it', () => {
    const harness = overloaded();

    harness.say({ kind: 'submit', request: { ...acquire, sequence: 2, name: 'y' } });

    expect(harness.sent).toEqual([['later', 1, 2, 500]]);
  });

  it('sheds no heartbeat', () => {
    const harness = overloaded();

    harness.say({ kind: 'beat', session: 1, counter: 1 });

    expect(harness.sent).toEqual([['beat', 1, 1]]);
  });

  it('sheds no release', () => {
    const harness = overloaded();

    harness.say({
      kind: 'submit',
      request: { kind: 'release', session: 1, sequence: 2, mark: 0, name: 'x', token: 1 },
    });

    expect([harness.of('answer').length, harness.of('later')]).toEqual([1, []]);
  });

  it('attaches a session that exists, and opens a new one only afterwards', () => {
    const harness = overloaded();

    harness.open(2);
    harness.say({ kind: 'attach', session: 1, nonce: '1'.padStart(32, '0') });
    harness.clock.pass(1_000);
    const meanwhile = [...harness.sent];
    harness.load.retryAfterMs = undefined;
    harness.clock.pass(500);

    expect([meanwhile, harness.of('opened')]).toEqual([[['attached', 1]], [['opened', 2, 2]]]);
  });
});

describe('the load of a node', () => {
  it('is too high for a moment after too many frames in one turn, but not in several', () => {
    const clock = new VirtualClock();
    const load = new ClientLoad(clock, { turnFramesMax: 3 });
    const turn = (frames: number): number | undefined => {
      for (let at = 0; at < frames; at += 1) load.received();
      clock.pass(100);
      return load.retryAfterMs;
    };

    expect([3, 3, 4, 1, 1].map(turn)).toEqual([undefined, undefined, 500, 500, undefined]);
  });

  it('asks for a longer spread with more clients, and does not change it with each one', () => {
    const load = new ClientLoad(new VirtualClock());
    const spreadFor = (clients: number): number => {
      load.count(clients);
      return load.spreadMs;
    };

    expect([1, 1_024, 1_025, 1_024, 600, 100].map(spreadFor)).toEqual([40, 10_240, 20_480, 20_480, 20_480, 2_560]);
  });

  it('gives a crowd three times as long with TLS, and is crowded from the same number of clients on', () => {
    const load = new ClientLoad(new VirtualClock(), {}, true);
    const spreadFor = (clients: number): number => {
      load.count(clients);
      return load.spreadMs;
    };

    expect([128, 129, 1_024].map(spreadFor)).toEqual([1_280, 7_680, 30_720]);
    expect(load.msFor(200)).toBe(6_000);
  });
});

it('the first heartbeat after a pause is passed on at once, and later ones together, the last of each session', () => {
  const clock = new VirtualClock();
  const passed: string[] = [];
  const batcher = new HeartbeatBatcher(clock, (session, counter) => passed.push(`${session}/${counter}`));

  for (const [session, counter] of [
    [1, 1],
    [2, 1],
    [3, 1],
    [2, 2],
  ] as const) {
    batcher.beat(session, counter);
  }
  const atOnce = [...passed];
  clock.pass(50);

  expect([atOnce, passed]).toEqual([['1/1'], ['1/1', '2/2', '3/1']]);
});

it.each([
  ['waits for a sixteenth of its interval', [1_600], 100],
  ['waits for 125 ms at most', [60_000], 125],
  ['with a short interval waits as long as any other', [200], 50],
  ['is passed on with one that cannot wait so long', [2_000, 0, 2_000], 50],
])('a heartbeat in a crowd %s', (_, intervalsMs, waitMs) => {
  const clock = new VirtualClock();
  const passedAt: number[] = [];
  const batcher = new HeartbeatBatcher(clock, () => passedAt.push(Math.round(clock.time.now)));

  batcher.beat(9, 1);
  for (const [session, intervalMs] of intervalsMs.entries()) batcher.beat(session, 1, intervalMs);
  clock.pass(1_000);

  expect(passedAt).toEqual([0, ...intervalsMs.map(() => waitMs)]);
});
