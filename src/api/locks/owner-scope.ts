import { AsyncLocalStorage } from 'node:async_hooks';

/** The owners of all providers. */
const owners = new AsyncLocalStorage<ReadonlyMap<OwnerScope, string>>();

/** The owner set by `withOwner` of one provider. It applies to everything that is started inside `run`, across awaits. */
export class OwnerScope {
  get owner(): string | undefined {
    return owners.getStore()?.get(this);
  }

  run<T>(owner: string, fn: () => T): T {
    return owners.run(new Map(owners.getStore()).set(this, owner), fn);
  }
}
