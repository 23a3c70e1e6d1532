import type { Fact, RestorePart } from '../../../src/commands/index.ts';
import type { ModelClaims } from './model-claims.ts';
import { leaseClaim } from './model-leases.ts';
import type { ModelRegisters } from './model-registers.ts';

/** Whether the cluster of the model is sealed, and the restore of a backup that does not contradict itself. */
export class ModelSeal {
  #phase: 'new' | 'sealed' | 'open' = 'new';
  #restore = '';
  /** The parts that are missing. */
  #missing: readonly number[] = [];

  /** No session can be opened. */
  get isSealed(): boolean {
    return this.#phase === 'sealed';
  }

  /** Only a cluster that has never had a session can be sealed. */
  seal(above: number, hadSessions: boolean, model: ModelClaims & { readonly registers: ModelRegisters }): void {
    if (this.#phase !== 'new' || hadSessions) return;
    this.#phase = 'sealed';
    raise(model, above, above);
  }

  unseal(): void {
    if (this.#phase === 'sealed' && this.#missing.length === 0) this.#phase = 'open';
  }

  restore(command: RestorePart, model: ModelClaims & { readonly registers: ModelRegisters }): void {
    const { restore, part, parts, facts } = command;
    if (!this.isSealed) return;
    if (restore !== this.#restore && part === 0) {
      this.#restore = restore;
      this.#missing = Array.from({ length: parts }, (_, at) => at);
      model.claims = [];
      model.kept.clear();
      model.registers.clear();
    }
    if (restore !== this.#restore || part !== this.#missing[0]) return;
    this.#missing = this.#missing.slice(1);
    for (const fact of facts) add(fact, model);
  }
}

function add(fact: Fact, model: ModelClaims & { readonly registers: ModelRegisters }): void {
  switch (fact.kind) {
    case 'counters':
      return raise(model, fact.tokens, fact.versions);
    case 'policy':
      return;
    case 'limit':
      model.kept.set(fact.name, fact.limit);
      return;
    case 'register':
      return model.registers.restore(fact);
    case 'lease':
      model.claims.push({ ...leaseClaim(fact.name, fact.id, fact.limitMs, model.time), token: fact.token });
      return;
    case 'hold': {
      const { kind: _, owner, ...hold } = fact;
      const { time: since } = model;
      const claim = {
        ...hold,
        owner: owner ?? undefined,
        session: 0,
        sequence: 1,
        upgrades: undefined,
        entries: 1,
        since,
      };
      model.claims.push(claim);
      return;
    }
    default:
      fact satisfies never;
  }
}

export function raise(
  model: ModelClaims & { readonly registers: ModelRegisters },
  tokens: number,
  versions: number,
): void {
  model.tokens = Math.max(model.tokens, tokens);
  model.registers.floor = Math.max(model.registers.floor, versions);
}
