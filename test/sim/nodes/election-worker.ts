import { type CampaignCallbacks, type CampaignDeps, CampaignLoop } from '../../../src/api/election/campaign-loop.ts';
import {
  type ElectionView,
  LeaderWatch,
  type QueryCluster,
  type WatchResult,
} from '../../../src/api/election/leader-watch.ts';
import { errorFor } from '../../../src/gateway/errors.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { requestOf } from '../../acquire-params.ts';
import { valueAt } from './election-checker.ts';
import type { Claim, HolderProcess, RequestTime } from './lock-checker.ts';
import type { NodeSimulation } from './node-simulation.ts';
import type { WorkerConnection } from './worker.ts';

/** The name of the only election of a run. No other lock has it. */
const name = 'election';

const parts = [{ name, mode: 'X', permits: 1, limit: 0 }] as const;

/** Longer than any TTL in the simulator. */
const termMsMax = 10_000;

export interface ElectionWorkerOptions {
  readonly simulation: NodeSimulation;
  readonly connection: WorkerConnection;
  readonly pool: SessionPool;
  /** The process that the lock checker records as the holder. */
  readonly holder: HolderProcess;
  readonly stream: RandomStream;
}

/** A current term as a leader. */
interface Term {
  readonly claim: Claim;
  readonly ended: (failure?: { readonly error: unknown }) => void;
  isOver: boolean;
}

/** The part of a worker that campaigns in an election all the time, and observes the leader. */
export class ElectionWorker implements CampaignCallbacks {
  readonly #options: ElectionWorkerOptions;
  readonly #campaign: CampaignLoop;
  readonly #watch: LeaderWatch;
  readonly #check: (view: ElectionView) => void;
  #moment: RequestTime = { claims: [], tokenHighest: 0, mayEnter: false };
  #term: Term | undefined;
  #isOver = false;

  constructor(options: ElectionWorkerOptions) {
    const { simulation, connection, pool, stream } = options;
    this.#options = options;
    const request = requestOf({ name, parts, waits: true, options: { metadata: valueAt(connection.name, 0) } });
    const plan = { request, again: true, retryDelayMs: stream.logUniform(10, 1_000) };
    this.#campaign = new CampaignLoop(plan, { pool: this.#watched(pool), clock: connection.clock }, this);
    this.#watch = new LeaderWatch(name, this.#ask, connection.clock);
    this.#check = simulation.electionChecker.observer(connection.name);
  }

  /** True when neither a campaign nor a term is active. */
  get isIdle(): boolean {
    return this.#isOver;
  }

  start(): void {
    this.#campaign.begin();
    this.#observe();
  }

  /** Ends the campaign. */
  stop(): void {
    this.#watch.close();
    this.#campaign.stop();
  }

  leads(hold: Hold, ended: Term['ended']): void {
    const { simulation, holder, connection, stream } = this.#options;
    simulation.trace(connection.name, `leads ${name}`, hold.token);
    simulation.count('terms');
    simulation.check(() => {
      const term: Term = { claim: simulation.lockChecker.granted(holder, hold, this.#moment), ended, isOver: false };
      this.#term = term;
      this.#listen(term);
      this.#proclaim(term, 1);
      const ms = stream.exponential(2 * simulation.conditions.hold) * (stream.chance(0.1) ? 20 : 1);
      connection.clock.after(Math.min(ms, termMsMax), () => this.#end(term));
    });
  }

  stops(): void {
    this.#drain(this.#term);
  }

  failed(): undefined {
    return undefined;
  }

  over(): void {
    this.#isOver = true;
  }

  #listen(term: Term): void {
    const { holder } = this.#options;
    term.claim.hold.listen({
      jeopardy: () => undefined,
      recovered: () => {
        term.claim.sleptMs = holder.sleptMs;
      },
      lost: () => {
        term.claim.knowsLoss = true;
        this.#drain(term);
      },
    });
  }

  /** Ends the term after a short time, as an application would. */
  #drain(term: Term | undefined): void {
    const { connection, stream } = this.#options;
    if (term !== undefined) connection.clock.after(stream.exponential(100), () => this.#end(term));
  }

  #end(term: Term): void {
    if (term.isOver) return;
    term.isOver = true;
    const { simulation, connection, stream } = this.#options;
    simulation.trace(connection.name, `has led ${name}`, term.claim.hold.token);
    simulation.lockChecker.released(term.claim);
    term.ended(stream.chance(0.2) ? { error: 'a term that failed' } : undefined);
  }

  #proclaim(term: Term, count: number): void {
    const { simulation, connection, pool, stream } = this.#options;
    connection.clock.after(stream.exponential(simulation.conditions.hold / 2), () => {
      const { hold } = term.claim;
      if (term.isOver || hold.isGone) return;
      hold.proclaim({ value: valueAt(connection.name, count), limitMs: pool.ttlMs }, (error) => {
        if (error !== undefined) return;
        simulation.count('proclamations');
        simulation.electionChecker.confirmed(hold.token, count);
      });
      this.#proclaim(term, count + 1);
    });
  }

  /** Some observers ask again at once and some later. Sometimes there is a second observer. */
  #observe(): void {
    const { simulation, connection, stream } = this.#options;
    this.#watch.next((result) => {
      this.#saw(result, this.#check);
      if (!result.ok) return;
      connection.clock.after(stream.chance(0.5) ? 0 : stream.exponential(1_000), () => {
        if (simulation.isOver) return;
        if (stream.chance(0.3)) this.#observeOnce();
        this.#observe();
      });
    });
  }

  #observeOnce(): void {
    const { simulation, connection } = this.#options;
    const expect = simulation.electionChecker.expectation(connection.name);
    new LeaderWatch(name, this.#ask, connection.clock).once((result) => this.#saw(result, expect));
  }

  #saw(result: WatchResult, check: (view: ElectionView) => void): void {
    const { simulation, connection } = this.#options;
    if (!result.ok || !connection.isAlive()) return;
    simulation.count('observations');
    simulation.check(() => check(result.view));
  }

  readonly #ask: QueryCluster = (query, done) => {
    this.#options.connection.gateway.query(query, (outcome) => {
      if (outcome.ok) done(outcome);
      else done({ ok: false, error: errorFor(outcome.failure) });
    });
  };

  /** Records the time of each request for the lock checker. */
  #watched(pool: SessionPool): CampaignDeps['pool'] {
    return {
      whenStopped: (tell) => pool.whenStopped(tell),
      whenRetiring: (tell) => pool.whenRetiring(tell),
      acquire: (params, done) => {
        this.#moment = this.#options.simulation.lockChecker.requestTime();
        return pool.acquire(params, done);
      },
    };
  }
}
