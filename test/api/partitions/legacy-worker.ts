import { vi } from 'vitest';
import { type Claims, claimsIn, claimsText, leaving } from '../../../src/api/partitions/claims.ts';
import type { HoldfastProvider, LockHandle, PartitionsRunOptions } from '../../../src/index.ts';
import { type Hold, SessionPool } from '../../../src/session/index.ts';
import type { Employer } from './crew.ts';

/** The plan of release 0.3.0. Do not change it. */
export function legacyPlanOf(workers: readonly Claims[], count: number): readonly (number | undefined)[] {
  const plan = Array.from({ length: count }, (): number | undefined => undefined);
  const room = workers.map((_, at) => Math.floor(count / workers.length) + (at < count % workers.length ? 1 : 0));
  const owned = new Set(workers.flatMap(({ owns }) => owns));
  const wanted = new Set(workers.flatMap(({ wants }) => wants));
  const give = (index: number, at: number): void => {
    const left = room[at] ?? 0;
    if (plan[index] !== undefined || left === 0) return;
    plan[index] = at;
    room[at] = left - 1;
  };
  const grant = (kind: keyof Claims, isMeant: (index: number) => boolean): void => {
    for (const [at, claims] of workers.entries()) for (const index of claims[kind]) if (isMeant(index)) give(index, at);
  };
  const deal = (isMeant: (index: number) => boolean): void => {
    for (let index = 0, at = 0; index < count; index += 1) {
      while (room[at] === 0) at += 1;
      if (isMeant(index)) give(index, at);
    }
  };
  grant('owns', (index) => !wanted.has(index));
  grant('owns', () => true);
  grant('wants', (index) => !owned.has(index));
  deal((index) => !owned.has(index) && !wanted.has(index));
  grant('wants', () => true);
  deal((index) => !owned.has(index));
  deal(() => true);
  return plan;
}

/** Workers that behave towards others as those of release 0.3.0. They do not retry `own`, nor join again after a loss. */
export const legacy = (provider: HoldfastProvider): Employer => ({
  createPartitions: (name, count) => ({ run: (options) => new LegacyWorker(provider, name, count, options).run() }),
});

interface Slot {
  readonly stop: AbortController;
  isAsked: boolean;
  isOwned: boolean;
}

class LegacyWorker {
  readonly #provider: HoldfastProvider;
  readonly #name: string;
  readonly #count: number;
  readonly #options: PartitionsRunOptions;
  readonly #slots = new Map<number, Slot>();
  readonly #attempts: Promise<unknown>[] = [];
  #published = '';

  constructor(provider: HoldfastProvider, name: string, count: number, options: PartitionsRunOptions) {
    this.#provider = provider;
    this.#name = name;
    this.#count = count;
    this.#options = options;
  }

  async run(): Promise<void> {
    const membership = await this.#join();
    await this.#follow(membership).catch(() => undefined);
    this.#proclaim(membership, leaving);
    for (const { stop } of this.#slots.values()) stop.abort();
    await Promise.all(this.#attempts);
    await new Promise((resolve) => membership.release(resolve));
  }

  /** No public call changes the metadata of a semaphore, so this finds the provider's pool. */
  #join(): Promise<Hold> {
    const spy = vi.spyOn(SessionPool.prototype, 'whenRetiring');
    const end = new AbortController();
    this.#provider
      .createElection('unused')
      .run({ lead: () => undefined, signal: end.signal })
      .catch(() => undefined);
    const [pool] = spy.mock.contexts as SessionPool[];
    spy.mockRestore();
    end.abort();
    const permits = 1_000_000 + this.#count;
    const parts = [{ name: this.#name, mode: 'S', permits, limit: permits * 1_000 }] as const;
    const request = { kind: 'acquire-all', parts, waits: true, owner: undefined, reenters: false } as const;
    return new Promise((resolve, reject) => {
      pool?.acquire({ request, limitMs: undefined }, (outcome) =>
        outcome.kind === 'granted' ? resolve(outcome.hold) : reject(outcome),
      );
    });
  }

  async #follow(membership: Hold): Promise<void> {
    const { signal } = this.#options;
    while (!membership.isGone) {
      const { holders, appliedIndex: after } = await this.#provider.inspect(this.#name, { signal });
      const workers = holders.filter(({ metadata }) => metadata !== leaving);
      const texts = workers.map(({ metadata }) => metadata ?? '');
      const self = workers.findIndex(({ token }) => token === membership.token);
      if (texts[self] === this.#published) this.#step(membership, texts, self);
      for await (const event of this.#provider.events({ prefix: this.#name, after, signal }))
        if ('token' in event && event.name === this.#name) break;
    }
  }

  #step(membership: Hold, texts: readonly string[], self: number): void {
    const claims = texts.map((text) => claimsIn(text, this.#count));
    for (const [index, at = self] of legacyPlanOf(claims, this.#count).entries()) {
      const slot = this.#slots.get(index);
      if (at === self) {
        if (slot === undefined) this.#slots.set(index, { stop: new AbortController(), isAsked: false, isOwned: false });
        else if (!slot.isAsked) this.#attempts.push(this.#own(membership, index, slot).catch(() => undefined));
      } else if (slot !== undefined && (!slot.isOwned || claims[at]?.wants.includes(index) === true)) {
        this.#slots.delete(index);
        slot.stop.abort();
      }
    }
    this.#publish(membership);
  }

  async #own(membership: Hold, index: number, slot: Slot): Promise<void> {
    slot.isAsked = true;
    const name = `${this.#name}/partition/${index}`;
    await using handle: LockHandle = await this.#provider.acquireLock(name, { signal: slot.stop.signal });
    const { fencingToken, signal } = handle;
    slot.isOwned = true;
    this.#publish(membership);
    const partition = {
      index,
      name,
      fencingToken,
      signal,
      get isHeld() {
        return handle.isHeld;
      },
    };
    await this.#options.own(partition, AbortSignal.any([slot.stop.signal, signal]));
  }

  #publish(membership: Hold): void {
    const indexes = (isOwned: boolean): number[] =>
      [...this.#slots].flatMap(([index, slot]) => (slot.isOwned === isOwned ? [index] : []));
    if (this.#published === leaving) return;
    this.#proclaim(membership, claimsText({ owns: indexes(true), wants: indexes(false) }));
  }

  #proclaim(membership: Hold, value: string): void {
    if (value === this.#published || membership.isGone) return;
    this.#published = value;
    membership.proclaim({ value, limitMs: 10_000 }, () => undefined);
  }
}
