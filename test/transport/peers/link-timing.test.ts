import { describe, expect, it } from 'vitest';
import { defaultTransportTiming } from '../../../src/transport/limits.ts';
import { LinkTiming } from '../../../src/transport/peers/link-timing.ts';

describe('the time limits of a link to a peer', () => {
  it('double after each timeout of a connect, up to four times the first', () => {
    const timing = new LinkTiming(defaultTransportTiming);

    const limits = Array.from({ length: 4 }, () => {
      timing.unreached(timing.current.probeMs);
      return timing.current.probeMs;
    });

    expect(limits).toEqual([800, 1_600, 1_600, 1_600]);
  });

  it('stay as they are while attempts fail at once', () => {
    const timing = new LinkTiming(defaultTransportTiming);

    timing.unreached(1);
    timing.reached(1);
    timing.unanswered(1);

    expect(timing.current).toEqual(defaultTransportTiming);
  });

  it('allow for the handshake and the pings of a peer that took 600 ms to reach', () => {
    const timing = new LinkTiming(defaultTransportTiming);

    timing.reached(600);

    expect(timing.current).toMatchObject({ helloMs: 4_000, keepaliveMs: 1_000 });
  });

  it('grow for pings if a proxy has hidden the distance, and the connection ends before its limit', () => {
    const timing = new LinkTiming(defaultTransportTiming);

    timing.reached(1);
    timing.unanswered(1_600);

    expect(timing.current).toMatchObject({ helloMs: 2_000, keepaliveMs: 1_000 });
  });

  it('do not grow for pings while the peer hangs', () => {
    const timing = new LinkTiming(defaultTransportTiming);

    for (let attempt = 0; attempt < 5; attempt += 1) timing.unanswered(timing.current.helloMs);

    expect(timing.current).toMatchObject({ helloMs: 8_000, keepaliveMs: 500 });
  });

  it('outlast a full queue of connections only while the peer is connected to this node', () => {
    let isConnected = true;
    const timing = new LinkTiming(defaultTransportTiming, () => isConnected);

    for (let attempt = 0; attempt < 5; attempt += 1) timing.unanswered(timing.current.helloMs);
    expect(timing.current).toMatchObject({ helloMs: 32_000, keepaliveMs: 500 });
    isConnected = false;
    expect(timing.current.helloMs).toBe(8_000);
  });

  it('return to the first ones when the peer answers quickly', () => {
    const timing = new LinkTiming(defaultTransportTiming);
    timing.unreached(2_000);
    timing.reached(600);

    timing.answered(5);

    expect(timing.current).toEqual(defaultTransportTiming);
  });
});
