import { once } from 'node:events';
import type { Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { type Clock, systemClock, type Timer } from '../../../src/platform/index.ts';
import { BulkChannel } from '../../../src/transport/bulk/bulk-channel.ts';
import { type BulkClass, bulkClasses } from '../../../src/transport/bulk/frames.ts';
import { encodeFrames } from '../../../src/transport/codec/frame-codec.ts';
import type { Packet } from '../../../src/transport/index.ts';
import { defaultTransportLimits, defaultTransportTiming } from '../../../src/transport/limits.ts';
import { RateLimitedLog, silentLogger } from '../../../src/transport/rate-limited-log.ts';
import { ReceiveWindows } from '../../../src/transport/streams/receive-windows.ts';
import { append, TestNode, Waitable } from '../node.ts';

/** Timers fire when the test says so, so that pings meet blocked connections. */
class TestTimers implements Clock {
  readonly now = systemClock.now;
  readonly wall = systemClock.wall;
  readonly uptime = systemClock.uptime;
  readonly soon = systemClock.soon;
  readonly #pending = new Set<() => void>();

  after(_ms: number, fire: () => void): Timer {
    this.#pending.add(fire);
    return { cancel: () => void this.#pending.delete(fire) };
  }

  fire(): void {
    const due = [...this.#pending];
    this.#pending.clear();
    for (const run of due) run();
  }
}

const liveness = { busyMs: 1, idleMs: 1, replyMs: 1 };

const [a, b] = [new TestNode('a'), new TestNode('b')];

/** One end of a bulk connection after its handshake. */
class End extends Waitable {
  received = 0;
  accepted = 0;
  /** Two timers without an answer in between end the connection. */
  hasEnded = false;
  readonly timers: TestTimers = new TestTimers();
  readonly socket: Socket;
  readonly #channel: BulkChannel;
  readonly #isOpener: boolean;

  constructor(socket: Socket, isOpener: boolean) {
    super();
    this.socket = socket;
    this.#isOpener = isOpener;
    const handlers = new TestNode('x');
    handlers.receive = () => {
      this.received += 1;
      this.happened();
    };
    const context = {
      clock: this.timers,
      handlers,
      limits: defaultTransportLimits,
      timing: defaultTransportTiming,
      notices: new RateLimitedLog(silentLogger, systemClock),
      windows: new ReceiveWindows(systemClock),
      security: { insecure: false, tls: undefined },
    };
    const closed = (): void => {
      this.hasEnded = true;
    };
    const events = { greeted: () => {}, used: () => {}, closed };
    this.#channel = new BulkChannel(socket, context, { isOpener, liveness, ...events });
    this.#channel.open(isOpener ? { peer: b.member, self: a.member } : { peer: a.member, self: b.member });
  }

  send(bulkClass: BulkClass, bytes: number): void {
    const body: Packet = { kind: 'snapshot', isReply: !this.#isOpener, body: new Uint8Array(bytes) };
    const reply = { from: b.member, to: a.member, term: 3, accepted: true, request: 1, match: 9 } as const;
    const log: Packet = this.#isOpener
      ? append(a, b, 1, bytes)
      : { kind: 'raft', message: { kind: 'append-reply', ...reply } };
    const packet = bulkClass === 'append' ? log : body;
    if (this.#channel.outboxOf(bulkClass).offerCompact(packet)) {
      this.accepted += 1;
      return;
    }
    for (const frame of encodeFrames([packet], 10_000_000).frames) {
      if (this.#channel.outboxOf(bulkClass).offer(frame)) this.accepted += 1;
    }
  }

  end(): void {
    this.#channel.end();
  }

  close(): void {
    this.#channel.close();
  }
}

/** A connection without buffers in between, so that a side that does not read blocks the other at once. */
function connected(): readonly [End, End] {
  const [near, far] = duplexPair({ highWaterMark: 16_384 }) as unknown as [Socket, Socket];
  return [new End(near, true), new End(far, false)];
}

const side = fc.constantFrom(0, 1);
const bytes = fc.oneof(fc.nat(2_000), fc.nat(600_000));
const happening = fc.oneof(
  { weight: 6, arbitrary: fc.record({ side, send: fc.constantFrom(...bulkClasses), bytes }) },
  { weight: 2, arbitrary: fc.record({ side, reads: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ side, timers: fc.constant('fire') }) },
  { weight: 2, arbitrary: fc.record({ turns: fc.integer({ min: 1, max: 6 }) }) },
);

it('everything that a bulk connection has accepted arrives, also if either side stops reading for a time', async () => {
  const schedules = fc.array(happening, { minLength: 4, maxLength: 40 });
  const run = async (schedule: readonly (typeof happening extends fc.Arbitrary<infer T> ? T : never)[]) => {
    const ends = connected();
    try {
      for (const each of schedule) {
        if ('turns' in each) for (let at = 0; at < each.turns; at += 1) await setImmediate();
        else if ('timers' in each) ends[each.side]?.timers.fire();
        else if ('send' in each) ends[each.side]?.send(each.send, each.bytes);
        else if (each.reads) ends[each.side]?.socket.resume();
        else ends[each.side]?.socket.pause();
      }
      for (const { socket } of ends) socket.resume();
      const [one, other] = ends;
      const isDone = (): boolean => {
        if (one.hasEnded || other.hasEnded) return true;
        return one.received === other.accepted && other.received === one.accepted;
      };
      await expect.poll(isDone, { interval: 2 }).toBe(true);
      if (!one.hasEnded && !other.hasEnded) completed += 1;
    } finally {
      for (const end of ends) end.close();
    }
  };

  let completed = 0;
  await fc.assert(fc.property(schedules, run), { numRuns: 80, endOnFailure: true });
  expect(completed).toBeGreaterThan(40);
});

it.each([
  ['a compact frame', 10],
  ['MessagePack', 20_000],
])('the accepting side of a bulk connection that is ending ignores an append in %s', async (_, size) => {
  const [opener, acceptor] = connected();
  onTestFinished(() => {
    opener.close();
    acceptor.close();
  });
  // The answer to the first ping offers compact frames.
  await once(opener.socket, 'data');
  opener.send('append', size);
  await acceptor.until(() => acceptor.received === 1);

  acceptor.end();
  let arrived = 0;
  acceptor.socket.on('data', (data) => {
    arrived += data.length;
  });
  opener.send('append', size);
  await expect.poll(() => arrived).toBeGreaterThan(size);

  expect(acceptor.received).toBe(1);
});
