import { request } from './requests.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/** How long a planned move of a partition may take, in milliseconds. */
const moveMs = 100;

/** Starts a client that is only a worker of the partitions. */
export function startWorker(world: ScenarioWorld): void {
  if (world.crasher !== undefined) return;
  world.partitions.noteHealthyWorkers();
  request(world, world.startCrasher(), { kind: 'request', role: 0, way: 'partitions', target: 'x' });
}

/** That client ends without a word. It is no fault that could explain anything in another process. */
export async function crashWorker(world: ScenarioWorld): Promise<void> {
  const { journal, partitions, crasher } = world;
  if (crasher === undefined) return;
  const least = world.wasDisturbed ? undefined : partitions.leastServed;
  if (least !== undefined) {
    journal.count('share is checked in a crash loop');
    if (!(await world.until(() => partitions.served >= least, moveMs)))
      journal.violate('more-than-a-share', `healthy workers serve ${partitions.served} partitions, not ${least}`);
  }
  journal.note(`${crasher.name} crashes`);
  journal.count(partitions.isOwner(crasher) ? 'worker crashes with partitions' : 'worker crashes without partitions');
  world.killCrasher();
}
