import { expect, it } from 'vitest';
import { CampaignLoop } from '../../src/api/election/campaign-loop.ts';
import type { Hold, ReleaseOutcome } from '../../src/session/index.ts';
import { StateChanges } from '../../src/session/state-changes.ts';
import { acquireParams } from '../acquire-params.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { PendingAcquire, simulatedProcesses, ttlMs } from './process.ts';

it('tells in order, after the outermost change, also what a listener causes', () => {
  const changes = new StateChanges(new VirtualClock());
  const seen: string[] = [];

  changes.batch(() => {
    changes.defer(() => {
      changes.batch(() => changes.defer(() => seen.push('third')));
      seen.push('first');
    });
    changes.batch(() => changes.defer(() => seen.push('second')));
    seen.push('changed');
  });

  expect(seen).toEqual(['changed', 'first', 'second', 'third']);
});

it('a hold that is granted during jeopardy gets that event before recovered', () => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  a.acquire('warm');
  clock.pass(10);
  a.gateway.losesBeats = true;
  clock.pass(4_500);
  a.events.length = 0;

  a.acquire('x');
  clock.pass(10);
  const atGrant = [...a.events];
  a.gateway.losesBeats = false;
  clock.pass(2_000);

  expect([atGrant, a.events]).toEqual([['jeopardy'], ['jeopardy', 'recovered', 'recovered']]);
});

it.each([
  { isConfirmed: true, outcome: 'released' },
  { isConfirmed: false, outcome: 'lost' },
])('a release after a clock jump is a loss unless it is confirmed: $isConfirmed', ({ isConfirmed, outcome }) => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  const asked = a.acquire('x');
  clock.pass(10);
  if (!isConfirmed) a.gateway.cut();
  const outcomes: ReleaseOutcome[] = [];

  clock.jump({ wallMs: 60_000 });
  asked.hold.release((released) => outcomes.push(released));
  clock.pass(ttlMs);

  expect(outcomes.map(({ kind }) => kind)).toEqual([outcome]);
});

const exclusive = { name: 'x', waits: true, limitMs: undefined };
const entry = {
  ...exclusive,
  parts: [{ name: 'x', mode: 'X', permits: 1, limit: 0 }],
  owner: 'o',
  reenters: true,
} as const;

it('an inner entry with maxHold that was released does not end an unlimited outer hold', () => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  const outer = new PendingAcquire(a, entry);
  clock.pass(10);
  a.pool.acquire(acquireParams({ ...entry, options: { holdMsMax: 2_000 } }), (outcome) => {
    a.gateway.cut();
    if (outcome.kind === 'granted') outcome.hold.release(() => {});
  });

  clock.pass(1_500);
  a.gateway.heal();
  // Until after the limit of the inner one.
  clock.pass(5_000);

  expect([outer.hold.isHeld, outer.hold.loss?.reason]).toEqual([true, undefined]);
});

it('a release that overtakes a proclamation is no loss', () => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  const asked = a.acquire('x');
  clock.pass(10);
  const outcomes: string[] = [];

  // The release is executed first, and answered last.
  a.gateway.latencyMs = 5;
  asked.hold.proclaim({ value: 'v', limitMs: 10_000 }, () => {});
  a.gateway.latencyMs = 1;
  asked.hold.release(({ kind }) => outcomes.push(kind));
  a.gateway.latencyMs = 50;
  clock.pass(3);
  a.gateway.latencyMs = 1;
  clock.pass(100);

  expect(outcomes).toEqual(['released']);
});

it('a local turn that begins during jeopardy gets that event before recovered', () => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  a.acquire('warm');
  clock.pass(10);
  a.gateway.losesBeats = true;
  clock.pass(4_500);
  const holds: Hold[] = [];
  const events: string[][] = [[], []];
  for (const seen of events) {
    a.pool.acquireShared(acquireParams(exclusive), (outcome) => {
      if (outcome.kind !== 'granted') return;
      holds.push(outcome.hold);
      outcome.hold.listen({
        jeopardy: () => seen.push('jeopardy'),
        recovered: () => seen.push('recovered'),
        lost() {},
      });
    });
  }
  clock.pass(10);

  holds[0]?.release(() => {});
  clock.pass(10);
  a.gateway.losesBeats = false;
  clock.pass(2_000);

  expect(events[1]).toEqual(['jeopardy', 'recovered']);
});

it('an exception of one listener does not drop the other calls', () => {
  const { clock, process } = simulatedProcesses();
  const [a, b] = [process(), process()];
  b.acquire('z');
  clock.pass(10);
  const [first, , waiting] = [a.acquire('x'), a.acquire('y'), a.acquire('z')];
  clock.pass(10);
  const lost = (): void => {
    throw new Error('a listener');
  };
  first.hold.listen({ jeopardy() {}, recovered() {}, lost });

  expect(() => a.pool.close(() => {})).toThrow('a listener');
  clock.pass(100);

  expect([a.events, waiting.summary]).toEqual([['lost:closed'], 'failed:SHUTTING_DOWN']);
});

it('an election that a listener stops just before its grant is told does not lead for ever', () => {
  const { clock, process, holders } = simulatedProcesses();
  const [a, b] = [process(), process()];
  const [former, other] = [b.acquire('leader'), a.acquire('other')];
  clock.pass(10);
  const seen: string[] = [];
  const loop = new CampaignLoop(
    { request: { kind: 'acquire', name: 'leader', mode: 'X', waits: true }, again: true, retryDelayMs: 100 },
    { pool: a.pool, clock },
    {
      leads: () => void seen.push('leads'),
      stops: () => void seen.push('stops'),
      failed: () => undefined,
      over: () => void seen.push('over'),
    },
  );
  loop.begin();
  other.hold.listen({ jeopardy() {}, recovered: () => loop.stop(), lost() {} });
  clock.pass(10);

  // The grant finds the jump, and waits for the heartbeat that also causes `recovered`.
  clock.jump({ wallMs: 60_000 });
  former.hold.release(() => {});
  clock.pass(30_000);

  expect([seen, holders('leader')]).toEqual([['over'], []]);
});

it('a take-over that waits for the end of a lost hold asks once for each heartbeat', () => {
  const { clock, process } = simulatedProcesses();
  const a = process();
  const asked = new PendingAcquire(a, { ...entry, options: { holdMsMax: 60_000, delayMs: 100 } });
  const submit = a.gateway.submit.bind(a.gateway);
  a.gateway.submit = (request) => void (request.kind !== 'abandon' && submit(request));
  clock.pass(54_100);

  new PendingAcquire(a, { ...exclusive, takesOver: { secret: 'f'.repeat(32), token: undefined } });
  clock.pass(ttlMs / 5);

  expect(asked.hold.loss?.reason).toBe('overdue');
  expect(a.gateway.submitted.filter(({ kind }) => kind === 'take-over')).toHaveLength(2);
});

it.each(['release', 'close'])('%s keeps the lock delay of a hold that became overdue during a block', (call) => {
  const { clock, process } = simulatedProcesses();
  const [a, b] = [process(), process()];
  const asked = new PendingAcquire(a, { ...entry, options: { holdMsMax: 3_000, delayMs: 30_000 } });
  clock.pass(10);
  const next = b.acquire('x');
  clock.pass(10);

  clock.block(2_500);
  if (call === 'release') asked.hold.release(() => {});
  else a.pool.close(() => {});
  clock.pass(1_000);

  expect([asked.hold.loss?.reason, next.summary]).toEqual(['overdue', 'open']);
});
