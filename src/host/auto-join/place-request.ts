import type { FleetConnection } from '../../client/index.ts';
import type { Failure } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';

interface PlaceRequestDeps {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly connection: FleetConnection;
}

/** How long a request for a place may take, in milliseconds. */
const answerMs = 10_000;

/** Asks the leader whether the cluster has a place for the node of this process. One request is under way at a time. */
export class PlaceRequest {
  readonly #deps: PlaceRequestDeps;
  #isOpen = false;

  constructor(deps: PlaceRequestDeps) {
    this.#deps = deps;
  }

  /** Calls `done` once, without a failure if the cluster has a place. Does nothing while no node serves this process. */
  ask(done: (failure: Failure | undefined) => void): void {
    const { clock, connection, nodeId } = this.#deps;
    if (this.#isOpen || connection.gateway.outage !== undefined) return;
    this.#isOpen = true;
    let isOver = false;
    const settle = (failure: Failure | undefined): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#isOpen = false;
      done(failure);
    };
    const timer = clock.after(answerMs, () => settle({ code: 'CONNECTION', text: 'the leader does not answer' }));
    connection.gateway.administer({ kind: 'join', nodeId }, (outcome) =>
      settle(outcome.ok ? undefined : outcome.failure),
    );
  }
}
