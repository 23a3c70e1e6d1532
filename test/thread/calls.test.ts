import { describe, expect, it } from 'vitest';
import type { Failure, QueryOutcome } from '../../src/gateway/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { Boundary, ttlMs } from './boundary.ts';

const kindsAt = ({ inner }: Boundary): readonly string[] => inner.submitted.map(({ kind }) => kind);

describe('although the application blocks in the same turn, the thread gets', () => {
  it('the start of a maximum hold time', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const parts = [{ name: 'x', mode: 'X', permits: 1, limit: 0 }] as const;
    boundary.acquire({ parts, options: { holdMsMax: 5_000 } }, () => boundary.thread.application.pause());

    boundary.inner.grant(1);
    boundary.time.advance(0);

    expect(kindsAt(boundary).at(-1)).toBe('begun');
  });

  it('a heartbeat', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    boundary.hold();

    boundary.thread.gateway.beat(1, 1);
    boundary.block();

    expect(boundary.inner.beats).toEqual([0]);
  });

  it('the end of a session', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    boundary.hold();

    boundary.pool.close(() => undefined);
    boundary.block();

    expect(boundary.inner.ended).toEqual([1]);
  });

  it('a release, with maxEventLoopBlock', () => {
    const boundary = new Boundary();

    boundary.hold().release(() => undefined);
    boundary.block();

    expect(kindsAt(boundary)).toEqual(['acquire', 'release']);
  });
});

describe('calls of an application that is blocked beyond its limit', () => {
  it('reach the cluster only when its loop has turned, because they could renew its session', () => {
    const boundary = new Boundary({ blockMsMax: 6_000 });
    boundary.hold();
    boundary.block(7_000);

    boundary.acquire({ name: 'y' });
    expect(kindsAt(boundary)).toEqual(['acquire']);
    boundary.unblock();

    expect(kindsAt(boundary)).toEqual(['acquire', 'acquire']);
  });

  it('reach it before the end of their session if they cancel, so that a release grants nothing to that waiter', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const hold = boundary.hold();
    const waiting = boundary.pool.acquire(
      acquireParams({ name: 'x', waits: true, limitMs: undefined }),
      () => undefined,
    );
    boundary.time.advance(0);
    boundary.block(6_000);

    waiting.giveUp({ kind: 'abort', reason: 'enough' });
    hold.release(() => undefined);
    boundary.pool.close(() => undefined);
    boundary.unblock();

    expect(kindsAt(boundary)).toEqual(['acquire', 'acquire', 'cancel', 'release']);
  });

  it('reach it before the end of their session if they release, and never if they acquire', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const hold = boundary.hold();
    boundary.block(6_000);

    hold.release(() => undefined);
    boundary.acquire({ name: 'y' });
    boundary.pool.close(() => undefined);
    boundary.unblock();

    expect(kindsAt(boundary)).toEqual(['acquire', 'release']);
    expect(boundary.inner.ended).toEqual([1]);
  });

  it('reach it before the end of their session if they give a hold up as lost', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    boundary.hold();
    boundary.block(6_000);

    boundary.thread.gateway.submit({ kind: 'abandon', session: 1, sequence: 2, mark: 1, name: 'x', token: 1 });
    boundary.pool.close(() => undefined);
    boundary.unblock();

    expect(kindsAt(boundary)).toEqual(['acquire', 'abandon']);
  });
});

describe('calls for a session that has ended', () => {
  it('do not reach a later session with the same id', () => {
    const boundary = new Boundary();
    const { thread, inner, time } = boundary;
    boundary.hold();
    boundary.block();
    const former = inner.listener;
    former.ended('unknown');
    thread.gateway.open({ nonce: '', ttlMs, label: 'p', isHome: false }, former, () => undefined);
    time.advance(0);

    thread.gateway.submit({ kind: 'release', session: 1, sequence: 2, mark: 1, name: 'x', token: 1 });
    thread.gateway.end(1, false);
    time.advance(0);

    expect(inner.listeners).toHaveLength(2);
    expect(kindsAt(boundary)).toEqual(['acquire']);
    expect(inner.ended).toEqual([]);
  });
});

describe('when the thread is gone', () => {
  const failure: Failure = { code: 'BACKEND', text: 'the thread has ended' };
  const failed = [{ kind: 'failed', error: { code: 'BACKEND' } }];

  it('holds are lost, and open and later acquires fail', () => {
    const boundary = new Boundary();
    const hold = boundary.hold();
    const open = boundary.acquire({ name: 'y' });

    boundary.thread.gateway.close(failure);

    expect(hold.loss?.reason).toBe('failed');
    expect(open).toMatchObject(failed);
    expect(boundary.acquire()).toMatchObject(failed);
  });

  it('an acquire fails that waits for its session', () => {
    const boundary = new Boundary();
    boundary.inner.withhold();
    const open = boundary.acquire();

    boundary.thread.gateway.close(failure);

    expect(open).toMatchObject(failed);
  });

  it('a query gets the answer that was sent before, and otherwise fails', () => {
    const { thread, inner, time } = new Boundary();
    const answer = { ok: true, value: 7, appliedIndex: 1 } as const;
    const outcomes: QueryOutcome[] = [];
    inner.query = ({ kind }, done) => void (kind === 'status' && done(answer));
    thread.gateway.query({ kind: 'status' }, (outcome) => outcomes.push(outcome));
    thread.gateway.query({ kind: 'sessions', consistency: 'local' }, (outcome) => outcomes.push(outcome));
    thread.application.pause();
    time.advance(0);

    thread.gateway.close(failure);

    expect(outcomes).toEqual([answer, { ok: false, failure }]);
  });
});

it('the signal of a query aborts in the thread too', () => {
  const { inner, thread, time } = new Boundary();
  const signals: (AbortSignal | undefined)[] = [];
  inner.query = (_query, _done, signal) => void signals.push(signal);
  const [kept, withdrawn] = [new AbortController(), new AbortController()];
  for (const { signal } of [kept, withdrawn]) thread.gateway.query({ kind: 'status' }, () => undefined, signal);

  withdrawn.abort();
  time.advance(0);

  expect(signals.map((signal) => signal?.aborted)).toEqual([false, true]);
});

it('the thread learns once in each outage that requests wait for it, and nothing of one without requests', () => {
  const boundary = new Boundary();
  const { inner, time } = boundary;
  const timesAfter = (step: () => void): number => {
    step();
    time.advance(1);
    return inner.timesHeldBack;
  };
  boundary.hold();

  const counts = [
    () => inner.reroute('down'),
    () => boundary.acquire({ name: 'y' }),
    () => boundary.acquire({ name: 'z' }),
    () => inner.reroute('open'),
    () => inner.reroute('down'),
    () => boundary.acquire({ name: 'w' }),
  ].map(timesAfter);

  expect(counts).toEqual([0, 1, 1, 1, 1, 2]);
});
