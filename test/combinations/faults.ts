import type { Delivery, Fault, Host } from './steps.ts';
import type { World } from './world.ts';

/**
 * A suspend lasts at least so long, which is more than the session margin. Several shorter ones could add up unnoticed,
 * which docs/guarantees.md allows.
 */
const suspendMsMin = 450;

/** Causes or ends a fault. Returns a promise only if time passes, so that the next step follows in the same turn. */
export function disturb(world: World, step: Fault): Promise<void> | undefined {
  const { cluster, journal } = world;
  switch (step.kind) {
    case 'deliver':
      return void deliver(world, step.what);
    case 'heal':
      return void heal(world);
    case 'resume':
      return void resume(world);
    case 'restart':
      return recover(world);
    case 'split nodes':
      journal.step('the nodes are cut off from each other');
      journal.count('fault: split nodes');
      world.wasDisturbed = true;
      heal(world);
      cluster.partition(...cluster.nodeIds.map((id) => [id]));
      world.isPartitioned = true;
      return undefined;
    default:
      return disturbHost(world, step);
  }
}

/** Ends all faults, and replaces the processes that have ended. */
export function recover(world: World): Promise<void> {
  heal(world);
  resume(world);
  deliver(world, 'all');
  return world.replaceEnded();
}

function disturbHost(world: World, step: Extract<Fault, { readonly host: Host }>): Promise<void> | undefined {
  const { cluster, journal } = world;
  const process = world.processAt(step.host);
  const { host, name } = process;
  if (process.end !== undefined || (step.kind === 'kill' && !process.isNode)) return undefined;
  const detail = 'direction' in step ? ` messages ${step.direction}` : 'ms' in step ? ` by ${step.ms} ms at` : '';
  journal.step(`${step.kind}${detail} ${name}`);
  journal.count(`fault: ${step.kind}`);
  world.wasDisturbed = true;
  switch (step.kind) {
    case 'hold back':
      return void world.messages.holdBack(host, step.direction);
    case 'jump clock':
      if (world.holds.some((hold) => hold.process === process && hold.isInUse))
        journal.count('clock jumps under a hold');
      return void cluster.jumpClock(host, step.ms);
    case 'isolate':
      world.isPartitioned = true;
      return void cluster.isolate(host);
    case 'kill':
      process.resume();
      process.end = 'killed';
      return void cluster.kill(host);
    default:
      process.stop(step.kind);
      return step.kind === 'suspend' ? cluster.advance(suspendMsMin) : undefined;
  }
}

function deliver({ journal, messages }: World, what: Delivery): void {
  if (!messages.isHolding) return;
  journal.step(what === 'lose' ? 'messages between nodes are lost, others are delivered' : `deliver ${what}`);
  const count = messages.deliver(what);
  if (what === 'one' && count > 0) journal.count('single message delivered');
  if (what === 'all' && count > 2) journal.count('three messages in one turn');
}

function heal(world: World): void {
  if (!world.isPartitioned) return;
  world.journal.step('heal');
  world.isPartitioned = false;
  world.cluster.heal();
}

function resume({ journal, processes }: World): void {
  for (const process of processes.filter(({ isStopped }) => isStopped)) {
    journal.step(`resume ${process.name}`);
    process.resume();
  }
}
