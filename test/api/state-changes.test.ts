import { expect, it } from 'vitest';
import type { ReleaseOutcome } from '../../src/session/index.ts';
import { StateChanges } from '../../src/session/state-changes.ts';
import { simulatedProcesses, ttlMs } from './process.ts';
import { VirtualClock } from './virtual-clock.ts';

it('tells in order, after the outermost change, also what a listener causes', () => {
  const changes = new StateChanges(new VirtualClock());
  const seen: string[] = [];

  changes.make(() => {
    changes.tell(() => {
      changes.make(() => changes.tell(() => seen.push('third')));
      seen.push('first');
    });
    changes.make(() => changes.tell(() => seen.push('second')));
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
