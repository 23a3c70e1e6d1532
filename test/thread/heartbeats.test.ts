import { describe, expect, it } from 'vitest';
import { Boundary } from './boundary.ts';

describe('a thread sends no heartbeat of its own', () => {
  it('while those of the application come in time', () => {
    const boundary = new Boundary();
    boundary.hold();

    boundary.time.advance(7_000);

    expect(boundary.inner.beats).toEqual([2_000, 4_000, 6_000]);
  });

  it('without maxEventLoopBlock', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    boundary.hold();

    boundary.block(20_000);

    expect(boundary.inner.beats).toEqual([]);
  });

  it('after the application has ended the session', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.pool.close(() => undefined);

    boundary.block(20_000);

    expect(boundary.inner.beats).toEqual([]);
  });

  it('after the application has ended the session while the thread was paused', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.thread.clock.pause();
    boundary.pool.close(() => undefined);
    boundary.block(3_000);

    boundary.thread.clock.unpause();
    boundary.time.advance(0);

    expect(boundary.inner.ended).toEqual([1]);
    expect(boundary.inner.beats).toEqual([]);
  });

  it('after the cluster has ended the session', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.block(3_000);

    boundary.inner.listener.ended('closed');
    boundary.time.advance(20_000);

    expect(boundary.inner.beats).toEqual([2_500]);
  });

  it('after its node has failed', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.block(3_000);

    boundary.thread.relay.endHeartbeats();
    boundary.time.advance(20_000);

    expect(boundary.inner.beats).toEqual([2_500]);
  });

  it('after the deadline of the holder, who will give up when it looks', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.inner.withhold();

    boundary.block(20_000);

    expect(boundary.inner.beats.at(-1)).toBe(8_500);
  });

  it('after the answer to one has come just too late for the holder', () => {
    const boundary = new Boundary();
    boundary.hold();
    const acknowledge = boundary.inner.withhold();
    boundary.block(9_200);

    acknowledge();
    boundary.time.advance(20_000);

    expect(boundary.inner.beats.at(-1)).toBe(8_500);
  });

  it('for a session that opens after its node has failed', () => {
    const boundary = new Boundary();
    const open = boundary.inner.withhold();
    boundary.acquire();
    boundary.block();
    boundary.thread.relay.endHeartbeats();

    open();
    boundary.time.advance(20_000);

    expect(boundary.inner.beats).toEqual([]);
  });

  it('after the limit, but the hold lasts until then', () => {
    const boundary = new Boundary({ blockMsMax: 30_000 });
    const hold = boundary.hold();

    boundary.block(30_000);
    expect(hold.isHeld).toBe(true);
    boundary.time.advance(30_000);

    expect(boundary.inner.beats.at(-1)).toBe(28_500);
    expect(hold.isHeld).toBe(false);
  });

  it('after the limit, although an endless loop makes calls', () => {
    const boundary = new Boundary({ blockMsMax: 30_000 });
    boundary.hold();

    for (let second = 0; second < 60; second += 1) {
      boundary.block(1_000);
      boundary.acquire({ name: `lock ${second}` });
    }

    expect(boundary.inner.submitted.length).toBeGreaterThanOrEqual(30);
    expect(boundary.inner.beats.at(-1)).toBe(28_500);
  });
});

describe('the limit of a block', () => {
  it('counts anew after each turn of the event loop', () => {
    const boundary = new Boundary({ blockMsMax: 30_000 });
    const hold = boundary.hold();

    for (let block = 0; block < 3; block += 1) {
      boundary.block(29_000);
      boundary.unblock();
    }

    expect(hold.isHeld).toBe(true);
  });
});
