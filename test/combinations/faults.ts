import { linksOf } from '../sim/world/faults.ts';
import type { Process, Stop } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import type { Delivery, Fault, Host } from './steps.ts';

/**
 * A suspend lasts at least so long, which is more than the session margin. Several shorter ones could add up unnoticed,
 * which docs/guarantees.md allows.
 */
const suspendMsMin = 450;

const needThreads: readonly Fault['kind'][] = ['block', 'block at grant', 'pause thread', 'end thread'];

/** Causes or ends a fault. Returns a promise only if time passes, so that the next step follows in the same turn. */
export function disturb(world: ScenarioWorld, step: Fault): Promise<void> | undefined {
  const { journal } = world;
  switch (step.kind) {
    case 'deliver':
      deliver(world, step.what);
      return step.endsBlocks && void resume(world, ['block']);
    case 'heal':
      return void heal(world);
    case 'resume':
      return void resume(world);
    case 'resume threads':
      return void resume(world, ['pause thread', 'suspend']);
    case 'restart':
      return recover(world);
    case 'split nodes':
      journal.note('the nodes are cut off from each other');
      journal.count('fault: split nodes');
      world.hadFaults = true;
      heal(world);
      for (const nodeId of world.nodeIds) world.faults.isolate(nodeId);
      world.isPartitioned = true;
      return undefined;
    default:
      return disturbHost(world, step);
  }
}

/** Ends all faults, and replaces the processes that have ended. */
export async function recover(world: ScenarioWorld): Promise<void> {
  heal(world);
  resume(world);
  deliver(world, 'all');
  // A node can start again only when its application has noticed the end of the thread.
  if (world.processes.some(({ thread, end }) => thread?.hasEnded && end === undefined)) await world.advance(0);
  await world.replaceEnded();
}

function disturbHost(world: ScenarioWorld, step: Extract<Fault, { readonly host: Host }>): Promise<void> | undefined {
  const { journal } = world;
  const process = world.processAt(step.host);
  const { host, name } = process;
  if (process.end !== undefined || (step.kind === 'kill' && !process.isNode)) return undefined;
  if (needThreads.includes(step.kind) && process.thread?.hasEnded !== false) return undefined;
  const detail = 'direction' in step ? ` messages ${step.direction}` : 'ms' in step ? ` by ${step.ms} ms at` : '';
  journal.note(`${step.kind}${detail} ${name}`);
  journal.count(`fault: ${step.kind}`);
  if (step.kind === 'block' || step.kind === 'block at grant') world.hadBlocks = true;
  else world.hadFaults = true;
  switch (step.kind) {
    case 'block at grant':
      return void blockAtGrant(world, process);
    case 'end thread':
      return void endThread(world, process);
    case 'hold back':
      return void world.messages.holdBack(host, step.direction);
    case 'jump clock':
      if (world.holds.some((hold) => hold.process === process && hold.isInUse))
        journal.count('clock jumps under a hold');
      if (step.ms > 0) process.jumpedAtMs = world.now;
      return void world.hosts.clock(host).stepWall(step.ms);
    case 'disconnect':
      world.isPartitioned = true;
      if (!process.isNode) world.sessions.disconnect(host);
      return void world.proxy.reset(host);
    case 'isolate':
      world.isPartitioned = true;
      world.isolated.add(host);
      return void world.faults.cut(linksOf(host, world.hosts.names));
    case 'kill':
      process.resume();
      process.end = 'killed';
      process.thread?.application.kill();
      return void world.faults.crash(host);
    default:
      if (step.kind === 'suspend' && process.isBlocked) journal.count('suspend in a block');
      if (step.kind === 'suspend') process.jumpedAtMs = world.now;
      process.stop(step.kind);
      return step.kind === 'suspend' ? world.advance(suspendMsMin) : undefined;
  }
}

function blockAtGrant({ journal }: ScenarioWorld, process: Process): void {
  const { thread } = process;
  if (thread === undefined) return;
  thread.onSubmitted = ({ kind }) => {
    if (kind !== 'begun') return;
    thread.onSubmitted = () => undefined;
    journal.note(`block ${process.name}`);
    process.stop('block');
  };
}

function endThread({ journal, holds }: ScenarioWorld, process: Process): void {
  if (process.isBlocked) journal.count('thread ends in a block');
  const noticed = (): void => {
    process.end ??= 'killed';
  };
  process.thread?.crash(noticed, () => {
    const kept = holds.find((hold) => hold.process === process && hold.isInUse);
    if (kept !== undefined) journal.violate('hidden-loss', `${kept.name} is not lost with its thread`);
    void process.provider.close();
  });
}

function deliver({ journal, messages }: ScenarioWorld, what: Delivery): void {
  if (!messages.isHolding) return;
  journal.note(what === 'lose' ? 'messages between nodes are lost, others are delivered' : `deliver ${what}`);
  const count = messages.deliver(what);
  if (what === 'one' && count > 0) journal.count('single message delivered');
  if (what === 'all' && count > 2) journal.count('three messages in one turn');
}

function heal(world: ScenarioWorld): void {
  if (!world.isPartitioned) return;
  world.journal.note('heal');
  world.isPartitioned = false;
  world.isolated.clear();
  world.cluster.heal();
  world.proxy.heal();
  world.sessions.reconnect();
}

function resume({ journal, processes }: ScenarioWorld, stops?: readonly Stop[]): void {
  for (const process of processes) {
    if (stops === undefined && process.thread !== undefined) process.thread.onSubmitted = () => undefined;
    if (process.resume(stops)) journal.note(`resume ${process.name}${stops ? ` after ${stops.join(' or ')}` : ''}`);
  }
}
