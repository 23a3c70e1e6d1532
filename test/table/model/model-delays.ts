import type { LockKind } from '../../../src/commands/index.ts';
import type { ModelClaim } from './model-claims.ts';

interface ModelDelay {
  readonly kind: LockKind;
  readonly limit: number;
  readonly token: number;
  readonly ms: number;
}

/** The locks with a lock delay, each with the last hold that was lost. */
export class ModelDelays {
  readonly byName = new Map<string, ModelDelay>();

  /** A hold was lost. Returns its lock delay, if it has one. */
  left({ name, token = 0, limit, options }: ModelClaim, kind: LockKind): number | undefined {
    if (options?.delayMs === undefined) return undefined;
    const ms = Math.max(options.delayMs, this.byName.get(name)?.ms ?? 0);
    this.byName.set(name, { kind, limit, token, ms });
    return ms;
  }

  /** Whether the lock delay existed. */
  end(name: string, token: number): boolean {
    return this.byName.get(name)?.token === token && this.byName.delete(name);
  }
}
