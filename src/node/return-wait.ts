import type { CoreStatus } from '../../raft/index.ts';
import { type Command, type TableEvent, tokenFloor } from '../commands/index.ts';
import type { AdminOutcome } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import type { Table } from '../table/index.ts';

interface ReturnWaitDeps {
  readonly clock: Clock;
  /** The longest session TTL, in milliseconds. */
  readonly ttlMax: number;
  /** Identifies this process in its command `started`. */
  readonly boot: string;
  /** Whether `founders` names this node. While it runs, no other cluster can be founded. */
  readonly isFounder: boolean;
  /** Whether this process has formed the cluster. */
  readonly hasFormed: boolean;
  readonly table: () => Table;
  readonly raise: (above: number, done: (outcome: AdminOutcome) => void) => void;
}

/**
 * Delays the first session after a time in which this node has not seen its cluster at work. The founders may have run another
 * cluster on other disks meanwhile, and nothing on these disks would show that. So the leader waits until the locks of that
 * cluster have ended, and then raises the tokens above all that it can have granted.
 *
 * A node need not wait once another leader has opened a session after its start, as during a rolling restart.
 */
export class ReturnWait {
  readonly #deps: ReturnWaitDeps;
  /** `started`: the entries that are applied now were written after the start of this node. */
  #state: 'behind' | 'started' | 'over';
  /** Since when this node has known leaders without a long break, and when it last knew one. */
  #led: { readonly since: number; at: number } | undefined;
  #isRaising = false;

  constructor(deps: ReturnWaitDeps) {
    this.#deps = deps;
    this.#state = deps.hasFormed ? 'over' : 'behind';
  }

  /** Whether this node must open no session if it leads. */
  get isPending(): boolean {
    return this.#state !== 'over' || this.#wasAway(this.#deps.clock.now());
  }

  executed(command: Command): void {
    if (command.kind !== 'started' || command.boot !== this.#deps.boot) return;
    if (this.#state === 'behind') this.#state = 'started';
  }

  onEvent(event: TableEvent): void {
    if (this.#state === 'started' && event.kind === 'session-opened') this.#state = 'over';
  }

  /** Call it once per heartbeat interval, in every role. */
  sweep({ leader, leads }: Pick<CoreStatus, 'leader' | 'leads'>, now: number): void {
    if (this.#wasAway(now)) {
      this.#state = 'behind';
      this.#led = undefined;
    }
    if (leader === undefined) return;
    this.#led ??= { since: now, at: now };
    this.#led.at = now;
    if (this.#state === 'over' || !leads || this.#isRaising) return;
    if (now - this.#led.since >= this.#deps.ttlMax) this.#raiseTokens();
  }

  #wasAway(now: number): boolean {
    const { isFounder, ttlMax } = this.#deps;
    if (isFounder && this.#state === 'over') return false;
    return this.#led !== undefined && now - this.#led.at >= ttlMax;
  }

  #raiseTokens(): void {
    const { table, clock, raise } = this.#deps;
    const led = this.#led;
    // A cluster that was founded with `members` may have small tokens, and resources that take no others.
    const isTimed = (table().founders?.above ?? 0) > 0;
    this.#isRaising = true;
    raise(isTimed ? tokenFloor(clock.wall()) : 0, ({ ok }) => {
      this.#isRaising = false;
      if (ok && led === this.#led) this.#state = 'over';
    });
  }
}
