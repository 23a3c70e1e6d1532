import { describe, expect, it } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import { runWorld } from '../world/run-world.ts';
import { drawMajorityConditions, type MajorityConditions } from './majority-conditions.ts';
import { MajorityRun } from './majority-run.ts';
import { lateGrants, surplusEntries } from './progress-watch.ts';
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

/** Runs a cluster of so many voters whose disks get into this trouble, and returns the counts. No rule or exact bound may be violated. */
async function countsOf(nodes: number, plan: Pick<MajorityConditions, 'trouble' | 'isIdle'>) {
  const drawn = drawMajorityConditions(1, { without: ['members'] });
  const cluster = { ...drawn.cluster, nodes, concurrency: plan.isIdle ? 0 : 1 };
  const conditions = { ...drawn, ...plan, cluster, disturbance: undefined };
  const run = new MajorityRun(conditions);
  const { failure, counts } = await runWorld(run.simulation, { layer: 'sick', options: {}, conditions }, () =>
    run.run(),
  );
  expect(failure?.report).toBeUndefined();
  expect(counts.filter(([event]) => event === lateGrants || event === surplusEntries)).toEqual([]);
  return Object.fromEntries(counts);
}

describe.each(withRepetitions ? [1, 3, 5] : [3])('if the disks of a majority of %i voters', { timeout }, (nodes) => {
  it('pause for 29 s, no lock is lost, and grants resume within 2 s', async () => {
    const counts = await countsOf(nodes, { trouble: { kind: 'paused', ms: 29_000, spreadMs: 500 }, isIdle: false });

    expect(counts).toMatchObject({ 'pauses of disks that must cost no lock': 1, 'grants that were timed': 1 });
  });

  it('pause for 35 s, grants resume as after a failed leader', async () => {
    const counts = await countsOf(nodes, { trouble: { kind: 'paused', ms: 35_000, spreadMs: 0 }, isIdle: false });

    expect(counts).toMatchObject({ 'grants that were timed': 1 });
  });

  it('take 2 s for each write, each busy process gets its grants within 2 s plus six writes', async () => {
    const counts = await countsOf(nodes, { trouble: { kind: 'slow', ms: 40_000, writeMs: 2_000 }, isIdle: false });

    expect(counts['grants that were timed']).toBeGreaterThan(3);
  });

  it('take 2 s for each write, a lock is granted, and the idle cluster then adds no entries', async () => {
    const counts = await countsOf(nodes, { trouble: { kind: 'slow', ms: 70_000, writeMs: 2_000 }, isIdle: true });

    expect(counts).toMatchObject({ 'grants that were timed': 1, 'idle clusters with slow disks': 1 });
  });
});
