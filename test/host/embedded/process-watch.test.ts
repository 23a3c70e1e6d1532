import { expect, it } from 'vitest';
import { ProcessWatch } from '../../../src/host/embedded/process-watch.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

it('a pause or block of the process is reported with its duration, and short delays are only counted', () => {
  const clock = new VirtualClock();
  const events: string[] = [];
  const quiet = (): void => undefined;
  const warn = (_about: object, text: string): void => void events.push(text);
  const watch = new ProcessWatch({ clock, logger: { debug: quiet, info: quiet, warn, error: quiet }, pauseMs: 1_000 });

  clock.pass(1_000);
  clock.block(700);
  clock.pass(1);
  const early = [...events];
  clock.block(30_000);
  clock.pass(1_000);
  watch.close();
  clock.pass(10_000);

  expect(early).toEqual([]);
  expect(events).toEqual([expect.stringMatching(/^this process did not run for (29|30)\d{3} ms: it was paused, or/)]);
  expect(watch.delays.sumSeconds).toBeGreaterThan(29);
  expect(watch.delays.sumSeconds).toBeLessThan(31);
});
