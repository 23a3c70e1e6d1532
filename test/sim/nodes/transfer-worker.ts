import { decodeLock } from '../../../src/api/queries/views.ts';
import { LimitExceededError, NotHeldError } from '../../../src/errors.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { AcquireOutcome, PendingCall } from '../../../src/session/index.ts';
import { operatorRequestOf } from '../../../src/session/requests/immediate-request.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { AcquireSpec } from '../../acquire-params.ts';
import type { Claim } from './lock-checker.ts';
import type { NodeSimulation } from './node-simulation.ts';
import { type DrawnRequest, nameAt } from './request-generator.ts';
import type { WorkerConnection } from './worker.ts';

/** Allows any worker to take over a hold. */
export interface Ticket {
  readonly name: string;
  readonly secret: string;
  /** The token of the hold when it was acquired. */
  readonly token: number;
  /** The hold may have several entries, so a release need not end it. */
  mayBeReentered?: boolean;
}

/** The parts of a worker that are used here. */
interface WorkerAccess {
  readonly connection: WorkerConnection;
  readonly pool: SessionPool;
  /** Registers a request. The returned function must be called with its result. */
  readonly ask: (what: string) => () => void;
  /** Calls `heard` with the outcome, and then `done` with the holds. */
  readonly acquire: (
    request: AcquireSpec,
    done: (claims: readonly Claim[] | undefined) => void,
    heard: (outcome: AcquireOutcome) => void,
  ) => PendingCall;
  readonly release: (claims: readonly Claim[], done: () => void) => void;
}

/** Time between checks for holds that remain. */
const clearMs = 500;

/** The part of a worker that offers its holds to others, and takes over the holds of others. */
export class TransferWorker {
  readonly #simulation: NodeSimulation;
  readonly #access: WorkerAccess;
  /** A separate random stream, so that runs without transfers do not change. */
  readonly #stream: RandomStream;
  /** The newest request of this worker with each ticket. */
  readonly #newest = new WeakMap<Ticket, AcquireSpec>();

  constructor(simulation: NodeSimulation, access: WorkerAccess) {
    this.#simulation = simulation;
    this.#access = access;
    this.#stream = new RandomStream(
      simulation.conditions.seed,
      `heir ${access.connection.name} at ${simulation.cluster.time.now}`,
    );
  }

  /** Draws whether the worker takes over a hold now. */
  get wantsToAct(): boolean {
    return (
      this.#simulation.conditions.transfersHolds && this.#simulation.tickets.length > 0 && this.#stream.chance(0.3)
    );
  }

  /** Adds a ticket to some requests, and makes some of them sticky. */
  withTicket(drawn: DrawnRequest): DrawnRequest {
    if (!this.#simulation.conditions.transfersHolds || drawn.parts === undefined || !this.#stream.chance(0.7))
      return drawn;
    const sticky = this.#stream.chance(0.8) ? true : undefined;
    return { ...drawn, reenters: false, options: { ...drawn.options, secret: this.#secret(), sticky } };
  }

  /** Offers a hold to all workers. */
  holds(hold: Hold): void {
    const { name, token, options } = hold;
    const isKnown = this.#simulation.tickets.some(
      (ticket) => ticket.name === name && ticket.secret === options?.secret,
    );
    if (options?.secret !== undefined && !isKnown)
      this.#simulation.tickets.push({ name, secret: options.secret, token });
  }

  /** This worker asks for another entry into its hold of this lock. */
  reenters(name: string): void {
    for (const ticket of this.#simulation.tickets) if (ticket.name === name) ticket.mayBeReentered = true;
  }

  /** An entry was released. If it was the only one, the ticket is no longer valid. */
  released({ name, options }: Hold): void {
    const ticket = this.#simulation.tickets.find((each) => each.name === name && each.secret === options?.secret);
    if (ticket !== undefined && ticket.mayBeReentered !== true) this.#simulation.forget(ticket);
  }

  /** Takes over a hold. Some timeouts are so short that the outcome is unknown. */
  takeOver(done: (claims: readonly Claim[] | undefined) => void): void {
    const limitMs = this.#stream.chance(0.3) ? this.#stream.logUniform(1, 3_000) : undefined;
    const isPinned = this.#stream.chance(0.2);
    this.#takeOver(this.#stream.pick(this.#simulation.tickets), { limitMs, isPinned }, done);
  }

  /** After the faults: takes over and releases all remaining holds, and force-releases those without a ticket. */
  clear(isClear: () => boolean): void {
    if (!this.#simulation.conditions.transfersHolds || isClear()) return;
    const again = (): void => {
      this.#access.connection.clock.after(clearMs, () => this.clear(isClear));
    };
    const [ticket] = this.#simulation.tickets;
    if (ticket === undefined) return this.#forceRelease(1, again);
    this.#takeOver(ticket, { limitMs: undefined, isPinned: false }, (claims) => {
      if (claims !== undefined) this.#access.release(claims, () => this.clear(isClear));
      else if (this.#simulation.tickets.includes(ticket)) again();
      else this.clear(isClear);
    });
  }

  #takeOver(
    ticket: Ticket,
    { limitMs, isPinned }: { readonly limitMs: number | undefined; readonly isPinned: boolean },
    done: (claims: readonly Claim[] | undefined) => void,
  ): void {
    const { name, secret, token } = ticket;
    const takesOver = { secret, token: isPinned ? token : undefined };
    const request: AcquireSpec = { name, waits: true, limitMs, takesOver };
    this.#newest.set(ticket, request);
    this.#access.acquire(request, done, (outcome) => {
      if (outcome.kind === 'granted') this.#simulation.count('hand-overs');
      // The TTL of all workers is too long for the `maxHold` of this hold. After the faults, an operator has to end it.
      const isRefused = outcome.kind === 'failed' && outcome.error instanceof LimitExceededError;
      if (isRefused && this.#simulation.isOver) this.#simulation.forget(ticket);
      // The token may have changed. But if no hold has this secret, the ticket is no longer valid.
      const isOver = outcome.kind === 'failed' && outcome.error instanceof NotHeldError && !isPinned;
      // A request that a later one of the same session has overtaken fails in the same way, and proves nothing.
      if (isOver && this.#newest.get(ticket) === request) this.#simulation.forget(ticket);
    });
  }

  /** Force-releases holds without a session and without a ticket, beginning with the lock of this number. */
  #forceRelease(at: number, done: () => void): void {
    if (at > this.#simulation.conditions.locks) return done();
    const name = nameAt(at);
    const settle = this.#access.ask(`what is left of ${name}`);
    this.#access.connection.gateway.query({ kind: 'inspect', name, consistency: 'linearizable' }, (outcome) => {
      settle();
      const holders = outcome.ok ? (decodeLock(outcome.value)?.holders ?? []) : [];
      const orphan = holders.find(({ session }) => session === 0);
      if (orphan === undefined) return this.#forceRelease(at + 1, done);
      const end = this.#access.ask(`the end of ${name}`);
      const by = { actor: this.#access.connection.name, reason: 'nobody has it' };
      const order = { kind: 'force-release', name, token: orphan.token, ...by } as const;
      this.#access.pool.run(operatorRequestOf(order), () => {
        end();
        this.#forceRelease(at, done);
      });
    });
  }

  #secret(): string {
    return Array.from({ length: 4 }, () => this.#stream.u32().toString(16).padStart(8, '0')).join('');
  }
}
