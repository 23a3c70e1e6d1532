import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { SessionRequest } from '../../../src/commands/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { Boundary } from '../../thread/boundary.ts';
import { ScriptedProcess } from './scripted-process.ts';

const queued = { kind: 'queued' } as const;
const abort = { kind: 'abort', reason: undefined } as const;
const takeLease = { kind: 'take-lease', name: 'lease', id: 'a', ttlMs: 1_000 } as const;
const ofOwner = (name: string, owner: string | undefined) =>
  ({ parts: [{ name, mode: 'X', permits: 1, limit: 0 }], owner }) as const;

describe('a request that waits in its process', () => {
  it('costs nothing when it is given up, and takes no sequence number', () => {
    const p = new ScriptedProcess();
    const fillers = p.fill();
    const [late, aborted] = [p.acquire('late', { limitMs: 100 }), p.acquire('aborted')];
    const lease = p.run(takeLease, 100);
    expect(p.pool.unsentRequests).toBe(3);

    aborted.giveUp(abort);
    p.clock.pass(100);
    p.grantAll(fillers);
    p.acquire('next');

    const unsent = { kind: 'given-up', outcome: 'not-applied', unsent: { code: 'OVERLOADED' } };
    expect([late.outcome, aborted.outcome]).toMatchObject([unsent, unsent]);
    expect(lease).toMatchObject([{ error: { outcome: 'not-applied', cause: { code: 'OVERLOADED' } } }]);
    expect(p.take()).toMatchObject([{ name: 'next', sequence: 258, mark: 257 }]);
    expect(p.gateway.queries).toEqual([]);
  });

  it('leaves when the route is back, unless its deadline has passed during a block', () => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    p.run(takeLease, 100);
    p.acquire('x');
    expect(p.sent).toEqual([]);

    p.clock.block(200);
    p.gateway.reroute('open');

    expect(p.sent).toEqual(['acquire x']);
  });

  it('goes on in a new session if the former one ends', () => {
    const p = new ScriptedProcess();
    p.fill();
    p.acquire('x');

    p.gateway.listener.ended('expired');
    p.clock.pass(0);

    expect(p.gateway.listeners).toHaveLength(2);
    expect(p.sent).toEqual(['acquire x']);
  });

  it('is sent by close if it writes, and refused if it asks for a hold', () => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    const [acquire, lease] = [p.acquire('x'), p.run(takeLease)];
    p.write('r');
    expect(p.sent).toEqual([]);

    p.pool.close(() => undefined);

    const refusal = { error: { code: 'SHUTTING_DOWN', outcome: 'not-applied' } };
    expect(p.sent).toEqual(['write r']);
    expect([acquire.outcome, ...lease]).toMatchObject([refusal, refusal]);
  });

  it('is not sent by close after a later one has passed it for lack of time', () => {
    const p = new ScriptedProcess();
    p.moveAway(10);
    for (let at = 0; at < 500; at += 1) p.write('filler');
    const fillers = p.take();
    p.write('r', 15);
    p.write('r');
    p.clock.pass(10);
    p.answer(fillers.slice(0, 10), queued);
    expect(p.sent).toEqual(['write r']);

    p.pool.close(() => undefined);

    expect(p.sent).toEqual(['write r']);
  });

  it('keeps the session open during a grace period, which ends when it has given up', () => {
    const p = new ScriptedProcess();
    p.hold.release(() => undefined);
    p.answer(p.take(), { kind: 'released' });
    p.gateway.reroute('down');
    p.write('r', 100);
    let isOver = false;

    p.pool.retire(() => (isOver = true));
    expect([isOver, p.gateway.ended]).toEqual([false, []]);
    p.clock.pass(100);

    expect([isOver, p.gateway.ended]).toEqual([true, [1]]);
  });

  it('says so to each caller that shares it', () => {
    const p = new ScriptedProcess();
    const outcomes: unknown[] = [];
    p.fill();
    for (const limitMs of [100, 200]) {
      p.pool.acquireShared(acquireParams({ name: 'x', waits: true, limitMs }), (outcome) => outcomes.push(outcome));
    }

    p.clock.pass(200);

    expect(outcomes).toMatchObject([{ unsent: { code: 'OVERLOADED' } }, { unsent: { code: 'OVERLOADED' } }]);
  });

  it.each([
    ['goes on', 1_000],
    ['has ended too late for it', 990],
  ])('blames an outage that nobody has noticed and that %s, and not the number of calls', (_, outageMs) => {
    const p = new ScriptedProcess();
    const fillers = p.fill();
    const last = p.burst('x', 2_000, { limitMs: 1_000 }).at(-1);

    p.clock.pass(outageMs);
    p.answer(fillers.slice(0, 1), queued);
    p.clock.pass(10);

    expect(last?.outcome).toMatchObject({ unsent: { code: 'CONNECTION' } });
  });

  it('is withdrawn if it is a proclamation that times out', () => {
    const p = new ScriptedProcess();
    const errors: unknown[] = [];
    p.gateway.reroute('down');
    p.hold.proclaim({ value: 'v', limitMs: 100 }, (error) => errors.push(error));

    p.clock.pass(100);
    p.gateway.reroute('open');

    expect(errors).toMatchObject([{ code: 'TIMEOUT', outcome: 'not-applied' }]);
    expect(p.sent).toEqual([]);
  });
});

describe('the order', () => {
  it('lets releases, cancels and extensions pass new work', () => {
    const p = new ScriptedProcess();
    const first = p.acquire('first');
    p.fill();
    p.acquire('waits');

    p.run({ ...takeLease, kind: 'extend-lease' });
    p.hold.release(() => undefined);
    first.giveUp(abort);

    expect(p.sent).toEqual(['extend-lease lease', 'release held', 'cancel']);
  });

  it.each([
    [
      'reentry',
      (p: ScriptedProcess) => p.acquire('held', { ...ofOwner('held', 'ann'), reenters: true }),
      'acquire held',
    ],
    ['guarded acquire', (p: ScriptedProcess) => p.acquire('y', { guard: p.hold }), 'acquire y'],
    [
      'upgrade',
      (p: ScriptedProcess) => p.run({ kind: 'upgrade', name: 'held', token: 1, waits: true }),
      'upgrade held',
    ],
    ['steal', (p: ScriptedProcess) => p.acquire('held', { steals: { actor: 'a', reason: '' } }), 'steal held'],
  ])('takes an earlier %s along with a release', (_, call, expected) => {
    const p = new ScriptedProcess();
    p.fill();
    p.acquire('other');
    call(p);

    p.hold.release(() => undefined);

    expect(p.sent).toEqual([expected, 'release held']);
  });

  it('lets a write, a proclamation and a release pass acquires with the same name or owner', () => {
    const p = new ScriptedProcess();
    p.fill();
    p.acquire('held');
    p.run({ ...takeLease, name: 'held' });
    p.acquire('y', ofOwner('y', 'ann'));

    p.write('held');
    p.hold.proclaim({ value: 'v', limitMs: 100 }, () => undefined);
    p.hold.release(() => undefined);
    p.answerWrites();

    expect(p.sent).toEqual(['write held', 'proclaim held', 'release held']);
  });

  it('lets a release go without a route as soon as the forced release ahead of it is given up', () => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    p.acquire('held');
    p.run({ kind: 'force-release', name: 'held', token: undefined, actor: 'a', reason: '' }, 100);
    p.acquire('held');
    p.hold.release(() => undefined);
    expect(p.sent).toEqual([]);

    p.clock.pass(100);

    expect(p.sent).toEqual(['release held']);
  });

  it('lets neither a release wait for a backlog of leases, nor a lease for what a release takes along', () => {
    const extension = (name: string) => ({ ...takeLease, kind: 'extend-lease', name }) as const;
    const [one, other] = [new ScriptedProcess(), new ScriptedProcess()];
    for (const p of [one, other]) p.fill();
    for (let at = 0; at < 1_000; at += 1) one.run(extension(`lease${at}`));
    one.write('r');
    for (let at = 0; at < 1_000; at += 1) other.write('r');

    for (const p of [one, other]) p.hold.release(() => undefined);
    other.run(extension('lease'));
    one.answerWrites();

    expect([one.sent.at(-1), other.sent.at(-1)]).toEqual(['release held', 'extend-lease lease']);
  });

  it('lets no lease wait for what the extension of another one takes along', () => {
    const p = new ScriptedProcess();
    p.fill();
    for (let at = 0; at < 1_000; at += 1) p.run(takeLease);

    for (const name of ['lease', 'other']) p.run({ ...takeLease, kind: 'extend-lease', name });

    expect(p.sent.slice(-2)).toEqual(['take-lease lease', 'extend-lease other']);
  });

  it('lets an extension go as soon as the new work on its own name has given up', () => {
    const p = new ScriptedProcess();
    p.fill();
    for (let at = 0; at < 1_000; at += 1) p.write('r');
    p.hold.release(() => undefined);
    p.run(takeLease, 50);
    p.run({ ...takeLease, kind: 'extend-lease' });
    p.take();

    p.clock.pass(50);

    expect(p.sent).toEqual(['extend-lease lease']);
  });

  it('is kept when the session of a fleet lapses', () => {
    const p = new ScriptedProcess();
    p.gateway.fleetTtlMs = 10_000;
    p.hold.release(() => undefined);
    p.answer(p.take(), { kind: 'released' });
    for (const name of ['a', 'b']) p.acquire(name, ofOwner(name, 'ann'));
    p.take();
    const resume = p.gateway.withhold();
    p.gateway.reroute('down');
    p.acquire('c', ofOwner('c', 'ann'));

    p.clock.pass(10_000);
    p.gateway.reroute('open');
    resume();

    expect(p.sent).toEqual(['acquire a', 'acquire b', 'acquire c']);
  });

  it('does not let a release take a write along during an outage', () => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    const write = p.write('r', 100);
    p.hold.release(() => undefined);

    p.clock.pass(100);
    p.gateway.reroute('open');

    expect(write).toMatchObject([{ error: { outcome: 'not-applied' } }]);
    expect(p.sent).toEqual(['release held']);
  });

  it('sends a release that waits before the end of its session', () => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    p.write('r');
    p.hold.release(() => undefined);
    expect(p.sent).toEqual([]);

    p.pool.fail({ code: 'BACKEND', text: 'it failed' });

    expect(p.sent).toEqual(['release held']);
  });

  it.each([
    ['oldest first', undefined, 'abcd'],
    ['newest first once a caller has given up', 0, 'dcba'],
    ['oldest first again for those that have waited twice as long', 100, 'abcd'],
  ])('is %s', (_, afterMs, expected) => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    for (const name of 'abcd') p.acquire(name);
    const impatient = afterMs === undefined ? undefined : p.acquire('e');
    p.clock.pass(100);
    impatient?.giveUp(abort);
    p.clock.pass(afterMs ?? 0);

    p.gateway.reroute('open');

    expect(p.sent).toEqual([...expected].map((name) => `acquire ${name}`));
  });

  it('skips no older call for a lock while the window has room for all', () => {
    const p = new ScriptedProcess();
    p.moveAway(500);
    p.gateway.reroute('down');
    for (let at = 0; at < 100; at += 1) p.acquire('x', { limitMs: 2_000 });
    p.acquire('impatient', { limitMs: 500 });
    p.clock.pass(800);

    p.gateway.reroute('open');

    expect(p.sent).toHaveLength(100);
  });

  it('holds for random calls with common names and owners, and each call that stays is sent', async () => {
    const step = fc.record({
      name: fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'),
      owner: fc.constantFrom('ann', 'bob', undefined, undefined),
      givesUp: fc.option(fc.nat(), { freq: 2 }),
      answers: fc.nat(1),
      passMs: fc.nat(60),
    });
    let overtaken = 0;
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
        const p = new ScriptedProcess();
        const fillers = p.fill();
        const calls: ReturnType<ScriptedProcess['acquire']>[] = [];
        p.clock.pass(100);
        for (const [at, { name, owner, givesUp, answers, passMs }] of steps.entries()) {
          calls.push(p.acquire(name, { ...ofOwner(name, owner), options: { metadata: String(at) } }));
          p.clock.pass(passMs);
          if (givesUp !== null && givesUp % 4 === 0) calls[givesUp % calls.length]?.giveUp(abort);
          p.answer(fillers.splice(0, answers), queued);
        }
        p.answer(fillers, queued);
        for (let at = 0; at < p.gateway.submitted.length; at += 1)
          p.answer(p.gateway.submitted.slice(at, at + 1), queued);

        const sent = p.take().flatMap((each) => (each.kind === 'acquire-all' ? [Number(each.options?.metadata)] : []));
        for (const [place, at] of sent.entries()) {
          for (const earlier of sent.slice(place).filter((other) => other < at)) {
            overtaken += 1;
            expect(steps[earlier]?.name).not.toBe(steps[at]?.name);
            expect(steps[earlier]?.owner ?? 'none').not.toBe(steps[at]?.owner);
          }
        }
        for (const [at, { outcome }] of calls.entries()) {
          expect(sent.includes(at)).toBe(outcome?.kind !== 'given-up' || outcome.unsent === undefined);
        }
      }),
    );
    expect(overtaken).toBeGreaterThan(0);
  });
});

describe('the window', () => {
  it('has no room taken by requests that are queued at a lock', () => {
    const p = new ScriptedProcess();
    p.answer(p.fill(), queued);

    expect(p.fill()).toHaveLength(256);
  });

  it('has no room taken while the disk of the leader is full', () => {
    const p = new ScriptedProcess();
    p.fill();
    p.write('r');

    p.gateway.reroute('disk-full');

    expect(p.sent).toEqual(['write r']);
  });

  it('gets back the room of requests that are never answered', () => {
    const p = new ScriptedProcess();
    p.fill();
    p.burst('x', 100);
    p.clock.pass(2_000);
    expect(p.sent).toEqual(['acquire x0']);

    p.grantAll();

    expect(p.sent).toHaveLength(99);
  });

  it('lets a burst begin with more requests at a distance, and grows while answers are timely', () => {
    const p = new ScriptedProcess();
    p.moveAway(20);
    p.burst('x', 8_000);
    const first = p.take();
    p.clock.pass(20);
    p.answer(first, { kind: 'busy' });

    expect([first.length, p.take().length]).toEqual([1_000, 3_000]);
  });

  it('stays large if the timeout is less than two round trips', () => {
    const p = new ScriptedProcess();
    p.moveAway(120);
    const rounds: SessionRequest[][] = [];

    for (let round = 0; round < 100; round += 1) {
      p.burst('x', 50, { limitMs: 200 });
      rounds.push(p.take());
      p.clock.pass(10);
      p.answer(rounds[round - 11] ?? [], { kind: 'busy' });
    }

    expect(rounds.flat()).toHaveLength(5_000);
  });

  it.each([
    ['grows while slow answers come together, as from a slow disk', 0.5, true],
    ['shrinks if they come together because the process was too busy to read them', 0, false],
  ])('%s', (_, idleShare, grows) => {
    const p = new ScriptedProcess();
    Object.assign(p.clock, { idleMs: () => idleShare * p.clock.now() });
    p.measure(1);
    p.burst('x', 4_000);

    const sizes = [400, 400, 400].map((ms) => {
      const round = p.take();
      p.clock.pass(ms);
      p.answer(round, { kind: 'busy' });
      return round.length;
    });

    if (grows) expect(sizes).toEqual([256, 768, 2_304]);
    else expect(sizes[1]).toBeLessThan(256);
  });

  it('shrinks to what is answered in 250 ms while slow answers come one by one, as from a queue', () => {
    const p = new ScriptedProcess();
    p.burst('x', 2_000);

    for (let at = 0; at < 1_000; at += 1) {
      p.clock.pass(5);
      p.answer(p.gateway.submitted.splice(0, 1), { kind: 'busy' });
    }

    expect(p.sent.length).toBeGreaterThan(45);
    expect(p.sent.length).toBeLessThan(55);
  });

  it('is halved when callers give up, falls to one request if they go on, and grows again after a timely answer', () => {
    const p = new ScriptedProcess();
    const sizes = Array.from({ length: 5 }, () => {
      const calls = p.burst('x', 100);
      const round = p.take();
      p.clock.pass(500);
      for (const call of calls) call.giveUp(abort);
      p.take();
      p.answer(round, { kind: 'cancelled' });
      return round.length;
    });
    p.burst('y', 100);
    p.grantAll();

    expect([...sizes, p.sent.length]).toEqual([100, 50, 4, 2, 1, 3]);
  });

  it.each([
    [2, ['acquire next']],
    [3, []],
  ])('with %i of ten unanswered requests given up, sends %j', (count, expected) => {
    const p = new ScriptedProcess();
    const calls = p.burst('x', 10);
    p.clock.pass(500);
    for (const call of calls.slice(0, count)) call.giveUp(abort);
    p.take();

    p.acquire('next');

    expect(p.sent).toEqual(expected);
  });
});

describe('with maxEventLoopBlock', () => {
  it('a burst beyond the window leaves during a block', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.time.advance(1);
    boundary.block();

    for (let at = 0; at < 1_000; at += 1) boundary.acquire({ name: `y${at}` });

    expect(boundary.inner.submitted).toHaveLength(1_001);
  });

  it('a call without a time limit leaves behind a backlog of an earlier turn', () => {
    const boundary = new Boundary();
    boundary.hold();
    for (let at = 0; at < 300; at += 1) boundary.acquire({ name: `y${at}` });
    boundary.block();
    const { length } = boundary.inner.submitted;

    const request = { kind: 'acquire', name: 'z', mode: 'X', waits: true } as const;
    boundary.pool.acquire({ request, limitMs: undefined, isPatient: true }, () => undefined);
    boundary.time.advance(1);

    expect(length).toBe(257);
    expect(boundary.inner.submitted.slice(length)).toMatchObject([{ name: 'z' }]);
  });

  it('a release takes along only what its hold guards, although the route is down', () => {
    const boundary = new Boundary();
    const hold = boundary.hold();
    boundary.inner.reroute('down');
    boundary.time.advance(1);
    boundary.block();

    boundary.acquire({ name: 'y', guard: { name: 'x', token: hold.token } });
    boundary.acquire();
    hold.release(() => undefined);
    boundary.time.advance(1);

    expect(boundary.inner.submitted.map(({ kind }) => kind)).toEqual(['acquire', 'guarded', 'release']);
  });

  it('a call during a block learns that the route is back', () => {
    const boundary = new Boundary();
    boundary.hold();
    boundary.inner.reroute('down');
    boundary.time.advance(1);
    boundary.block();
    boundary.inner.reroute('open');
    boundary.time.advance(1);

    boundary.acquire({ name: 'y' });

    expect(boundary.inner.submitted).toHaveLength(2);
  });
});
