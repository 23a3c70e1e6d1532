import { describe, expect, it } from 'vitest';
import { drawSickConditions } from './sick-conditions.ts';
import { simulateSickness } from './simulate.ts';

/** The duration depends only on the machine. */
const timeout = 3_600_000;

// `npm run sim -- --layer sick` runs more seeds, with all sicknesses.
describe('healthy processes keep their locks, and are soon served at normal speed', { timeout }, () => {
  it.each([
    { seed: 36, role: 'leader', sickness: 'no-outbound' },
    { seed: 26, role: 'follower', sickness: 'low-disk' },
  ] as const)('beside a $role with the sickness $sickness', async ({ seed, ...overrides }) => {
    const { failure, counts } = await simulateSickness(seed, overrides);

    expect(failure?.report).toBeUndefined();
    expect(new Map(counts).get('pairs that were timed')).toBeGreaterThan(0);
  });
});

it('clients keep to their budget of moves and dials if all disks are equally slow', { timeout }, async () => {
  const seed = 96;
  const options = { role: 'all' } as const;
  // Each result is late for a client, and no other node would be quicker.
  expect(drawSickConditions(seed, options).sickness).toEqual({ kind: 'slow-disk', writeMs: 388, share: 1 });

  const { failure } = await simulateSickness(seed, options);

  expect(failure?.report).toBeUndefined();
});

it('leadership stays if all nodes are throttled in a cycle of just over a heartbeat interval', {
  timeout,
}, async () => {
  const seed = 720_000_182;
  expect(drawSickConditions(seed, {})).toMatchObject({ role: 'all', sickness: { runMs: 6, waitMs: 112 } });

  const { failure, counts } = await simulateSickness(seed);

  expect(failure?.report).toBeUndefined();
  expect(new Map(counts).get('transfers for sickness')).toBeUndefined();
});
