import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { DelayHistory } from '../../../src/node/health/delay-history.ts';

it('the lasting delay is the eighth longest of the last 32 samples that were not forgotten', async () => {
  const delays = fc.array(fc.nat(5_000), { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(delays, fc.nat(60), (samples, keptFrom) => {
      const history = new DelayHistory();
      for (const [at, ms] of samples.entries()) history.add(ms, at);

      history.forgetBefore(keptFrom);

      const kept = samples.slice(keptFrom).slice(-32);
      expect(history.lastingMs).toBe(kept.sort((one, other) => other - one)[7] ?? 0);
    }),
  );
});
