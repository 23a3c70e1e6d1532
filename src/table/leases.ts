import { type Answer, answers, type Emit, type LeaseRequest, leaseLimitMs, type TakeLease } from '../commands/index.ts';
import { nextInTurn } from './absence.ts';
import type { CommandContext } from './command-context.ts';
import { type LockRecord, noSessionId } from './records.ts';
import type { TableState } from './state.ts';

const extensionsOf = ({ details }: LockRecord): number => details?.timeLimit?.extensions ?? 0;

/** Executes the requests about leases. A lease has no secret, so it cannot be taken over, and no other hold has an id. */
export class Leases {
  readonly #state: TableState;
  readonly #context: CommandContext;

  constructor(state: TableState, context: CommandContext) {
    this.#state = state;
    this.#context = context;
  }

  execute(request: LeaseRequest, emit: Emit): Answer {
    if (request.kind === 'take-lease') return this.#take(request, emit);
    const hold = this.#state.locks.get(request.name)?.holders.head;
    if (hold === undefined || hold.details?.leaseId !== request.id) return answers.notHeld;
    if (request.kind === 'extend-lease') {
      if (request.ttlMs > 0) this.#context.locks.extend(hold, leaseLimitMs(request.ttlMs));
      return answers.leased(hold.token, extensionsOf(hold));
    }
    if (hold.token !== request.token) return answers.notHeld;
    if (extensionsOf(hold) !== request.extensions) return answers.leased(hold.token, extensionsOf(hold));
    this.end(hold, emit);
    return answers.released;
  }

  /** The lease is released or has expired. Both are its normal end, so neither is reported as a loss. */
  end(lease: LockRecord, emit: Emit): void {
    this.#context.locks.endHold(lease);
    emit({ kind: 'released', name: lease.lock.name, session: noSessionId, token: lease.token });
    this.#context.grants.nextOf(lease.lock, emit);
  }

  #take({ name, id, ttlMs }: TakeLease, emit: Emit): Answer {
    const refusal = this.#refusal(name);
    if (refusal !== undefined) return refusal;
    const { locks, grants } = this.#context;
    const lease = locks.lease({ name, token: locks.nextToken(), id, limitMs: leaseLimitMs(ttlMs) });
    grants.emitGranted(lease, emit);
    return answers.leased(lease.token, 0);
  }

  #refusal(name: string): Answer | undefined {
    const { locks, owners, totals, limits } = this.#state;
    const lock = locks.get(name);
    if (lock !== undefined) {
      if (lock.kind !== 'exclusive') return answers.kindMismatch(name, lock.kind);
      if (!lock.admits('X', 1) || nextInTurn(lock, owners) !== undefined) return answers.busy;
    } else if (locks.size >= limits.locksMax) return answers.exceeded('locks', limits.locksMax);
    return totals.leases >= limits.leasesMax ? answers.exceeded('leases', limits.leasesMax) : undefined;
  }
}
