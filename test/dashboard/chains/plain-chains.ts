// Chains as a plain computation over the whole table. It shares no code with the dashboard, and spares no work.
import type { LockInspection } from '../../../src/api/queries/index.ts';
import type { Chain, ChainStep } from '../../../src/dashboard/answers.ts';

type Holder = LockInspection['holders'][number];
type Waiter = LockInspection['queue'][number];

interface Part {
  readonly lock: LockInspection;
  readonly waiter: Waiter;
}

export const keyOf = ({ session, sequence }: Waiter): string => `${session}/${sequence}`;

export class PlainChains {
  /** The oldest request first. */
  readonly parts: readonly Part[];
  readonly #upgrading: ReadonlySet<number>;
  readonly #stuck: Set<string>;

  /** `upgrading`: the tokens of the holds whose upgrades wait. */
  constructor(locks: readonly LockInspection[], upgrading: ReadonlySet<number>) {
    this.#upgrading = upgrading;
    this.parts = locks
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .flatMap((lock) => lock.queue.map((waiter) => ({ lock, waiter })))
      .sort(({ waiter: a }, { waiter: b }) => a.since - b.since || a.session - b.session || a.sequence - b.sequence);
    // Plays on: whoever waits for nothing releases, and whoever is granted is done at once.
    this.#stuck = new Set(this.parts.map(({ waiter }) => keyOf(waiter)));
    for (;;) {
      const granted = [...this.#stuck].find((key) => this.#partsOf(key).every((part) => this.#isGrantable(part)));
      if (granted === undefined) return;
      this.#stuck.delete(granted);
    }
  }

  chainOf(start: Part): Chain {
    const isStuck = this.#isStuck(start.waiter);
    const steps: ChainStep[] = [];
    const seen: string[] = [];
    for (let part = start; !seen.includes(keyOf(part.waiter));) {
      seen.push(keyOf(part.waiter));
      const { at, blocker, next, holder } = this.#blockerOf(part, isStuck);
      steps.push({ waiter: partyOf(at.waiter), lock: at.lock.name, blocker });
      if (next === undefined) return { steps, skipped: 0, end: this.#endAt(holder, at.lock) };
      part = next;
    }
    return { steps, skipped: 0, end: { kind: isStuck ? 'deadlock' : 'cycle' } };
  }

  #blockerOf(part: Part, isStuck: boolean): { at: Part; blocker: ChainStep['blocker']; next?: Part; holder?: Holder } {
    const parts = [part, ...this.#partsOf(keyOf(part.waiter)).filter(({ lock }) => lock !== part.lock)];
    for (const at of parts) {
      const all = this.#excluding(at, at.lock.holders);
      const holders = isStuck
        ? this.#excluding(at, this.#lastingHolders(at))
        : all.filter((holder) => !this.#lastingHolders(at).includes(holder));
      const holder = holders.find((each) => this.#waitsOf(each).length > 0) ?? holders[0];
      if (holder === undefined) continue;
      const next = this.#waitsOf(holder).find(({ waiter }) => this.#isStuck(waiter) === isStuck);
      const blocker = { kind: 'holder', holder: partyOf(holder), holding: all.length } as const;
      return { at, blocker, holder, ...(next && { next }) };
    }
    const delayed = isStuck ? undefined : parts.find(({ lock }) => lock.lockDelay !== null);
    if (delayed !== undefined) return { at: delayed, blocker: { kind: 'delay' } };
    for (const at of parts) {
      const waiter = aheadOf(at).find((ahead) => this.#isStuck(ahead) === isStuck);
      if (waiter === undefined) continue;
      return { at, blocker: { kind: 'queue', ahead: partyOf(waiter) }, next: { lock: at.lock, waiter } };
    }
    if (part.waiter.disconnected === undefined) throw new Error(`nothing blocks ${JSON.stringify(part)}`);
    return { at: part, blocker: { kind: 'disconnected' } };
  }

  #endAt(holder: Holder | undefined, held: LockInspection): Chain['end'] {
    const waits = this.parts.filter(
      ({ waiter }) => waiter.session === holder?.session && (waiter.owner === null || holder.owner === null),
    );
    const wait = waits.find(({ lock }) => lock.name !== held.name) ?? waits[0];
    if (wait === undefined) return { kind: 'blocker' };
    const parts = [wait, ...this.#partsOf(keyOf(wait.waiter))];
    const blocked =
      parts.find((part) => this.#excluding(part, part.lock.holders).length > 0) ??
      parts.find(({ lock }) => lock.lockDelay !== null) ??
      parts.find((part) => aheadOf(part).length > 0);
    return { kind: 'no-owner', lock: (blocked ?? wait).lock.name };
  }

  #isGrantable(part: Part): boolean {
    const isFirst = !aheadOf(part).some((ahead) => this.#isStuck(ahead));
    return isFirst && this.#excluding(part, this.#lastingHolders(part)).length === 0;
  }

  #lastingHolders({ lock }: Part): readonly Holder[] {
    return lock.holders.filter((holder) => this.#waitsOf(holder).some(({ waiter }) => this.#isStuck(waiter)));
  }

  #excluding({ lock, waiter }: Part, holders: readonly Holder[]): readonly Holder[] {
    if (lock.limit !== null) {
      return holders.reduce((sum, { permits }) => sum + permits, waiter.permits) > lock.limit ? holders : [];
    }
    const isOwn = ({ token }: Holder): boolean => waiter.position === 1 && this.#upgrading.has(token);
    return holders.filter((holder) => !isOwn(holder) && !['RR', 'RU', 'UR'].includes(holder.mode + waiter.mode));
  }

  #waitsOf({ session, owner }: Holder): readonly Part[] {
    return this.parts.filter(({ waiter }) => session !== 0 && owner !== null && waiter.owner === owner);
  }

  #partsOf(key: string): readonly Part[] {
    return this.parts.filter(({ waiter }) => keyOf(waiter) === key);
  }

  #isStuck(waiter: Waiter): boolean {
    return this.#stuck.has(keyOf(waiter));
  }
}

const aheadOf = ({ lock, waiter }: Part): readonly Waiter[] =>
  lock.queue.filter(({ position, disconnected }) => position < waiter.position && disconnected !== 'passed-over');

const partyOf = (view: Holder | Waiter): ChainStep['waiter'] => ({
  session: view.session,
  label: view.label,
  owner: view.owner,
  ...('lease' in view && { lease: true }),
});
