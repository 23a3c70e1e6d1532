import type { AdminOutcome, AdminRequest, Failure } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import type { ClientMessage } from '../protocol/index.ts';
import type { Connection } from './connection.ts';
import { failureOfMalformed } from './malformed.ts';

type Done = (outcome: AdminOutcome) => void;

interface RemoteAdministrationDeps {
  readonly clock: Clock;
  readonly connection: Pick<Connection, 'failure'>;
  readonly send: Connection['send'];
  /** Returns a new message id, unique among all messages of this client. */
  readonly takeId: () => number;
}

/** In milliseconds. A replaced node has to fetch the whole table. */
const replaceTimeoutMs = 600_000;

/** The most open requests. A node accepts one at a time from each client. */
const openMax = 64;

const tooMany: Failure = { code: 'OVERLOADED', text: `${openMax} administrative requests are pending` };

/** The requests of a client that change the cluster itself. Each is sent once, to the node that serves the client. */
export class RemoteAdministration {
  readonly #deps: RemoteAdministrationDeps;
  readonly #open = new Map<number, { readonly done: Done; readonly timer: Timer }>();
  #refusal: Failure | undefined;

  constructor(deps: RemoteAdministrationDeps) {
    this.#deps = deps;
  }

  administer(request: AdminRequest, done: Done): void {
    const { clock, connection, send, takeId } = this.#deps;
    const refusal = this.#refusal ?? (this.#open.size >= openMax ? tooMany : undefined);
    if (refusal !== undefined) return this.#failSoon(done, refusal);
    const id = takeId();
    const message = clientMessageOf(request, id);
    const malformed = failureOfMalformed(message);
    if (malformed !== undefined) return this.#failSoon(done, malformed);
    if (!send(message)) return this.#failSoon(done, { ...connection.failure, isUnsent: true });
    const timer = clock.after(replaceTimeoutMs, () =>
      this.#giveUp(id, 'the request is taking too long; see the status of the node'),
    );
    this.#open.set(id, { done, timer });
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** Whether `id` belongs to an open request. */
  awaits(id: number): boolean {
    return this.#open.has(id);
  }

  answered(id: number, outcome: AdminOutcome): void {
    this.#take(id)?.(outcome);
  }

  /** Another node serves this client, so the outcomes of all open requests are unknown. */
  connected(): void {
    for (const id of [...this.#open.keys()]) this.#giveUp(id, 'the node that was asked is gone; see its status');
  }

  /** Fails all open and all later requests. */
  close(failure: Failure): void {
    this.#refusal = failure;
    for (const id of [...this.#open.keys()]) {
      const done = this.#take(id);
      if (done !== undefined) this.#failSoon(done, failure);
    }
  }

  #giveUp(id: number, text: string): void {
    this.answered(id, { ok: false, failure: { code: 'CONNECTION', text } });
  }

  #failSoon(done: Done, failure: Failure): void {
    this.#deps.clock.soon(() => done({ ok: false, failure }));
  }

  #take(id: number): Done | undefined {
    const pending = this.#open.get(id);
    this.#open.delete(id);
    pending?.timer.cancel();
    return pending?.done;
  }
}

const clientMessageOf = (request: AdminRequest, id: number): ClientMessage =>
  request.kind === 'replace' ? { kind: 'replace', id, nodeId: request.nodeId } : { kind: 'admin', id, request };
