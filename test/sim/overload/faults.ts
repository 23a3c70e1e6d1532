import { catalogue } from '../world/catalogue.ts';
import { between, type Dose, type Strike } from '../world/fault-plan.ts';
import type { OverloadFault } from './conditions.ts';
import { type OverloadWorld, ttlMs } from './overload-world.ts';
import type { Workload } from './workload.ts';

/** The faults of this layer. Only a long outage or the death of its process may cost a holder its lock. */
export function dosesOf(world: OverloadWorld, workload: Workload): Readonly<Record<OverloadFault, Dose>> {
  const { faults, nodeIds } = world;
  const occupyProcessors = ({ lastsMs }: Strike): void => {
    const ms = lastsMs();
    for (const processor of world.processors.values()) processor.spend(ms);
    faults.after(ms, () => undefined);
  };
  const spike = ({ stream, lastsMs }: Strike): void => {
    workload.load = stream.between(1.5, 2.5);
    faults.after(lastsMs(), () => {
      workload.load = world.conditions.load;
    });
  };
  const reset = (strike: Strike, left = strike.stream.int(1, 4)): void =>
    faults.after(strike.lastsMs(), () => {
      for (const nodeId of nodeIds) catalogue.breakStreams({ ...strike, victim: () => nodeId });
      if (left > 1) reset(strike, left - 1);
    });
  return {
    stalls: { fault: occupyProcessors, lasts: between(2_000, 3_500) },
    spikes: { fault: spike, lasts: between(2_000, 4_000) },
    'killed-leaders': {
      fault: catalogue.crash,
      lasts: between(500, 3_000),
      victim: (stream) => world.leader() ?? stream.pick(nodeIds),
    },
    'short-outages': { fault: catalogue.cutOffClients, lasts: between(1_000, 3_000) },
    'long-outages': { fault: catalogue.cutOffClients, lasts: between(ttlMs + 1_000, ttlMs + 3_000) },
    'slow-disks': { fault: catalogue.slowDownDisks, lasts: between(2_000, 5_000) },
    resets: { fault: reset, lasts: between(100, 800) },
  };
}
