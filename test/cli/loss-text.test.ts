import { expect, it } from 'vitest';
import { whyKilled } from '../../src/cli/run/loss-text.ts';
import { diagnose } from '../../src/session/losses/diagnosis.ts';

it('a command that was killed after a stall gets advice in flags, and none about the event loop', () => {
  const silence = { from: 0, to: 9_000 };
  const stall = { ttlMs: 10_000, silence, acknowledgedAt: 2, loopStalls: [silence] };
  const { text } = diagnose({ ...stall, thread: undefined, suspendedMs: 0, samples: [] });

  const shown = whyKilled(Object({ holds: [{ explainLoss: () => text }] }));

  expect(shown).toBe(': this process did not run for at least 9000 ms. Raise --ttl (10000 ms)');
});
