import { decodeResult } from '../../../src/api/queries/views.ts';
import { resultsLevel } from '../../../src/commands/index.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { Claim } from './lock-checker.ts';
import type { NodeSimulation } from './node-simulation.ts';
import type { WorkerConnection } from './worker.ts';

/** The parts of a worker that are used here. */
interface WorkerAccess {
  readonly connection: WorkerConnection;
  readonly pool: SessionPool;
  /** Registers a request. The returned function must be called with its result. */
  readonly ask: (what: string) => () => void;
}

/** The longest time for which a result is kept, in milliseconds. */
const keepMsMax = 3_000;

/** The part of a worker that sends what `singleFlight` sends: it reads and publishes results under its exclusive holds. */
export class ResultWorker {
  readonly #simulation: NodeSimulation;
  readonly #access: WorkerAccess;
  /** A separate random stream, so that runs without single flight do not change. */
  readonly #stream: RandomStream;
  #publications = 0;

  constructor(simulation: NodeSimulation, access: WorkerAccess) {
    const { conditions, cluster } = simulation;
    this.#simulation = simulation;
    this.#access = access;
    this.#stream = new RandomStream(conditions.seed, `results ${access.connection.name} at ${cluster.time.now}`);
  }

  /** Schedules a publication during the time of a hold or after it, and reads before and after that. */
  holds(claims: readonly Claim[], holdMs: number): void {
    if (!this.#simulation.conditions.faults.includes('single-flight')) return;
    for (const claim of claims) {
      if (claim.hold.mode !== 'X' || !this.#stream.chance(0.6)) continue;
      this.#read(claim.hold.name);
      this.#later(holdMs * this.#stream.between(0, 1.3), () => this.#publish(claim));
    }
  }

  #later(ms: number, act: () => void): void {
    this.#access.connection.clock.after(ms, () => {
      if (!this.#simulation.isOver) act();
    });
  }

  #publish(claim: Claim): void {
    const { connection, pool, ask } = this.#access;
    const { lockChecker, resultChecker, cluster } = this.#simulation;
    if (connection.gateway.level < resultsLevel) return;
    const { name, token } = claim.hold;
    this.#publications += 1;
    const value = `${connection.name} ${cluster.time.now} ${this.#publications}`;
    const keepMs = this.#stream.chance(0.4) ? 0 : Math.ceil(this.#stream.logUniform(10, keepMsMax));
    const check = resultChecker.publish({ name, token, value }, lockChecker.isSucceeded(claim, token));
    const settle = ask(`publish a result of ${name}`);
    pool.run({ body: { kind: 'publish', name, token, value, keepMs }, undone: 'not published' }, (outcome) => {
      settle();
      this.#simulation.trace(connection.name, `result of ${name}`, outcome.ok ? outcome.answer : 'no answer');
      if (outcome.ok) this.#simulation.check(() => check(outcome.answer));
      this.#later(keepMs * this.#stream.between(0, 1.2), () => this.#read(name));
    });
  }

  #read(name: string): void {
    const { connection, ask } = this.#access;
    const check = this.#simulation.resultChecker.read(name);
    const settle = ask(`read the result of ${name}`);
    connection.gateway.query({ kind: 'result', name, consistency: 'linearizable' }, (outcome) => {
      settle();
      if (outcome.ok) this.#simulation.check(() => check(decodeResult(outcome.value)));
    });
  }
}
