import { expect, it } from 'vitest';
import { requestOf } from '../../acquire-params.ts';
import { openOn } from '../../node/client.ts';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';

it('after the faults, a sticky hold is released by force if its maxHold is too short for any worker to attach it', () => {
  const drawn = drawNodeConditions(1, { without: nodeFaults, clients: 0, exclusiveOnly: true });
  const simulation = new NodeSimulation({ ...drawn, transfersHolds: true, ttl: 9_000 });
  const { cluster, workers, tickets } = simulation;
  simulation.endWork();
  const leader = cluster.untilReady();
  const [name, secret] = ['lock-1', 'a'.repeat(32)];
  const parts = [{ name, mode: 'X', permits: 1, limit: 0 }] as const;
  const request = requestOf({ name, parts, waits: true, options: { secret, sticky: true, holdMsMax: 1_000 } });
  // This holder never reports the start of its hold, so `maxHold` does not end it.
  const holder = openOn(cluster, leader, 1, { ttlMs: 3_000 });
  cluster.runtime(leader).submit({ ...request, session: holder.session, sequence: 1, mark: 0 });
  simulation.run(10_000, () => holder.ended_ !== undefined);
  expect(simulation.isClear).toBe(false);
  tickets.push({ name, secret, token: 0 });

  workers.get(leader)?.clear(() => simulation.isClear);

  expect(simulation.run(10_000, () => simulation.isClear)).toBe(true);
});
