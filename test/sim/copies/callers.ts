import type { LockHandle } from '../../../src/index.ts';
import { type Holder, Holders } from '../holders.ts';
import type { Client } from '../world/world.ts';
import type { CopyWorld } from './copy-world.ts';

export interface Grant extends Holder {
  readonly handle: LockHandle;
  /** When its acquire was called, and how many restores there had been. */
  readonly askedAt: number;
  readonly restores: number;
}

export const isForgotten = ({ signal }: LockHandle): boolean => String(signal.reason).includes('has forgotten');

/** Clients that take locks and write registers all the time, and the rules for what they see. */
export class Callers {
  /** The grants that were not released. */
  readonly held: Set<Grant> = new Set();
  /** How often all disks have gone back. */
  restores = 0;
  /** False once a copy has taken the place of its original. It may have forgotten votes and entries. */
  areProtected = true;
  readonly #world: CopyWorld;
  readonly #holders = new Holders<Grant>();
  readonly #tokens = new Set<number>();
  #highest = 0;

  constructor(world: CopyWorld) {
    this.#world = world;
  }

  /** `holdMsMax`: a slow caller mostly holds a lock, and a quick one mostly has a request under way. */
  start(name: string, holdMsMax: number): void {
    const world = this.#world;
    const [client, stream] = [world.startClient(name), world.stream(name)];
    world.spawn(async () => {
      for (;;) {
        const grant = await this.acquire(client, `lock ${stream.int(1, 3)}`);
        await world.sleep(stream.logUniform(1, holdMsMax));
        if (grant === undefined) continue;
        const register = client.provider.createRegister(grant.name);
        if (stream.chance(0.3) && grant.handle.isHeld)
          await world.call(name, 'set', register.set(`${grant.token}`, { guard: grant.handle }));
        this.held.delete(grant);
        await world.call(name, 'release', grant.handle.release());
      }
    });
  }

  /** Enters a reentrant lock, and returns how to enter it again. */
  async enter(client: Client, name: string): Promise<(() => Promise<LockHandle | undefined>) | undefined> {
    const again = () =>
      this.#world.call(client.name, 'reentry', client.provider.acquireLock(name, { reentrant: true, owner: 'o' }));
    const outer = await again();
    return outer && (async () => (outer.isHeld ? await again() : undefined));
  }

  async acquire({ name: host, provider }: Client, name: string): Promise<Grant | undefined> {
    const world = this.#world;
    const [askedAt, highest] = [world.now, this.#highest];
    const handle = await world.call(host, 'acquire', provider.acquireLock(name, { timeout: 5_000 }));
    if (handle === undefined) return undefined;
    const { fencingToken: token } = handle;
    const { restores } = this;
    const grant: Grant = { name, token, share: 1, handle, askedAt, restores, isReliedOn: () => handle.isHeld };
    handle.on('lost', () => this.#lost(grant));
    this.held.add(grant);
    world.count(restores > 0 ? 'grants after a restore' : 'grants');
    // A holder from before a restore learns of it only when it reaches a node.
    const twice = this.#holders.add(grant, (other) => other.restores === restores);
    this.#holders.forget(name, ({ handle }) => handle.signal.aborted);
    if (twice !== undefined) this.#violate('O1', twice);
    if (token <= highest || this.#tokens.has(token))
      this.#violate('C4', `token ${token} was given before, or ${highest}`);
    this.#tokens.add(token);
    this.#highest = Math.max(this.#highest, token);
    return grant;
  }

  #lost({ handle, name }: Grant): void {
    if (!isForgotten(handle)) return;
    this.#world.count('holders told that they were forgotten');
    if (this.restores === 0) this.#violate('C6', `${name} counts as forgotten, although no disk has gone back`);
  }

  #violate(rule: string, text: string): void {
    if (this.areProtected) this.#world.journal.violate(rule, text);
  }
}
