import type { RandomStream } from '../../../src/testing/index.ts';
import { drawMajority } from '../disk-majority.ts';
import { requestChange } from '../nodes/member-requests.ts';
import { NodeNemesis } from '../nodes/nemesis.ts';
import { NodeSimulation } from '../nodes/node-simulation.ts';
import { Recovery } from '../nodes/recovery.ts';
import { pauseMsMax } from '../nodes/stalled-leaders.ts';
import type { Worker } from '../nodes/worker.ts';
import { stopMs } from './disturbances.ts';
import { type DiskTrouble, type Disturbance, grantMsMaxFor, type MajorityConditions } from './majority-conditions.ts';
import { Probe } from './probe.ts';
import { ProgressWatch } from './progress-watch.ts';
import { ServiceOracle } from './service-oracle.ts';
import { settleMs } from './sick-conditions.ts';

type Trouble<Kind> = Extract<DiskTrouble, { kind: Kind }>;

/** If the disks pause within this time of each other, the leader must stay. */
const togetherMs = 500;

/** A leader that has stayed grants within this time after the pause. */
const resumeMs = 2_000;

/** This long after its disk has paused, a busy leader has noticed that, and takes no more requests. */
const noticeMs = 2_500;

/** A stalled leader may test the other disks with an empty entry, and so may a transfer. */
const testEntriesMax = 2;

/** If no write takes this long, sessions outlast a change of the leader. */
const quickWriteMs = 900;

/** The pauses between the pairs of a probe. The longer one outlasts each run. */
const pausesMs = { busy: 350, idle: 1e9 };

/** The disks of a majority pause or get slow, perhaps something else happens meanwhile, and the cluster recovers. */
export class MajorityRun {
  readonly simulation: NodeSimulation;
  readonly #conditions: MajorityConditions;
  readonly #stream: RandomStream;
  readonly #service: ServiceOracle;
  readonly #progress: ProgressWatch;
  readonly #voters: readonly string[];
  readonly #probes: Probe[] = [];
  /** Hosts that a disturbance has hit, and whose service is not judged any more. */
  readonly #victims = new Set<string>();
  /** Whether the guarantees allow the loss of locks for the rest of the trouble. */
  #mayLoseLocks = false;
  #endsAt = 0;

  constructor(conditions: MajorityConditions) {
    const simulation = new NodeSimulation(conditions.cluster);
    const { time, journal, ttlMs } = simulation;
    simulation.stopMs = stopMs;
    this.simulation = simulation;
    this.#conditions = conditions;
    this.#stream = simulation.stream('sick disks');
    this.#voters = Object.keys(simulation.cluster.members);
    const count = (event: string): void => simulation.count(event);
    this.#service = new ServiceOracle({ time, journal, rules: ['H1', 'H2', 'H3'], ttlMs, count });
    this.#progress = new ProgressWatch(time, journal);
  }

  async run(): Promise<void> {
    const { simulation } = this;
    const { healthyMs, trouble, disturbance } = this.#conditions;
    const nemesis = new NodeNemesis(simulation);
    await simulation.expectNone('L1', 60_000, () => this.#voters.filter((id) => !simulation.areReady([id])));
    await simulation.leadership.awaitRest();
    for (const worker of simulation.workers.values()) {
      if (worker.isRemote || this.#voters.includes(worker.name)) this.#startProbe(worker);
    }
    this.#watchFor(healthyMs);
    if (disturbance !== undefined) simulation.time.at(disturbance.afterMs, () => this.#disturb(disturbance));
    if (trouble.kind === 'paused') this.#pause(trouble);
    else this.#slowDown(trouble);
    this.#watchFor(settleMs + 5_000);
    if (simulation.journal.violations.size > 0) return;
    for (const probe of this.#probes) probe.stop();
    nemesis.stop();
    simulation.endWork();
    await new Recovery(simulation, nemesis).check();
  }

  #pause({ ms, spreadMs }: Trouble<'paused'>): void {
    const { simulation } = this;
    const { isIdle, cluster, disturbance } = this.#conditions;
    const nodeIds = drawMajority(this.#stream, this.#voters, simulation.leader());
    const delays = new Map(nodeIds.map((nodeId) => [nodeId, this.#stream.between(0, spreadMs)]));
    const lastMs = Math.max(...delays.values());
    const mustStay = spreadMs <= togetherMs && !removesNode(disturbance);
    this.#mayLoseLocks = !mustStay || ms >= pauseMsMax;
    this.#endsAt = simulation.now + lastMs + ms;
    simulation.faults.pauseDisks(delays, ms);
    this.#watchFor(lastMs);
    if (isIdle) this.#probes.at(-1)?.startPair();
    this.#watchFor(noticeMs);
    if (mustStay && disturbance === undefined) this.#progress.limitLog(this.#lastIndex(), testEntriesMax);
    // The disk that has paused first also works again first.
    this.#watchFor(this.#endsAt - lastMs - simulation.now);
    this.#progress.liftLogLimit();
    this.#watchFor(this.#endsAt - simulation.now);
    if (!this.#mayLoseLocks) {
      simulation.count('pauses of disks that must cost no lock');
      this.#progress.expectEachGrant(resumeMs);
    }
    if (this.#probes.some(({ awaitsGrant }) => awaitsGrant) || !isIdle)
      this.#progress.expectGrant(this.#mayLoseLocks ? grantMsMaxFor(cluster.disk.delay, cluster) : resumeMs);
  }

  #slowDown({ ms, writeMs }: Trouble<'slow'>): void {
    const { simulation } = this;
    const { isIdle, cluster, disturbance } = this.#conditions;
    const grantMs = grantMsMaxFor(writeMs, cluster);
    const isQuick = writeMs < quickWriteMs && this.#voters.length > 1;
    this.#mayLoseLocks = removesNode(disturbance) && !isQuick;
    this.#endsAt = simulation.now + ms;
    for (const nodeId of drawMajority(this.#stream, this.#voters, undefined)) {
      simulation.journal.note(nodeId, `GETS A SLOW DISK with writes of ${writeMs} ms`);
      simulation.faults.sickMachines.infect(nodeId, { kind: 'slow-disk', writeMs, share: 1 }, ms);
    }
    // Between two grants, a process waits for a release and an acquire, of three writes each.
    if (!mayElect(disturbance)) this.#progress.expectGrant(resumeMs + (isIdle ? 3 : 6) * writeMs, { repeats: !isIdle });
    // A process that hears nothing for a second keeps further calls back until its earlier ones are answered.
    if (!mayElect(disturbance)) this.#progress.expectEachGrant(resumeMs + 6 * writeMs);
    if (isIdle) {
      this.#probes.at(-1)?.startPair();
      // For the grant, and for the release.
      this.#watchFor(grantMs);
      this.#progress.limitLog(this.#lastIndex(), 0);
      simulation.count('idle clusters with slow disks');
    }
    this.#watchFor(this.#endsAt - simulation.now);
    this.#progress.liftLogLimit();
  }

  #disturb({ kind, hitsLeader, isBrief }: Disturbance): void {
    const { simulation } = this;
    const { faults } = simulation;
    const anybody = this.#stream.pick(this.#voters);
    const leader = simulation.leader() ?? anybody;
    if (kind === 'transfers') return faults.transfer(leader, anybody === leader ? undefined : anybody);
    if (kind === 'forced-releases') return this.#forceRelease();
    if (kind === 'members') return this.#changeMembers(leader, anybody);
    const victim = hitsLeader ? leader : this.#stream.pick(this.#voters.filter((id) => id !== leader));
    const briefMs = this.#stream.logUniform(200, 3_000);
    const awayMs = (): number => (isBrief ? briefMs : Math.max(0, this.#endsAt - simulation.now));
    this.#victims.add(victim);
    if (kind === 'kills') return faults.crash(victim, awayMs);
    if (kind === 'stops') return simulation.cluster.clock(victim).deliver(() => faults.stop(victim, awayMs));
    simulation.count('partitions', victim);
    faults.isolate(victim, awayMs());
  }

  /** Its holder goes on sending heartbeats, none of which may be acknowledged once any node has executed the release (O13). */
  #forceRelease(): void {
    const holder = this.#stream.pick(this.#probes);
    const operator = this.simulation.workers.get(this.#stream.pick(this.#probes).name);
    this.#victims.add(holder.name);
    operator?.clock.deliver(() => operator.forceRelease(holder.keptName));
  }

  /** Gives a vote to the spare machine, or takes that of a follower. The recovery undoes the latter. */
  #changeMembers(leader: string, anybody: string): void {
    const { simulation } = this;
    const isDemoted = anybody !== leader && this.#stream.chance(0.5);
    const nodeIds = isDemoted ? [anybody] : simulation.nodeIds.slice(-1);
    const change = { kind: 'add', nodeIds, role: isDemoted ? 'standby' : 'voter' } as const;
    simulation.journal.note(leader, 'is asked', change);
    simulation.cluster.clock(leader).deliver(() => requestChange(simulation, change, { at: leader }));
  }

  #watchFor(ms: number): void {
    const { simulation } = this;
    const watch = (): boolean => {
      if (simulation.now <= this.#endsAt) {
        if (this.#mayLoseLocks) this.#service.lacksMajority();
        else this.#service.disturbed();
      }
      this.#service.checkPairs();
      this.#progress.check(this.#lastIndex());
      return false;
    };
    simulation.run(ms, watch);
  }

  #lastIndex(): number {
    return Math.max(...[...this.simulation.observers.values()].map(({ lastIndex }) => lastIndex));
  }

  #startProbe(worker: Worker): void {
    const probe = new Probe(worker, {
      oracle: this.#service,
      stream: this.#stream,
      id: this.#probes.length,
      pauseMs: this.#conditions.isIdle ? pausesMs.idle : pausesMs.busy,
      isFirstPairSlower: false,
      isHealthy: () => !this.#victims.has(worker.name),
      toleratedMs: () => undefined,
      beganAcquire: (each) => this.#progress.beganAcquire(each),
      granted: () => this.#progress.granted(),
    });
    this.#probes.push(probe);
    probe.start();
  }
}

/** A voter that is silent or restarts counts as able to elect another leader, so the present one may make way. */
function removesNode(disturbance: Disturbance | undefined): boolean {
  if (disturbance === undefined) return false;
  const { kind, hitsLeader, isBrief } = disturbance;
  return kind === 'cuts' || ((kind === 'kills' || kind === 'stops') && (hitsLeader || isBrief));
}

function mayElect(disturbance: Disturbance | undefined): boolean {
  return disturbance?.kind === 'transfers' || removesNode(disturbance);
}
