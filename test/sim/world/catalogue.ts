import type { NodeClock } from '../../../src/testing/index.ts';
import { drawMajority, drawSpreadMs } from '../disk-majority.ts';
import { allShapes, linksCut } from '../partitions.ts';
import { drawSickness, sicknessKinds } from '../sickness.ts';
import type { Dose, Strike } from './fault-plan.ts';
import type { Application } from './fault-target.ts';
import { linksOf } from './faults.ts';
import type { World } from './world.ts';

/** The random faults that apply to any world. A layer says how often each strikes, for how long, and at whom. */
export const catalogue = {
  crash: atVictim(({ world, lastsMs }, nodeId) => world.faults.crash(nodeId, lastsMs)),
  stop: atVictim(({ world, lastsMs }, nodeId) => world.faults.stop(nodeId, lastsMs)),
  crashOrStop: atVictim(({ world, stream, lastsMs }, nodeId) =>
    world.faults[stream.chance(0.5) ? 'stop' : 'crash'](nodeId, lastsMs),
  ),
  crashSome,
  pause: atVictim((strike, nodeId) => halt(strike, 'pause', machineOf(strike, nodeId, strike.stream))),
  suspend: atVictim((strike, nodeId) => halt(strike, 'suspend', machineOf(strike, nodeId))),
  freeze,
  blockSide,
  stepClock: atVictim(stepClock),
  partition,
  resetLink,
  blockConnections: atVictim(blockConnections),
  blockDialling: atVictim(blockDialling),
  breakStreams: atVictim(breakStreams),
  cutOffClients,
  acceptSlowly: atVictim(acceptSlowly),
  stall: atVictim(stall),
  stallFollowers,
  slowDownDisks,
  pauseMajority,
  slowDownMajority,
  hangReads: atVictim(hangReads),
  infect: atVictim(infect),
  transfer,
} satisfies Record<string, Dose['fault']>;

/** With the fault `disconnects`, a proxy keeps resetting clients that wait in a queue. */
export function disconnectWaiters(world: World, meanPauseMs: number): void {
  if (world.has('disconnects'))
    world.faults.onEnd.push(world.proxy.resetAtRandom(world.stream('resets of clients'), meanPauseMs));
}

/** A fault that needs a node, and does nothing if there is none. */
export function atVictim(act: (strike: Strike, nodeId: string) => void): Dose['fault'] {
  return (strike) => {
    const nodeId = strike.victim();
    if (nodeId !== undefined) act(strike, nodeId);
  };
}

interface Target {
  readonly name: string;
  readonly clocks: readonly NodeClock[];
}

const lasting = (what: string, ms: number): string => `${what} for ${(ms / 1_000).toFixed(1)} s`;

/** That of the node, or sometimes that of a remote client. */
function machineOf({ world, clientShare }: Strike, nodeId: string, stream = world.faults.clientStream): Target {
  const { clients } = world;
  if (clients.length === 0 || !stream.chance(clientShare)) return { name: nodeId, clocks: world.clocksOf(nodeId) };
  const { name, clock } = stream.pick(clients);
  return { name, clocks: [clock] };
}

function runningApplication({ world, stream }: Strike): Application | undefined {
  const running = [...world.applications.values()].filter(({ isAlive, clock }) => isAlive && !clock.isStopped);
  return running.length === 0 ? undefined : stream.pick(running);
}

/** Mostly one node, and sometimes a majority or all. */
function crashSome({ world: { nodeIds, faults }, stream, victim, lastsMs }: Strike): void {
  const [kind, one] = [stream.unit(), victim()];
  const majority = nodeIds.slice(0, Math.ceil((nodeIds.length + 1) / 2));
  const victims = kind < 0.08 ? nodeIds : kind < 0.2 ? majority : one === undefined ? [] : [one];
  for (const nodeId of victims) faults.crash(nodeId, lastsMs);
}

function halt({ world, lastsMs }: Strike, how: 'pause' | 'suspend', { name, clocks }: Target): void {
  // A shorter suspend is not detected as a jump, and would use up the margin for different clock rates.
  const ms = (how === 'suspend' ? 1.3 * Math.max(200, world.ttlMs / 10) : 0) + lastsMs();
  world.count(`${how}s`, lasting(name, ms));
  world.faults.halt(how, clocks, ms);
}

/** Stops a virtual machine with all its clocks, as a host does to move it. Mostly its time of day is corrected afterwards. */
function freeze(strike: Strike): void {
  const { world, stream, lastsMs } = strike;
  const { name, clock } = runningApplication(strike) ?? {};
  if (clock === undefined) return;
  const ms = lastsMs();
  world.count('pauses', lasting(`${name} with all its clocks`, ms));
  world.faults.halt('freeze', [clock], ms);
  world.faults.after(ms, () => {
    if (stream.chance(0.6)) world.time.at(stream.exponential(world.ttlMs / 4), () => clock.stepWall(ms));
  });
}

/** Blocks an application, or pauses its thread. The other side goes on. */
function blockSide(strike: Strike): void {
  const { world, stream, lastsMs } = strike;
  const { name = '', thread } = runningApplication(strike) ?? {};
  if (thread === undefined) return;
  const [isBlock, ms] = [stream.chance(0.75), lastsMs()];
  world.count(isBlock ? 'blocked applications' : 'paused threads', lasting(name, ms));
  world.faults.block([isBlock ? thread.application : thread.clock], ms);
}

function stepClock(strike: Strike, nodeId: string): void {
  const { name, clocks } = machineOf(strike, nodeId);
  const ms = strike.stream.between(-3_600_000, 3_600_000);
  strike.world.count('clock steps', `${name} by ${ms.toFixed(0)} ms`);
  for (const clock of clocks) clock.stepWall(ms);
}

/** Of any shape, among nodes and clients. A quarter of them come and go up to five times. */
function partition({ world, stream, victim, lastsMs }: Strike): void {
  const { cluster, faults } = world;
  const ms = lastsMs();
  const hosts = [...world.nodeIds, ...world.clients.map(({ name }) => name)];
  const links = linksCut(stream, { hosts, one: victim() ?? stream.pick(hosts), shapes: allShapes });
  const flaps = stream.chance(0.25) ? stream.int(2, 5) : 1;
  if (links.length > 0)
    world.count(
      'partitions',
      lasting(`${links.map((link) => link.join('>')).join(' ')}, ${flaps} times`, (0.7 * ms) / flaps),
    );
  for (let flap = 0; flap < flaps; flap += 1) {
    faults.after((ms * flap) / flaps, () => {
      for (const [from, to] of links) {
        faults.cut([[from, to]]);
        if (cluster.isAlive(from) && stream.chance(0.3)) cluster.breakLink(from, to);
      }
    });
    faults.after((ms * (flap + 0.7)) / flaps, () => faults.mend(links));
  }
}

/** A link between two nodes breaks, and sometimes the streams of clients with it. */
function resetLink(strike: Strike): void {
  const { world, stream } = strike;
  const [from, to] = [stream.pick(world.nodeIds), stream.pick(world.nodeIds)];
  if (!world.cluster.isAlive(from)) return;
  if (world.cluster.breakLink(from, to)) world.count('broken links', `${from}>${to}`);
  if (world.faults.clientStream.chance(0.3)) breakStreams(strike, from);
}

function breakStreams({ world }: Strike, nodeId: string): void {
  if (world.cluster.isAlive(nodeId) && world.cluster.breakStreams(nodeId)) world.count('broken streams', nodeId);
}

/** In one or both directions: the connection for log entries, that for heartbeats, or log entries on any connection. */
function blockConnections({ world, stream, lastsMs }: Strike, from: string): void {
  const path = stream.pick(['bulk', 'control', 'log'] as const);
  const isMutual = stream.chance(0.5);
  const others = world.nodeIds.filter((id) => id !== from && stream.chance(0.7));
  const [links, ms] = [linksOf(from, others), lastsMs()];
  for (const to of others)
    world.count('blocked connections', lasting(`${path} of ${from}${isMutual ? '<' : ''}>${to}`, ms));
  world.faults.cut(
    links.filter(([sender]) => isMutual || sender === from),
    undefined,
    path,
  );
  world.faults.after(ms, () => world.faults.mend(links, path));
}

/** Some or all peers cannot dial the node. The connections that it opens itself work. */
function blockDialling({ world, stream, lastsMs }: Strike, to: string): void {
  const others = world.nodeIds.filter((id) => id !== to && stream.chance(0.8));
  const ms = lastsMs();
  if (to === world.leader() && others.length > 0) world.count('leaders that cannot be dialled');
  world.journal.note(lasting(`${others.join(' ')} cannot dial ${to}`, ms));
  world.faults.cut(
    others.map((from) => [from, to]),
    ms,
    'dial',
  );
}

/** Either their connections break and new ones are refused, or the network falls silent. */
function cutOffClients(strike: Strike): void {
  const { clients, faults, proxy, nodeIds, journal } = strike.world;
  const [ms, areRefused] = [strike.lastsMs(), strike.stream.chance(0.6)];
  journal.count('outages of all clients', lasting(areRefused ? 'clients are refused' : 'clients get no answer', ms));
  for (const { name } of clients) {
    if (areRefused) proxy.refuse(name);
    else faults.isolate(name, ms);
  }
  if (!areRefused) return;
  for (const nodeId of nodeIds) breakStreams(strike, nodeId);
  faults.after(ms, () => proxy.heal());
}

/** One node or all are slow to accept, and strangers may fill their queues. Mostly their clients must connect again. */
function acceptSlowly(strike: Strike, victim: string): void {
  const { world, stream, lastsMs } = strike;
  const ms = lastsMs();
  for (const nodeId of stream.chance(0.5) ? world.nodeIds : [victim]) {
    const strangers = stream.pick([0, 10, 50, 511]);
    const turnMs = stream.logUniform(1_000, 10_000) / Math.max(10, strangers);
    const detail = `${nodeId} with turns of ${turnMs.toFixed(0)} ms and ${strangers} strangers`;
    world.count('nodes that are slow to accept', lasting(detail, ms));
    world.faults.acceptSlowly(nodeId, turnMs, ms);
    if (!world.cluster.isAlive(nodeId)) continue;
    const queue = world.cluster.queue(nodeId);
    while (queue.length < strangers) queue.add(() => undefined);
    if (stream.chance(0.7)) breakStreams(strike, nodeId);
  }
}

function stall({ world, lastsMs }: Strike, nodeId: string): void {
  const ms = lastsMs();
  world.count('stalls', lasting(nodeId, ms));
  world.count(world.cluster.runtime(nodeId).status().role === 'learner' ? 'stalls without a vote' : 'stalls of voters');
  world.faults.stall(nodeId, ms);
}

/** They still confirm their leader, so heartbeats are acknowledged while nothing is committed. A single node stalls itself. */
function stallFollowers({ world, lastsMs }: Strike): void {
  const [{ nodeIds }, leader, ms] = [world, world.leader(), lastsMs()];
  world.count(ms > world.ttlMs ? 'stalls of over a TTL' : 'short stalls', lasting('followers', ms));
  for (const nodeId of nodeIds) if (nodeId !== leader || nodeIds.length === 1) world.faults.stall(nodeId, ms);
}

function slowDownDisks({ world, stream, lastsMs }: Strike): void {
  const [writeMs, ms] = [stream.logUniform(100, 800), lastsMs()];
  world.count('slowdowns of all disks', lasting(`writes take ${writeMs.toFixed(0)} ms`, ms));
  for (const nodeId of world.nodeIds) world.faults.slowDown(nodeId, writeMs, ms);
}

/** The disks of a majority stand still, as when they share a storage system. */
function pauseMajority({ world, stream, victim, lastsMs }: Strike): void {
  const spreadMs = drawSpreadMs(stream, world.cluster.timings.electionTimeoutMs);
  const nodeIds = drawMajority(stream, world.nodeIds, victim());
  world.faults.pauseDisks(new Map(nodeIds.map((nodeId) => [nodeId, stream.between(0, spreadMs)])), lastsMs());
}

function slowDownMajority({ world, stream, victim, lastsMs }: Strike): void {
  const [writeMs, ms] = [world.cluster.timings.electionTimeoutMs * stream.between(0.3, 4), lastsMs()];
  const nodeIds = drawMajority(stream, world.nodeIds, victim());
  world.count('slow majorities of disks', lasting(`writes of ${nodeIds.join(' ')} take ${writeMs.toFixed(0)} ms`, ms));
  for (const nodeId of nodeIds) world.faults.slowDown(nodeId, writeMs, ms);
}

/** On one node or all. A leader reads to send a snapshot, and a follower to load one. */
function hangReads({ world, stream, lastsMs }: Strike, victim: string): void {
  const [nodeIds, ms] = [stream.chance(0.5) ? world.nodeIds : [victim], lastsMs()];
  world.journal.note(lasting(`reads of ${nodeIds.join(' ')} hang`, ms));
  for (const nodeId of nodeIds) world.faults.hangReads(nodeId, ms);
}

function infect({ world, stream, lastsMs }: Strike, nodeId: string): void {
  const { sickMachines, endAt } = world.faults;
  const sickness = drawSickness(stream, stream.pick(sicknessKinds), world.cluster.timings.electionTimeoutMs);
  const ms = Math.min(lastsMs(), endAt - 1 - world.now);
  if (ms <= 0 || sickMachines.sicknessOf(nodeId) !== undefined) return;
  world.count(`sickness: ${sickness.kind}`, lasting(`${nodeId} with ${JSON.stringify(sickness)}`, ms));
  if (nodeId === world.leader()) world.count('sick leaders');
  sickMachines.infect(nodeId, sickness, ms);
}

/** An operator asks the node for any successor, or for none in particular. */
function transfer({ world: { cluster, nodeIds, faults }, stream, victim }: Strike): void {
  const at = victim();
  const to = stream.chance(0.5) ? stream.pick(nodeIds) : undefined;
  if (at === undefined || !cluster.isAlive(at) || cluster.clock(at).isStopped) return;
  const { leader, term } = cluster.runtime(at).status();
  if (leader !== undefined && leader !== to) faults.transfer(at, to, term);
}
