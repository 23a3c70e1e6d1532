import {
  type CountersFact,
  defaultMemberSettings,
  type Fact,
  type HoldFact,
  kindOf,
  type LeaseFact,
  type RestorePart,
} from '../commands/index.ts';
import type { Locks } from './locks.ts';
import { bytesOf, Register } from './register-rows.ts';
import type { Registers } from './registers.ts';
import type { TableState } from './state.ts';

/** As many tokens and versions are left above it as any cluster will use. */
const countMax: number = 2 ** 53 - 2 ** 48;

/** Seals a new cluster, and fills it from a backup. While a cluster is sealed it has no sessions, so nothing interferes. */
export class Restoration {
  readonly #state: TableState;
  readonly #locks: Locks;
  readonly #registers: Registers;

  constructor(state: TableState, locks: Locks, registers: Registers) {
    this.#state = state;
    this.#locks = locks;
    this.#registers = registers;
  }

  seal(above: number): void {
    const { seal, counters } = this.#state;
    if (seal.phase !== 'none' || counters.sessions > 0) return;
    seal.phase = 'sealed';
    seal.isChanged = true;
    this.raise(above, above);
  }

  unseal(restore: string | undefined): void {
    const { seal } = this.#state;
    if (restore !== undefined && restore !== seal.restore) return;
    if (seal.phase !== 'sealed' && seal.phase !== 'restored') return;
    seal.phase = 'open';
    seal.isChanged = true;
    // Nobody could attach to the restored holds so far, so they get their full time from here.
    for (const hold of this.#state.orphanSession.holds.values()) this.#locks.beginAgain(hold);
  }

  /** If a fact contradicts the others, the whole restore is refused, and nothing of it remains. */
  restore({ restore, part, parts, facts }: RestorePart): void {
    const { seal } = this.#state;
    if (seal.phase === 'none' || seal.phase === 'open') return;
    if (part === 0 && seal.restore !== restore) {
      this.#clear();
      Object.assign(seal, {
        phase: 'restoring',
        restore,
        part: 0,
        parts,
        refusal: null,
        succeeds: [],
        isChanged: true,
      });
    }
    if (seal.phase !== 'restoring' || seal.restore !== restore || seal.part !== part || seal.parts !== parts) return;
    seal.isChanged = true;
    for (const fact of facts) {
      const refusal = this.#add(fact);
      if (refusal === undefined) continue;
      this.#clear();
      seal.phase = 'sealed';
      seal.succeeds = [];
      seal.refusal = refusal;
      return;
    }
    seal.part += 1;
    if (seal.part === parts) seal.phase = 'restored';
  }

  /** Returns why the fact cannot be added, in words. */
  #add(fact: Fact): string | undefined {
    const { locks, changes, limits } = this.#state;
    switch (fact.kind) {
      case 'counters':
        return this.#count(fact);
      case 'policy': {
        const { hasAutoVoters, replacesDead, deadAfterMs } = fact;
        const { observers } = this.#state.memberSettings ?? defaultMemberSettings;
        this.#state.memberSettings = { hasAutoVoters, replacesDead, deadAfterMs, observers };
        changes.hasNewMemberSettings = true;
        return undefined;
      }
      case 'limit':
        if (locks.has(fact.name)) return `there is a lock ${JSON.stringify(fact.name)} already`;
        if (locks.size >= limits.locksMax) return `there are more than ${limits.locksMax} locks`;
        this.#locks.keepLimit(fact.name, fact.limit);
        return undefined;
      case 'register':
        return this.#register(fact);
      case 'hold':
        return this.#hold(fact);
      case 'lease':
        return this.#lease(fact);
      default:
        return fact satisfies never;
    }
  }

  #count({ tokens, versions, succeeds }: CountersFact): string | undefined {
    if (Math.max(tokens, versions) > countMax) return 'its counters are too high: nothing could be granted above them';
    this.raise(tokens, versions);
    this.#state.seal.succeeds = succeeds;
    return undefined;
  }

  /** Each register gets a version above all former ones, so that no comparison with an old version succeeds by chance. */
  #register({ name, value, token }: Fact & { readonly kind: 'register' }): string | undefined {
    const { registers, counters, limits, changes } = this.#state;
    if (registers.byName.has(name)) return `there is a register ${JSON.stringify(name)} already`;
    if (token > counters.tokens) return `its token ${token} is above the counter`;
    const bytes = registers.bytes + bytesOf(name, value);
    if (registers.byName.size >= limits.registersMax) return `there are more than ${limits.registersMax} registers`;
    if (bytes > limits.registerBytesMax) return `all registers have more than ${limits.registerBytesMax} bytes`;
    const register = new Register(name, { value, version: registers.floor.version + 1, token });
    registers.byName.set(name, register);
    registers.bytes = bytes;
    changes.registers.put(register);
    return undefined;
  }

  #hold(fact: HoldFact): string | undefined {
    const { name, token, mode, permits, limit } = fact;
    const { locks, counters, limits, totals, orphanSession } = this.#state;
    const lock = locks.get(name);
    if (token > counters.tokens) return `its token ${token} is above the counter`;
    if (orphanSession.holds.has(token)) return `there is a hold with the token ${token} already`;
    if (lock === undefined && locks.size >= limits.locksMax) return `there are more than ${limits.locksMax} locks`;
    if (totals.sticky >= limits.stickyMax) return `there are more than ${limits.stickyMax} sticky holds`;
    if (lock !== undefined) {
      if (lock.kind !== kindOf(mode)) return `${JSON.stringify(name)} is a lock of the kind ${lock.kind}`;
      if ((lock.holders.tail?.token ?? 0) > token) return 'it comes after a hold of the same lock with a higher token';
      if (lock.limit !== limit && !lock.isKept) return `${JSON.stringify(name)} has ${lock.limit} permits`;
      // After its limit was lowered, a semaphore can have more holders than permits.
      if (!lock.isKept && !lock.admits(mode, permits)) return 'another hold of this lock excludes it';
    }
    this.#locks.reinstate(fact);
    return undefined;
  }

  #lease(fact: LeaseFact): string | undefined {
    const { locks, counters, limits, totals, orphanSession } = this.#state;
    if (fact.token > counters.tokens) return `its token ${fact.token} is above the counter`;
    if (orphanSession.holds.has(fact.token)) return `there is a hold with the token ${fact.token} already`;
    if (locks.has(fact.name)) return `there is a lock ${JSON.stringify(fact.name)} already`;
    if (locks.size >= limits.locksMax) return `there are more than ${limits.locksMax} locks`;
    if (totals.leases >= limits.leasesMax) return `there are more than ${limits.leasesMax} leases`;
    this.#locks.lease(fact);
    return undefined;
  }

  /** Raises the counters of tokens and versions. They never fall. */
  raise(tokens: number, versions: number): void {
    const { counters, registers, changes } = this.#state;
    counters.tokens = Math.max(counters.tokens, tokens);
    if (versions <= registers.floor.version) return;
    registers.floor.version = versions;
    changes.floors.put(registers.floor);
  }

  /** Removes what an incomplete restore has left. */
  #clear(): void {
    const { orphanSession, registers, locks, changes } = this.#state;
    for (const hold of [...orphanSession.holds.values()]) {
      this.#locks.endHold(hold);
      this.#locks.forgetIdle(hold.lock);
    }
    for (const register of [...registers.byName.values()]) this.#registers.remove(register);
    for (const lock of [...locks.values()]) {
      if (!lock.isKept) continue;
      lock.isKept = false;
      changes.limits.remove(lock);
      this.#locks.forgetIdle(lock);
    }
  }
}
