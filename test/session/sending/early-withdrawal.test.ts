import { describe, expect, it } from 'vitest';
import { ScriptedProcess } from './scripted-process.ts';

/** Answers take 10 ms. The request is queued, and has 990 of its 1,000 ms left. */
function waiting(p = new ScriptedProcess(), answerMs = 10) {
  p.measure(answerMs);
  const call = p.acquire('x', { limitMs: 1_000 });
  const request = p.take();
  p.clock.pass(answerMs);
  p.answer(request, { kind: 'queued' });
  return { p, call, request };
}

/** The same 20 ms before the deadline, when the cancel has left. */
function withdrawing() {
  const { p, call, request } = waiting();
  p.clock.pass(970);
  return { p, call, request, cancel: p.take() };
}

/** How many milliseconds before `leftMs` have passed the cancel is sent. */
function leadOf(p: ScriptedProcess, leftMs: number): number {
  let lead = leftMs;
  for (; !p.sent.includes('cancel'); lead -= 1) p.clock.pass(1);
  return lead;
}

describe('the lead of a queued request', () => {
  it('is two typical answers', () => {
    expect(leadOf(waiting().p, 990)).toBe(20);
  });

  it('is at most a quarter of the time limit', () => {
    expect(leadOf(waiting(undefined, 200).p, 800)).toBe(250);
  });

  it('falls if answers become faster during the wait', () => {
    const { p } = waiting(undefined, 100);
    p.measure(5, 1);

    expect(leadOf(p, 895)).toBe(10);
  });

  it('ignores a pause, however many requests it has delayed', () => {
    const p = new ScriptedProcess();
    p.measure(2);
    p.burst('y', 50);
    p.acquire('x', { limitMs: 2_000 });
    p.clock.pass(1_000);
    p.answer(p.take(), { kind: 'queued' });

    expect(leadOf(p, 1_000)).toBe(4);
  });

  it('ignores answers that have spanned a change of the route', () => {
    const p = new ScriptedProcess();
    p.measure(2);
    for (let election = 0; election < 7; election += 1) {
      p.acquire(`x${election}`, { limitMs: election < 6 ? undefined : 2_000 });
      p.clock.pass(500);
      p.gateway.reroute('open');
      p.answer(p.take(), { kind: 'queued' });
    }

    expect(leadOf(p, 1_500)).toBe(4);
  });
});

describe('a request that is withdrawn early', () => {
  it('gives its caller a grant that beats the cancel', () => {
    const { p, call, request } = withdrawing();

    p.grantAll(request);

    expect(call.outcome?.kind).toBe('granted');
    expect(p.sent).toEqual([]);
  });

  it('gives a grant that only the answer to the cancel tells of, but not after a suspend', () => {
    const [awake, suspended] = [withdrawing(), withdrawing()];
    suspended.p.clock.jump({ wallMs: 60_000, uptimeMs: 60_000 });

    for (const { p, cancel } of [awake, suspended]) p.answer(cancel, { kind: 'already-granted', token: 99 });

    expect(awake.call.outcome).toMatchObject({ kind: 'granted', hold: { token: 99 } });
    expect(suspended.call.outcome).toBeUndefined();
  });

  it('times out at its deadline and not before, after one cancel', () => {
    const { p, call, request } = withdrawing();
    p.answer(request, { kind: 'cancelled' });

    p.clock.pass(19);
    expect(call.outcome).toBeUndefined();
    p.clock.pass(1);

    expect(call.outcome).toMatchObject({ why: { kind: 'timeout' }, outcome: 'not-applied' });
    expect(p.sent).toEqual([]);
  });

  it('releases a grant that comes after the deadline, without a second cancel', () => {
    const { p, call, request } = withdrawing();
    p.clock.pass(25);

    p.grantAll(request);
    p.clock.pass(10);

    expect(p.sent).toEqual(['release x']);
    expect(call.outcome).toMatchObject({ kind: 'given-up', outcome: 'applied' });
  });

  it.each<[string, (scene: ReturnType<typeof withdrawing>) => void, object]>([
    ['its signal', ({ call }) => call.giveUp({ kind: 'abort', reason: 1 }), { why: { kind: 'abort' } }],
    ['a grace period', ({ p }) => p.pool.retire(() => undefined), { why: { kind: 'closing' } }],
    ['close', ({ p }) => p.pool.close(() => undefined), { error: { code: 'SHUTTING_DOWN' } }],
    ['the end of its session', ({ p }) => p.gateway.listener.ended('expired'), { error: { code: 'SESSION_EXPIRED' } }],
  ])('still ends at once with %s', (_, end, expected) => {
    const scene = withdrawing();
    scene.p.answer(scene.request, { kind: 'cancelled' });

    end(scene);

    expect(scene.call.outcome).toMatchObject(expected);
  });
});

it.each([
  [0, false],
  [60_000, true],
])('%i ms after the cluster was much slower than before, a timeout asks for the holder: %s', (idleMs, asks) => {
  const process = new ScriptedProcess();
  process.measure(400);
  process.clock.pass(idleMs);
  process.acquire('under way');
  process.clock.pass(2_000);

  expect(process.pool.surveys.holdersOf(['x']) !== undefined).toBe(asks);
});

describe('the queries for the holder and the position', () => {
  it('are left out while callers give up before their answers', () => {
    const { p } = waiting();
    p.acquire('unanswered', { limitMs: 500 });

    p.clock.pass(1_000);

    expect(p.sent).toContain('cancel');
    expect(p.gateway.queries).toEqual([]);
  });

  it('are left out for a request whose own answer is late, although later ones were answered', () => {
    const p = new ScriptedProcess();
    p.acquire('postponed', { limitMs: 1_000 });
    p.take();
    p.measure(10);

    p.clock.pass(1_000);

    expect([p.sent, p.gateway.queries]).toEqual([['cancel'], []]);
  });

  it('leave out only the position when timeouts keep coming', () => {
    const p = new ScriptedProcess();
    p.gateway.query = (query, done) => {
      p.gateway.queries.push(query);
      p.clock.soon(() => done({ ok: true, value: null, appliedIndex: 0 }));
    };

    for (let at = 0; at < 1_000; at += 1) {
      p.acquire('x', { limitMs: 5 });
      p.answer(p.take(), { kind: 'queued' });
      p.clock.pass(5);
      p.answer(p.take(), { kind: 'cancelled' });
    }

    expect(p.gateway.queries.filter(({ kind }) => kind === 'position')).toHaveLength(64);
    expect(p.gateway.queries.filter(({ kind }) => kind === 'list')).toHaveLength(1_000);
  });

  it('ask once for a lock at which many calls time out together', () => {
    const p = new ScriptedProcess();
    for (let at = 0; at < 200; at += 1) p.acquire('x', { limitMs: 5 });
    p.answer(p.take(), { kind: 'queued' });

    p.clock.pass(5);

    expect(p.gateway.queries.filter(({ kind }) => kind === 'list')).toHaveLength(1);
  });
});
