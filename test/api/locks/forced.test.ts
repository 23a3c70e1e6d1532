import { describe, expect, it } from 'vitest';
import type { ConversionOutcome } from '../../../src/session/holds/conversion.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import {
  type ImmediateOutcome,
  type OperatorRequestBody,
  operatorRequestOf,
} from '../../../src/session/requests/immediate-request.ts';
import type { ReleaseOutcome } from '../../../src/session/requests/reply-handler.ts';
import { acquireParams } from '../../acquire-params.ts';
import { type Process, simulatedProcesses } from '../../session/process.ts';

const by = { actor: 'ann', reason: 'it hangs' };
const force = (name: string, token?: number): OperatorRequestBody => ({ kind: 'force-release', name, token, ...by });

/** The result of an operator's request. */
const ordered = (process: Process, order: OperatorRequestBody): ImmediateOutcome[] => {
  const outcomes: ImmediateOutcome[] = [];
  process.pool.run(operatorRequestOf(order), (outcome) => outcomes.push(outcome));
  return outcomes;
};

const releasedBy = (hold: Hold): ReleaseOutcome[] => {
  const outcomes: ReleaseOutcome[] = [];
  hold.release((outcome) => outcomes.push(outcome));
  return outcomes;
};

const lossOf = ([outcome]: readonly ReleaseOutcome[]): unknown => (outcome?.kind === 'lost' ? outcome.error : outcome);

describe('a hold that is ended by force', () => {
  it('is lost at once, with the actor and reason, and its session continues', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    const [asked, kept] = [a.acquire('x'), a.acquire('y')];
    clock.pass(10);

    const outcomes = ordered(process(), force('x'));
    clock.pass(10);

    expect(outcomes).toMatchObject([{ ok: true, answer: { kind: 'force-released', count: 1 } }]);
    expect([asked.hold.isHeld, kept.hold.isHeld]).toEqual([false, true]);
    expect(a.events).toEqual(['lost:forced']);
    expect(asked.hold.loss).toMatchObject({ code: 'LOCK_LOST', reason: 'forced', by });
    expect(asked.hold.loss?.message).toMatch(/"x".*: an administrator or a steal ended it by force/);
    expect(holders('y')).toHaveLength(1);
  });

  it('reports its release as a loss, and sends nothing to the cluster', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    const asked = a.acquire('x');
    clock.pass(10);
    ordered(process(), force('x'));
    clock.pass(10);
    const sentBefore = [...a.gateway.submitted];

    const released = releasedBy(asked.hold);
    clock.pass(10);

    expect(released).toMatchObject([{ kind: 'lost', error: { code: 'LOCK_LOST', reason: 'forced', by } }]);
    expect(a.gateway.submitted).toEqual(sentBefore);
  });

  it('turns a pending release into a loss, with the actor', () => {
    const { clock, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const asked = a.acquire('x');
    b.acquire('warm');
    clock.pass(10);
    ordered(b, force('x'));
    clock.pass(0.5);

    const released = releasedBy(asked.hold);
    clock.pass(10);

    expect(lossOf(released)).toMatchObject({ code: 'LOCK_LOST', reason: 'forced', by });
    expect(a.events).toEqual([]);
  });

  it('is remembered by the cluster only until its holder has been notified', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const a = process();
    const asked = a.acquire('x');
    clock.pass(10);
    const session = cluster.table.views.sessions()[0]?.session ?? 0;
    a.gateway.cut();
    ordered(process(), force('x'));
    clock.pass(10);

    expect(cluster.table.views.takenFrom(session)).toHaveLength(1);
    expect(asked.hold.isHeld).toBe(true);
    a.gateway.heal();
    clock.pass(10);
    expect(asked.hold.isHeld).toBe(false);
    expect(cluster.table.views.takenFrom(session)).toEqual([]);
    expect(a.pool.isIdle).toBe(true);
  });

  it('is lost from the start if the revocation arrives before the grant', () => {
    const { clock, cluster, process, holders } = simulatedProcesses();
    const a = process();
    a.acquire('warm');
    clock.pass(10);
    const session = cluster.table.views.sessions()[0]?.session ?? 0;
    // The answer arrives last, when the request is repeated.
    a.gateway.losesAnswersTo = 2;
    const asked = a.acquire('x');
    clock.pass(10);
    ordered(process(), force('x'));
    clock.pass(10);
    a.gateway.losesAnswersTo = undefined;
    for (const request of a.gateway.submitted.filter(({ sequence }) => sequence === 2)) a.gateway.submit(request);
    clock.pass(10);

    expect(asked.hold.isHeld).toBe(false);
    expect(asked.hold.loss).toMatchObject({ reason: 'forced', by });
    expect(holders('x')).toEqual([]);
    expect(cluster.table.views.takenFrom(session)).toEqual([]);
  });

  it('ends every reentry of its owner', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    const part = { name: 'x', mode: 'X', permits: 1, limit: 0 } as const;
    const reentries: Hold[] = [];
    for (let reentry = 0; reentry < 2; reentry += 1) {
      const request = { name: 'x', parts: [part], owner: 'o', reenters: true, waits: true, limitMs: undefined };
      a.pool.acquire(acquireParams(request), (outcome) => {
        if (outcome.kind === 'granted') reentries.push(outcome.hold);
      });
      clock.pass(10);
    }

    ordered(process(), force('x'));
    clock.pass(10);

    expect(reentries.map((hold) => [hold.isHeld, hold.loss?.reason])).toEqual([
      [false, 'forced'],
      [false, 'forced'],
    ]);
  });

  it('fails its pending upgrade, with the reason', () => {
    const { clock, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const holds: Hold[] = [];
    for (const [who, mode] of [
      [a, 'U'],
      [b, 'R'],
    ] as const) {
      const parts = [{ name: 'r', mode, permits: 1, limit: 0 }];
      who.pool.acquire(acquireParams({ name: 'r', parts, waits: true, limitMs: undefined }), (outcome) => {
        if (outcome.kind === 'granted') holds.push(outcome.hold);
      });
      clock.pass(10);
    }
    const outcomes: ConversionOutcome[] = [];
    holds[0]?.convert({ to: 'W', waits: true, limitMs: undefined }, (outcome) => outcomes.push(outcome));
    clock.pass(10);

    ordered(b, force('r', holds[0]?.token));
    clock.pass(10);

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { code: 'LOCK_LOST', reason: 'forced', by } }]);
    expect(holds.map((hold) => hold.isHeld)).toEqual([false, true]);
  });
});

describe('a session that is closed by another', () => {
  it('ends with the actor and reason; the next acquire opens a new one', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const asked = a.acquire('x');
    clock.pass(10);
    b.acquire('y');
    clock.pass(10);
    const waiting = a.acquire('y');
    clock.pass(10);
    const target = cluster.table.views.sessions()[0]?.session ?? 0;

    const outcomes = ordered(b, { kind: 'end-session', target, ...by });
    clock.pass(10);
    const again = a.acquire('x');
    clock.pass(10);

    expect(outcomes).toMatchObject([{ ok: true, answer: { kind: 'session-closed' } }]);
    expect(asked.hold.loss).toMatchObject({ reason: 'forced', by });
    expect(waiting.summary).toBe('failed:SESSION_EXPIRED');
    expect(again.summary).toBe('granted');
    expect(cluster.table.views.inspect('x')?.holders[0]?.session).toBeGreaterThan(target);
  });
});

describe('an operator request', () => {
  it('that is not confirmed fails after a TTL, with an unknown outcome', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    // This opens a session without a hold, whose deadline would end the request earlier.
    ordered(a, force('x'));
    clock.pass(10);
    a.gateway.cut();

    const outcomes = ordered(a, force('y'));
    clock.pass(9_900);
    expect(outcomes).toEqual([]);
    clock.pass(200);

    expect(outcomes).toMatchObject([{ ok: false, error: { outcome: 'unknown' } }]);
  });

  it('is refused by a closed process', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    a.pool.close(() => undefined);
    clock.pass(10);

    expect(ordered(a, force('y'))).toMatchObject([{ ok: false, error: { code: 'SHUTTING_DOWN' } }]);
  });
});
