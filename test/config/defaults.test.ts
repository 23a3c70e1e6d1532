import { expect, it } from 'vitest';
import { fleetTtlMsMax } from '../../src/commands/index.ts';
import { defaultSessionTtlMs } from '../../src/defaults.ts';

it('the default session TTL is one that a fleet allows, which checks only a TTL that is given', () => {
  expect(defaultSessionTtlMs).toBeLessThanOrEqual(fleetTtlMsMax);
});
