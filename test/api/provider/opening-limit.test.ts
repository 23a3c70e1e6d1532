import { expect, it } from 'vitest';
import { limitOpening } from '../../../src/platform/index.ts';
import { VirtualClock } from '../virtual-clock.ts';

const opening = (readyTimeout: number) => {
  const clock = new VirtualClock();
  const outcomes: string[] = [];
  const ignore = (): void => undefined;
  const logger = { debug: ignore, info: (_: object, text: string) => outcomes.push(text), warn: ignore, error: ignore };
  const reason = (ms: number): Error => new Error(`not ready after ${ms} ms: b is missing`);
  const timer = limitOpening({ clock, logger, readyTimeout, label: 'a', reason }, ({ message }) =>
    outcomes.push(message),
  );
  return { clock, outcomes, timer };
};

it('a call that waits for its cluster reports the cause after five seconds, and finally fails', () => {
  const { clock, outcomes } = opening(30_000);

  clock.pass(4_900);
  expect(outcomes).toEqual([]);
  clock.pass(60_000);

  expect(outcomes).toEqual([
    'not ready after 5000 ms: b is missing; still trying, for up to 30000 ms',
    'not ready after 30000 ms: b is missing',
  ]);
});

it('a call that is abandoned sooner reports the cause only once, and a finished call reports nothing', () => {
  const short = opening(1_000);
  const ended = opening(30_000);

  short.clock.pass(60_000);
  ended.timer.cancel();
  ended.clock.pass(60_000);

  expect(short.outcomes).toEqual(['not ready after 1000 ms: b is missing']);
  expect(ended.outcomes).toEqual([]);
});
