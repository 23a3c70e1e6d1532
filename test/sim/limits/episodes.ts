import type { AcquireOptions, HoldfastClient, HoldfastProvider, LockHandle } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { stopped } from '../../api/partitions/crew.ts';
import type { Client } from '../world/world.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import type { LimitWorld } from './limit-world.ts';

export const holdKinds = ['plain', 'sticky', 'attached', 'upgraded', 'acquireAll', 'permits'] as const;

const episodeKinds = [...holdKinds, 'flight', 'flight', 'job'] as const;

export const fates = ['killed', 'closed', 'closed with grace'] as const;

/** The name of the client that lives through the whole run. */
export const rivalHost = 'rival';

/**
 * A process makes one call with time limits, on a name of its own, and never releases what it gets. It can die or close
 * before any of its messages. A rival may have the lock before it, and asks for it afterwards without a timeout.
 */
export class Episode {
  readonly #world: LimitWorld;
  readonly #watch: ClusterWatch;
  readonly #stream: RandomStream;
  readonly #number: number;
  readonly #kind: (typeof episodeKinds)[number];
  readonly #name: string;
  readonly #maxHold: number;
  #isCalling = true;

  constructor(world: LimitWorld, watch: ClusterWatch, number: number) {
    this.#world = world;
    this.#watch = watch;
    this.#number = number;
    this.#stream = world.stream(`episode ${number}`);
    this.#kind = this.#stream.pick(episodeKinds);
    this.#name = `${this.#kind}/${number}`;
    this.#maxHold = this.#drawLimitMs();
    if (this.#kind !== 'job') watch.maxHolds.set(this.#name, this.#maxHold).set(`${this.#name}/2`, this.#maxHold);
  }

  async run(rival: HoldfastClient): Promise<void> {
    const [world, stream, name] = [this.#world, this.#stream, this.#name];
    await world.sleep(stream.between(0, world.conditions.faultsMs * 0.7));
    const options = {
      maxHold: this.#maxHold,
      sticky: this.#kind === 'sticky' || (this.#kind !== 'plain' && stream.chance(0.6)),
      lockDelay: stream.chance(0.4) ? this.#drawLimitMs() : 0,
      secret: world.cluster.random.hex(16),
    };
    if (this.#kind === 'attached') await world.call(rivalHost, name, this.#ask(rival, options));
    else if (stream.chance(0.4)) world.spawn(() => this.#contend(rival, stream.between(100, 1_500)));
    const host = stream.chance(0.2) ? stream.pick(world.nodeIds) : `p${this.#number}`;
    const client = world.nodeIds.includes(host) ? undefined : await this.#startClient(host);
    const provider = client?.provider ?? world.hosts.node(host);
    world.journal.note(host, `asks for ${name}`, options);
    world.spawn(async () => {
      const attach = async (): Promise<LockHandle[]> => [await provider.attachLock({ name, secret: options.secret })];
      const handles = await world.call(host, name, this.#kind === 'attached' ? attach() : this.#ask(provider, options));
      this.#isCalling = false;
      this.#watch.handles.push(...(handles ?? []));
      for (const handle of handles ?? []) world.spawn(() => this.#extend(host, handle));
      await Promise.all((handles ?? []).map(({ signal }) => stopped(signal)));
      // A holder that closed at once would end its hold even if nothing else did.
      await world.sleep(3_000);
      if (client !== undefined && !world.hasEnded(host)) await world.closeClient(client);
    });
    await world.sleep(stream.between(500, 3_000));
    world.spawn(() => this.#contend(rival, 0));
  }

  async #startClient(host: string): Promise<Client> {
    const [world, stream] = [this.#world, this.#stream];
    const client = world.startClient(host);
    await world.call(host, 'status', client.provider.status());
    const fate = stream.chance(0.5) ? 'killed' : stream.pick(fates);
    let messagesLeft = stream.int(1, stream.pick([8, 16, 80]));
    if (stream.chance(0.2) || !world.has('deaths')) return client;
    world.onMessage.set(host, () => {
      messagesLeft -= 1;
      if (messagesLeft !== 0) return;
      world.count(`${fate} ${this.#isCalling ? 'during' : 'after'} a call`, host);
      if (fate === 'killed') world.killClient(client);
      else world.spawn(() => world.closeClient(client, fate === 'closed' ? 0 : 1_500));
    });
    return client;
  }

  /** Some extensions are shorter than what remains, and some come at the last moment. */
  async #extend(host: string, handle: LockHandle): Promise<void> {
    const [world, stream] = [this.#world, this.#world.stream(`extensions of ${handle.name}`)];
    while (stream.chance(0.6)) {
      await world.sleep(Math.max(0, handle.remaining() - stream.logUniform(5, 10_000)));
      if (world.faults.isOver || world.hasEnded(host) || !handle.isHeld) return;
      await world.call(host, `the extension of ${handle.name}`, handle.extend(this.#drawLimitMs()));
    }
  }

  async #contend(rival: HoldfastClient, holdMs: number): Promise<void> {
    const world = this.#world;
    const handles = await world.call(rivalHost, this.#name, this.#ask(rival, { maxHold: this.#maxHold }));
    await world.sleep(holdMs);
    for (const handle of handles ?? []) await world.call(rivalHost, `the release of ${handle.name}`, handle.release());
  }

  async #ask(provider: HoldfastProvider, options: AcquireOptions): Promise<readonly LockHandle[]> {
    const name = this.#name;
    const work = (): Promise<number> => this.#world.sleep(this.#stream.logUniform(1, 1_000)).then(() => 1);
    switch (this.#kind) {
      case 'plain':
      case 'sticky':
      case 'attached':
        return [await provider.acquireLock(name, options)];
      case 'permits':
        return [await provider.acquireSemaphore(name, 3, { ...options, permits: 2 })];
      case 'acquireAll':
        return (await provider.acquireAll([{ lock: name }, { lock: `${name}/2`, mode: 'write' }], options)).parts;
      case 'upgraded': {
        const handle = await provider.acquireUpgradeableReadLock(name, options);
        if (this.#stream.chance(0.5)) await this.#world.sleep(this.#stream.between(0, 3_000));
        await handle.upgrade();
        return [handle];
      }
      case 'flight': {
        const checkedWork = (): Promise<number> => this.#checkNoResult().then(work);
        await provider.singleFlight(name, checkedWork, { maxHold: this.#maxHold, keepFor: this.#drawLimitMs() });
        return [];
      }
      case 'job':
        await provider.oncePerTick(name, this.#world.time.wallAtStart, work, { at: 'end' });
        return [];
      default:
        return this.#kind satisfies never;
    }
  }

  async #checkNoResult(): Promise<void> {
    const kept = this.#watch.limits.running.find((id) => id.startsWith(`keepFor of ${this.#name} `));
    if (kept !== undefined) this.#world.journal.violate('T1', `work begins during ${kept}`);
  }

  #drawLimitMs(): number {
    const { limitMsMin, limitMsMax } = this.#world.conditions;
    return Math.round(this.#stream.logUniform(limitMsMin, limitMsMax));
  }
}

/** A distant client starts more flights than it can read within their `maxHold`. */
export async function runBurst(world: LimitWorld, watch: ClusterWatch): Promise<void> {
  const host = 'far';
  await world.sleep(world.stream('burst').between(0, world.conditions.faultsMs));
  world.distant.add(host);
  world.count('bursts of flights', host);
  const client = world.startClient(host).provider;
  const maxHold = Math.max(1_400, world.conditions.ttlMs / 5);
  for (let key = 0; key < 250; key += 1) {
    watch.maxHolds.set(`burst/${key}`, maxHold);
    world.spawn(() =>
      world.call(
        host,
        'a flight',
        client.singleFlight(`burst/${key}`, () => key, { maxHold }),
      ),
    );
  }
}
