import { decodeSessions } from '../../../src/api/queries/views.ts';
import { type OperatorRequestBody, operatorRequestOf } from '../../../src/session/requests/immediate-request.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { AcquireSpec } from '../../acquire-params.ts';
import type { NodeSimulation } from './node-simulation.ts';
import { type DrawnRequest, nameAt } from './request-generator.ts';
import type { WorkerConnection } from './worker.ts';

/** The parts of a worker that are used here. */
interface WorkerAccess {
  readonly connection: WorkerConnection;
  readonly pool: SessionPool;
  /** Registers a request. The returned function must be called with its result. */
  readonly ask: (what: string) => () => void;
  /** A separate random stream, so that runs without operators do not change. */
  readonly stream: RandomStream;
}

/** Receives whether the cluster has answered. */
type Done = (isAnswered: boolean) => void;

/** The part of a worker that acts as an operator. */
export class OperatorWorker {
  readonly #simulation: NodeSimulation;
  readonly #access: WorkerAccess;

  constructor(simulation: NodeSimulation, access: WorkerAccess) {
    this.#simulation = simulation;
    this.#access = access;
  }

  /** Draws whether the worker acts as an operator now. */
  get wantsToAct(): boolean {
    return this.#simulation.conditions.hasOperators && this.#access.stream.chance(0.1);
  }

  /** Draws whether a request steals the lock instead of waiting for it. */
  stealing({ parts, owner, options }: DrawnRequest): AcquireSpec['steals'] {
    const isPlain = owner === undefined && options === undefined;
    const isApt = isPlain && (parts === undefined || (parts.length === 1 && parts[0]?.mode === 'W'));
    if (!this.#simulation.conditions.hasOperators || !isApt || !this.#access.stream.chance(0.1)) return undefined;
    return { actor: this.#access.connection.name, reason: 'in haste' };
  }

  /** Revokes a hold or ends a session. */
  act(done: Done): void {
    const { stream, connection } = this.#access;
    const by = { actor: connection.name, reason: 'it could' };
    if (stream.chance(0.2)) return this.#closeSession(by, done);
    const name = nameAt(stream.int(1, this.#simulation.conditions.locks));
    const kind = stream.chance(0.2) ? 'request-revoke' : 'force-release';
    this.#order({ kind, name, token: undefined, ...by }, done);
  }

  forceRelease(name: string): void {
    const by = { actor: this.#access.connection.name, reason: 'it was told to' };
    this.#order({ kind: 'force-release', name, token: undefined, ...by }, () => {});
  }

  #closeSession(by: { readonly actor: string; readonly reason: string }, done: Done): void {
    const { stream, connection, ask } = this.#access;
    const settle = ask('sessions');
    connection.gateway.query({ kind: 'sessions', consistency: 'local' }, (outcome) => {
      settle();
      const ids = outcome.ok ? decodeSessions(outcome.value).map(({ session }) => session) : [];
      if (ids.length === 0) return done(false);
      this.#order({ kind: 'end-session', target: stream.pick(ids), ...by }, done);
    });
  }

  #order(order: OperatorRequestBody, done: Done): void {
    const { connection, pool, ask } = this.#access;
    const settle = ask(order.kind);
    if (order.kind === 'force-release') this.#simulation.count('requests for a forced release');
    pool.run(operatorRequestOf(order), (outcome) => {
      settle();
      this.#simulation.trace(
        connection.name,
        `${order.kind} ${outcome.ok ? outcome.answer.kind : 'failed'}`,
        undefined,
      );
      done(outcome.ok);
    });
  }
}
