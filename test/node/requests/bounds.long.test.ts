import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { defaultCoreLimits, type Message } from '../../../raft/index.ts';
import { defaultNodeLimits } from '../../../src/node/index.ts';
import { ProposalBatcher } from '../../../src/node/leader/proposal-batcher.ts';
import { type Clock, silentLogger, unpatchedTimers } from '../../../src/platform/index.ts';
import { clockOf } from '../../../src/platform/system-clock.ts';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';
import { defaultTransportLimits } from '../../../src/transport/limits.ts';
import { accepted } from '../../raft/messages.ts';
import { leaderOver } from '../../raft/node.ts';
import { acquire } from '../../table/table-harness.ts';
import { encodeMessage } from '../../transport/single-message.ts';
import { idleHandlers } from '../forwarding/forward-handlers.ts';

const dayMs = 86_400_000;

describe('a delay beyond the maximum of one timer (S113)', () => {
  let clock: Clock;

  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const { setTimeout, clearTimeout } = globalThis;
    clock = clockOf({ ...unpatchedTimers, setTimeout, clearTimeout, performanceNow: () => performance.now() });
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('of thirty days passes after thirty days, not at once', () => {
    let fired = 0;
    clock.after(30 * dayMs, () => {
      fired += 1;
    });

    const early = [1, 2 ** 31, 30 * dayMs - 1].map((ms) => {
      vi.advanceTimersByTime(ms - performance.now());
      return fired;
    });
    vi.advanceTimersByTime(2);

    expect(early).toEqual([0, 0, 0]);
    expect(fired).toBe(1);
  });

  it('would pass at once with a plain setTimeout (control case)', () => {
    let fired = 0;
    setTimeout(() => {
      fired += 1;
    }, 30 * dayMs);

    vi.advanceTimersByTime(2);

    expect(fired).toBe(1);
  });

  it('is cancelled permanently, even between two chained timers', () => {
    let fired = 0;
    const timer = clock.after(60 * dayMs, () => {
      fired += 1;
    });

    vi.advanceTimersByTime(40 * dayMs);
    timer.cancel();
    vi.advanceTimersByTime(40 * dayMs);

    expect(fired).toBe(0);
  });
});

describe('messages of a leader with the largest possible backlog (S114)', () => {
  const fits = (message: Message): boolean => encodeMessage(message).length <= defaultTransportLimits.messageBytesMax;
  const bytesOf = (message: Message): number => encodeMessage(message).length;

  it('stay below the message size limit of a peer, for many commands and for the longest ones', () => {
    const node = leaderOver([], { limits: defaultCoreLimits }).receive(accepted({ term: 1, match: 1 }));
    const clock = new NodeClock(new VirtualTime());
    const options = { clock, logger: silentLogger, limits: defaultNodeLimits };
    const proposals = new ProposalBatcher({
      enqueueDelay: { delays: () => false },
      core: node.core,
      options,
      requests: idleHandlers.requests,
      level: () => 1,
      refused: () => undefined,
      beforeProposing: () => undefined,
      lacksSpace: () => false,
      delayed: () => undefined,
      tokenRaise: () => undefined,
    });
    const long = Array.from({ length: 20_000 }, (_, at) => acquire([at + 1, at + 1], 'n'.repeat(512)));
    const short = Array.from({ length: 20_000 }, (_, at) => acquire([at + 1, at + 1], 'n'));
    node.outbox.length = 0;

    proposals.add([...long, ...short], () => {});
    proposals.flush(node.now);
    node.drain();

    const appends = node.sent('append');
    expect(node.status.logBytes).toBeGreaterThan(2 * defaultTransportLimits.messageBytesMax);
    expect(appends.length).toBeGreaterThan(2);
    expect(appends.filter((message) => !fits(message)).map(bytesOf)).toEqual([]);
  });
});
