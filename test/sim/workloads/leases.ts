import { leaseLimitMs } from '../../../src/commands/index.ts';
import type { LeaseTerm } from '../../../src/index.ts';
import type { NodeClock, RandomStream } from '../../../src/testing/index.ts';
import type { Client, World } from '../world/world.ts';
import type { ClientPair } from './client-pair.ts';
import { type LeaseCall, LeaseOracle, type LeaseResult } from './lease-oracle.ts';

export interface LeaseSetting {
  readonly ttlMsMax: number;
  /** Whether an exception of the guarantees applies to these two clusters. */
  readonly areUnrelated?: (one: string, other: string) => boolean;
}

type Kind = Exclude<LeaseCall['kind'], 'force'>;

const [kept, used] = ['lease/kept', ['lease/1', 'lease/2']] as const;
const names: readonly string[] = [kept, ...used];

/** One that is listed twice is twice as likely. */
const kinds: readonly Kind[] = [
  'tryAcquire',
  'tryAcquire',
  'tryAcquire',
  'extend',
  'extend',
  'extend',
  'release',
  'lock',
];

/** Two clients take, extend and release the same leases, and compete with them as ordinary holders. It checks E1 and E3. */
export class Leases {
  readonly #oracle = new LeaseOracle();
  readonly #world: World;
  readonly #clients: ClientPair;
  readonly #setting: LeaseSetting;
  readonly #stream: RandomStream;
  readonly #termStream: RandomStream;
  /** By token: the cluster that has granted it. */
  readonly #origins = new Map<number, string | undefined>();
  #isOver = false;

  constructor(world: World, clients: ClientPair, setting: LeaseSetting) {
    this.#world = world;
    this.#clients = clients;
    this.#setting = setting;
    this.#stream = world.stream('leases');
    this.#termStream = world.stream('terms');
    for (const name of used) world.spawn(() => this.#use(name));
    world.spawn(() => this.#keep());
    const counted = new Set<string>();
    world.onIncident.push((incident) => {
      for (const token of this.#oracle.reliedOn(world.now)) {
        if (!counted.has(`${token} ${incident}`)) world.count(`leases that met ${incident}`);
        counted.add(`${token} ${incident}`);
      }
    });
  }

  /** Keeps extending a further lease just when the leader is about to end it. */
  async race(commitMs: number): Promise<void> {
    let isHeld = false;
    while (!this.#isOver) {
      const ttl = this.#stream.int(100, 600);
      isHeld = (await this.#call(isHeld ? 'extend' : 'tryAcquire', 'lease/short', 'racer', ttl)) === 'done';
      await this.#world.sleep(leaseLimitMs(ttl) + this.#stream.between(-2 * commitMs, 60));
    }
  }

  stop(): void {
    this.#isOver = true;
  }

  /** In a healthy cluster, all calls settle, and each lease runs out, so that another id gets it. */
  async expectEnds(): Promise<void> {
    const [world, left] = [this.#world, new Set(names)];
    this.stop();
    for (const name of names) {
      world.spawn(async () => {
        // A lease that is still there after all faults must have its token. But an extension could hide a lost deadline.
        const isExtended = this.#stream.chance(0.5);
        while (isExtended && !['done', 'refused'].includes(await this.#call('extend', name, 'ann', 100)))
          await world.sleep(1_000);
        while (!(await this.#takeLast(name))) await world.sleep(1_000);
        left.delete(name);
      });
    }
    const withinMs = 60_000 + 6 * world.ttlMs + 2 * this.#setting.ttlMsMax;
    await world.expectNone('E3', withinMs, () => [
      ...[...left].map((name) => `nobody gets ${name}`),
      ...world.openCalls,
    ]);
    world.count('runs in which all leases ran out');
  }

  /** Judges all calls so far. */
  check(): void {
    for (const text of this.#oracle.violations(this.#setting.areUnrelated)) this.#world.journal.violate('E1', text);
  }

  /** Takes a lease briefly. That does not count beside an open call, which could take it afterwards, and for much longer. */
  async #takeLast(name: string): Promise<boolean> {
    const isAlone = !this.#world.openCalls.some((call) => call.includes(name));
    return (await this.#call('tryAcquire', name, 'last', 100)) === 'done' && isAlone;
  }

  /** One id renews a long lease and never releases it, so that rare faults meet one. Another id keeps trying to get it. */
  async #keep(): Promise<void> {
    const { ttlMsMax } = this.#setting;
    while (!this.#isOver) {
      const isTaken = (await this.#call('tryAcquire', kept, 'ann', ttlMsMax)) === 'done';
      if (!isTaken && (await this.#call('extend', kept, 'ann', ttlMsMax)) !== 'done') await this.#world.sleep(500);
      else {
        await this.#world.sleep(ttlMsMax * this.#stream.between(0.1, 0.6));
        await this.#call('tryAcquire', kept, 'bob', 100);
      }
    }
  }

  async #use(name: string): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    while (!this.#isOver) {
      const ttl = Math.round(stream.logUniform(500, this.#setting.ttlMsMax));
      world.spawn(() => this.#call(stream.pick(kinds), name, stream.pick(['ann', 'ann', 'bob']), ttl));
      await world.sleep(stream.logUniform(100, ttl));
    }
  }

  /** Each node has an estimate for a lease, which is no longer than anybody has asked for. */
  async #inspect(provider: Client['provider'], term: LeaseTerm): Promise<void> {
    const { holders } = await provider.inspect(term.name);
    const holder = holders.find(({ token }) => token === term.fencingToken);
    if (holder === undefined) return;
    const { expiresIn = -1 } = holder;
    if (expiresIn < 0 || expiresIn > leaseLimitMs(this.#setting.ttlMsMax) + 2)
      this.#world.journal.violate('E1', `${term.name} is said to expire in ${expiresIn} ms`);
    this.#world.count('estimates of an end');
  }

  /** A small step forward shortens a term by that step, and the step back does not undo it. */
  #stepClock(term: LeaseTerm, clock: NodeClock): void {
    const [world, before] = [this.#world, term.remaining()];
    const ms = this.#termStream.between(50, 0.9 * Math.max(200, world.ttlMs / 10));
    const [ahead = 0, back = 0] = [ms, -ms].map((step) => {
      clock.stepWall(step);
      return term.remaining();
    });
    // It can be less, if the clock was set back during the call.
    if (before - ahead > ms + 25 || ahead > before || back > ahead)
      world.journal.violate('E1', `${before} ms became ${ahead} and ${back} ms at a step of ${ms} ms and back`);
    if (ahead > 0 && before - ahead > ms - 25) world.count('terms that a step of the clock has shortened');
  }

  async #call(kind: Kind, name: string, id: string, ttl: number): Promise<LeaseCall['outcome']> {
    const [world, oracle] = [this.#world, this.#oracle];
    const { name: host, provider, gateway, clock } = await this.#clients.running(this.#stream.pick([0, 1] as const));
    const call = oracle.begin({ kind, name, id: kind === 'lock' ? undefined : id, from: world.now });
    const calledAt = clock.now();
    const resolved = (result: LeaseResult): void => {
      oracle.resolved(call, world.now, result);
      call.clusterId = gateway.clusterId;
      // No clock shows the time for which a machine was stopped with all of them (G8).
      call.reliedUntil -= clock.frozenSince(calledAt - 0.001);
      if (!this.#origins.has(call.token)) this.#origins.set(call.token, call.clusterId);
      if (call.token > 0 && this.#origins.get(call.token) !== call.clusterId)
        world.count('leases extended after a restore');
    };
    const start = async (): Promise<void> => {
      if (kind === 'lock') return await provider.createLock(name).use(resolved);
      const lease = provider.createLease(name, id);
      if (kind === 'release') return resolved(await lease.release());
      const options = this.#termStream.chance(0.5) ? { ttl } : { expireAfter: leaseLimitMs(ttl) };
      const term = await lease[kind](options);
      resolved(term);
      if (term === null) return;
      const areRatesEqual = [...world.cluster.clockRates.values()].every((rate) => rate === 1);
      if (!areRatesEqual) world.count(`terms with ${Object.keys(options)} under clocks of different rates`);
      if (this.#termStream.chance(0.1)) world.spawn(() => world.call(host, 'inspect', this.#inspect(provider, term)));
      if (world.has('clocks') && this.#termStream.chance(0.1)) this.#stepClock(term, clock);
    };
    await world.call(host, `${kind} of ${name}`, start());
    if (call.outcome === 'unknown') oracle.rejected(call, world.now, 'unknown');
    world.count(`lease: ${kind} ${call.outcome}`);
    world.journal.trace.foldAll([call.token]);
    world.journal.logged(host, `has called with ttl ${ttl}`, call);
    return call.outcome;
  }
}
