import { expect, it } from 'vitest';
import type { Gateway } from '../../src/gateway/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { Leftovers } from '../../src/session/acquire/leftovers.ts';
import { NodeClock, VirtualTime } from '../../src/testing/index.ts';
import { yieldToEventLoop } from '../../src/testing/time-control.ts';

/** The node reports the lock `job` as left over for five seconds. */
async function outlast(name: string, { deadline = Number.POSITIVE_INFINITY, abortAt = 1e9, stopAt = 1e9 } = {}) {
  const time = new VirtualTime();
  const clock = new NodeClock(time);
  const query: Gateway['query'] = (_, done) =>
    clock.soon(() => done({ ok: true, value: { leftoverLocks: time.now < 5_000 ? ['job'] : [] }, appliedIndex: 1 }));
  const warnings: string[] = [];
  const leftovers = new Leftovers({
    gateway: { query } as Gateway,
    clock,
    ttlMs: 10_000,
    logger: { ...silentLogger, warn: (_, text) => warnings.push(text) },
    whenStopped: (listener) => clock.after(stopAt, listener).cancel,
  });
  const aborter = new AbortController();
  clock.after(abortAt, () => aborter.abort());
  let triesAgain: boolean | undefined;
  void leftovers.outlast([name], { deadline, signal: aborter.signal }).then((value) => {
    triesAgain = value;
  });
  while (triesAgain === undefined && time.now < 20_000) {
    time.advance(100);
    await yieldToEventLoop();
  }
  return { triesAgain, seconds: Math.round(time.now / 1_000), warnings: warnings.length };
}

it('a try waits while its lock is left over, and then asks again', async () => {
  expect(await outlast('job')).toEqual({ triesAgain: true, seconds: 5, warnings: 0 });
});

it('a try of another lock does not wait', async () => {
  expect(await outlast('other')).toEqual({ triesAgain: false, seconds: 0, warnings: 0 });
});

it('the timeout of a try ends its wait, with a warning', async () => {
  expect(await outlast('job', { deadline: 2_000 })).toEqual({ triesAgain: false, seconds: 2, warnings: 1 });
});

it.each([{ abortAt: 2_000 }, { stopAt: 2_000 }])('the wait of a try ends at %j', async (limits) => {
  expect(await outlast('job', limits)).toEqual({ triesAgain: true, seconds: 2, warnings: 0 });
});
