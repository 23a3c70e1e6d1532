import { close } from '../combinations/closing.ts';
import { linksOf } from '../sim/world/faults.ts';
import type { Interruption } from './script.ts';
import type { SweepWorld } from './sweep-world.ts';

/** What an interruption waits for. Each of them ends in time, even if the call or the rival is stuck. */
export interface Turns {
  /** Starts the rival's call, and waits until it has settled or is queued. */
  rival(): Promise<void>;
  /** Waits until the call has settled or is queued. */
  caller(): Promise<void>;
}

/** Each lets the rival act once, and ends its faults. */
export const interruptions: Readonly<Record<Interruption, (world: SweepWorld, turns: Turns) => Promise<void>>> = {
  'lost answer': loseAnswer,
  'late request': delayRequest,
  outage: cutOff,
  'grace period': beginGrace,
  return: moveAndReturn,
  restore: restoreElsewhere,
};

const gracePeriod = 20_000;

/** The cluster executes what the caller has sent, and then the rival's call. Only then does the caller move. */
async function loseAnswer(world: SweepWorld, turns: Turns): Promise<void> {
  const { serving } = world.links;
  world.messages.holdBack(world.callerProcess.host, 'to');
  await world.advance(world.whileMs);
  await turns.rival();
  move(world, serving);
  world.messages.deliver('lose');
}

/** The caller's next request stays in the network. It arrives after the caller has moved and the rival has acted. */
async function delayRequest(world: SweepWorld, turns: Turns): Promise<void> {
  const { cluster, links, callerProcess, journal } = world;
  const { serving } = links;
  const packets: (() => void)[] = [];
  if (callerProcess.isNode) world.latePackets = packets;
  else cluster.cutOneWay(callerProcess.host, serving?.split(':')[0] ?? '');
  await world.advance(world.whileMs);
  world.latePackets = undefined;
  move(world, serving);
  await turns.caller();
  await turns.rival();
  journal.note('the late request arrives');
  cluster.heal();
  for (const deliver of packets) deliver();
}

async function cutOff(world: SweepWorld, turns: Turns): Promise<void> {
  const { cluster, callerProcess, conditions } = world;
  const endsAt = world.now + conditions.outageMs;
  world.faults.cut(linksOf(callerProcess.host, [...world.hosts.names, ...cluster.joining]));
  await world.advance(world.whileMs);
  await turns.rival();
  await world.advance(Math.max(0, endsAt - world.now));
  const hasSession = (): boolean =>
    world.history.table.views.sessions().some(({ label }) => label === callerProcess.host);
  await world.until(() => !hasSession(), 10_000);
  world.journal.note('the outage ends');
  cluster.heal();
}

async function beginGrace(world: SweepWorld, turns: Turns): Promise<void> {
  for (const made of world.made) made.mustFinish = made.attempt.finishesInGrace?.() === true;
  close(world, world.callerProcess, gracePeriod);
  await turns.rival();
}

/** Like `lost answer`, but after one page at the next node the client is back at the first, which has seen a part of the read. */
async function moveAndReturn(world: SweepWorld, turns: Turns): Promise<void> {
  const { links } = world;
  const first = links.serving;
  await loseAnswer(world, turns);
  let queries = 0;
  links.onQuery = (kind) => {
    queries += Number(kind !== 'status');
  };
  if (!(await world.until(() => queries >= 2, 5 * world.whileMs))) return;
  world.journal.note(`the caller returns to ${first}`);
  links.leave([...world.cluster.addresses.values()].filter((address) => address !== first));
  await turns.caller();
}

/** The caller is cut off while all disks are lost, and meets a restored cluster whose log is longer than the former one. */
async function restoreElsewhere(world: SweepWorld, turns: Turns): Promise<void> {
  const { cluster, history, journal, callerProcess } = world;
  world.faults.isolate(callerProcess.host);
  const lines = await world.settle(linesOf(world.hosts.node('a').backup()));
  const { index } = history.position;
  for (const process of world.processes.filter(({ isNode }) => isNode)) {
    process.end = 'killed';
    world.faults.crash(process.host);
    process.thread?.application.kill();
    cluster.disks.get(process.host)?.wipe();
  }
  history.beginCluster();
  cluster.isSealed = true;
  await world.replaceEnded();
  const node = world.hosts.node('a');
  await world.settle(node.restore(lines, { wait: false }));
  journal.note('the backup is restored');
  while (history.position.index <= index + 5) await world.settle(node.createLock('filler').use(() => undefined));
  // The rival's former session ends when it follows.
  await world.settle(world.rival.inspect('filler').catch(() => undefined));
  await turns.rival();
  cluster.heal();
}

export async function linesOf(backup: AsyncIterable<string>): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const line of backup) lines.push(line);
  return lines;
}

/** A client leaves its node. An embedded node cannot, so its links break and another node becomes the leader. */
function move(world: SweepWorld, serving: string | undefined): void {
  const { cluster, callerProcess, journal } = world;
  const { host, isNode } = callerProcess;
  journal.note(isNode ? `the links of ${host} break` : `${host} leaves ${serving}`);
  if (!isNode) return world.links.leave(serving === undefined ? [] : [serving]);
  for (const other of cluster.processes.keys()) {
    if (!cluster.isAlive(other) || !cluster.isAlive(host)) continue;
    cluster.breakLink(host, other);
    cluster.breakLink(other, host);
  }
  const leader = world.leader();
  if (leader !== undefined && world.traits.choosesLeader !== true) world.faults.transfer(leader, undefined);
}
