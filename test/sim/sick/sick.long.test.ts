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

it('among equally slow disks, clients leave only a node whose write has stalled', { timeout }, async () => {
  const { failure, counts } = await simulateSickness(506_082_998);

  expect(failure?.report).toBeUndefined();
  expect(new Map(counts).get('moves from a stalled write among slow disks')).toBeGreaterThan(0);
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
