import { RandomStream } from '../../../src/testing/index.ts';
import { assertRule } from '../violation.ts';
import type { FleetConditions, Operation } from './fleet-conditions.ts';
import { closeTimeoutMs } from './fleet-process.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { PlatformRules } from './platform-rules.ts';

/** How long a process may take until it is ready, in virtual milliseconds. */
const readyMs = 60_000;

/** The most processes to which a fleet is scaled. */
export const processesMax = 9;

/** Operates a fleet without faults as Kubernetes would: it stops processes by a signal, and waits until others are ready. */
export class Platform {
  readonly #fleet: FleetSimulation;
  readonly #conditions: FleetConditions;
  readonly #stream: RandomStream;
  #rules: PlatformRules | undefined;

  /** The fleet must have a cluster. */
  constructor(fleet: FleetSimulation, conditions: FleetConditions) {
    this.#fleet = fleet;
    this.#conditions = conditions;
    this.#stream = new RandomStream(fleet.options.seed, 'platform of a fleet');
  }

  /** Runs the fleet until each operation is complete, and for a while after that. The rules apply meanwhile. */
  async operate(): Promise<void> {
    for (const name of this.#fleet.names) await this.#untilReady(name);
    this.#rules = new PlatformRules(this.#fleet);
    for (const operation of this.#conditions.operations) {
      await this.#perform(operation);
      await this.#fleet.pass(this.#stream.exponential(6_000));
    }
    this.#rules.end();
  }

  async #perform(operation: Operation): Promise<void> {
    switch (operation) {
      case 'rolling-update':
        return await this.#update(true);
      case 'empty-update':
        return await this.#update(false);
      case 'surge':
        return await this.#surge();
      case 'scale-up':
        return await this.#scaleUp();
      case 'scale-down':
        return await this.#scaleDown();
      case 'drain':
        return await this.#drain();
      default:
        operation satisfies never;
    }
  }

  /** Restarts each process under its name. */
  async #update(keepsDisks: boolean): Promise<void> {
    const fleet = this.#fleet;
    const order = this.#stream.chance(0.5) ? fleet.names.toReversed() : this.#shuffled(fleet.names);
    fleet.journal.count(keepsDisks ? 'rolling updates with disks' : 'rolling updates without disks', order.join(' '));
    for (const name of order) {
      await this.#stop([name]);
      if (!keepsDisks) fleet.wipe(name);
      await fleet.pass(this.#stream.exponential(1_000));
      this.#startAgain(name);
      await this.#untilReady(name);
      this.#rules?.updated(name);
    }
  }

  /** Replaces all that are no founders by processes with new names, which start before the old ones stop. */
  async #surge(): Promise<void> {
    const fleet = this.#fleet;
    if (this.#others.length === 0) await this.#scaleUp();
    const old = this.#shuffled(this.#others);
    const surge = this.#stream.pick([1, 1, 2, old.length]);
    fleet.journal.count('rollouts with surge', `${old.join(' ')}, ${surge} at a time`);
    while (old.length > 0) {
      const batch = old.splice(0, surge);
      for (const name of batch.map(() => fleet.add())) await this.#untilReady(name);
      await this.#remove(batch);
    }
  }

  async #scaleUp(): Promise<void> {
    const fleet = this.#fleet;
    const count = Math.min(this.#stream.int(1, 4), processesMax - fleet.names.length);
    if (count <= 0) return;
    fleet.journal.count('scale-ups', `by ${count}`);
    for (const name of Array.from({ length: count }, () => fleet.add())) await this.#untilReady(name);
    await fleet.pass(this.#stream.between(0, 20_000));
  }

  async #scaleDown(): Promise<void> {
    while (this.#others.length < 2) await this.#scaleUp();
    const others = this.#shuffled(this.#others);
    const leaving = this.#stream.chance(0.75) ? others : others.slice(0, this.#stream.int(1, others.length));
    const isAtOnce = leaving.length > 1 && this.#stream.chance(0.6);
    this.#fleet.journal.count(isAtOnce ? 'scale-downs at once' : 'scale-downs one by one', leaving.join(' '));
    for (const batch of isAtOnce ? [leaving] : leaving.map((name) => [name])) await this.#remove(batch);
  }

  /**
   * A machine with a founder and up to two others is emptied. The others are replaced at once under new names. The founder
   * may wait for its next machine until its vote has been given away, and its disk may stay behind.
   */
  async #drain(): Promise<void> {
    const fleet = this.#fleet;
    const stream = this.#stream;
    const founder = stream.pick(Object.keys(fleet.founders));
    const others = this.#shuffled(this.#others).slice(0, stream.int(0, 2));
    fleet.journal.count('drained machines', [founder, ...others].join(' '));
    await this.#stop([founder, ...others]);
    for (const name of others) fleet.retire(name);
    if (stream.chance(0.5)) fleet.wipe(founder);
    const added = others.map(() => fleet.add());
    await fleet.pass(stream.chance(0.5) ? stream.between(60_000, 90_000) : stream.exponential(5_000));
    // An autoscaler does not know of the drain.
    if (stream.chance(0.6)) await this.#scaleUp();
    this.#startAgain(founder);
    for (const name of [founder, ...added]) await this.#untilReady(name);
  }

  async #remove(names: readonly string[]): Promise<void> {
    await this.#stop(names);
    for (const name of names) this.#fleet.retire(name);
  }

  /** Sends the signal, and runs until the processes have ended. */
  async #stop(names: readonly string[]): Promise<void> {
    const fleet = this.#fleet;
    fleet.journal.note(`the platform stops ${names.join(' ')}`);
    const processes = names.flatMap((name) => fleet.processes.get(name) ?? []);
    for (const process of processes) process.stop();
    const haveEnded = await fleet.pass(closeTimeoutMs + 1_000, () => processes.every(({ isAlive }) => !isAlive), 20);
    assertRule(haveEnded, 'P4', () => `one of ${names.join(' ')} has not ended within its closeTimeout`);
    for (const name of names) this.#rules?.stopped(name);
  }

  #startAgain(name: string): void {
    this.#rules?.returns(name);
    this.#fleet.start(name);
  }

  async #untilReady(name: string): Promise<void> {
    const fleet = this.#fleet;
    const isReady = await fleet.pass(readyMs, () => this.#obstacleOf(name) === undefined, this.#conditions.probeMs);
    assertRule(isReady, 'P4', () => `${name} is not ready after ${readyMs / 1_000} s: ${this.#obstacleOf(name)}`);
    fleet.journal.note(`${name} is ready as ${fleet.processes.get(name)?.connection.role}`);
  }

  #obstacleOf(name: string): string | undefined {
    const { processes, cluster } = this.#fleet;
    const { gate } = this.#conditions;
    const process = processes.get(name);
    if (process === undefined) return 'it has not started';
    const { unreadiness } = process;
    if (unreadiness !== undefined || gate === 'readyz' || !this.#fleet.members().voters.includes(name)) {
      return unreadiness;
    }
    if (gate === 'role') return process.connection.role === 'voter' ? undefined : 'its role is not voter';
    const role = cluster.isAlive(name) ? cluster.runtime(name).status().role : 'missing';
    return role === 'follower' || role === 'leader' ? undefined : `its node is ${role}`;
  }

  get #others(): readonly string[] {
    return this.#fleet.names.filter((name) => !this.#fleet.isFounder(name));
  }

  #shuffled(names: readonly string[]): string[] {
    const keyed = names.map((name) => ({ name, key: this.#stream.unit() }));
    return keyed.sort((one, other) => one.key - other.key).map(({ name }) => name);
  }
}
