import { decodeFlag, decodeRegister } from '../../../src/api/queries/views.ts';
import type { Runtime } from '../../../src/node/index.ts';
import { lookUpsMax } from '../../../src/server/client-reads.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { Claim } from './lock-checker.ts';
import type { NodeSimulation } from './node-simulation.ts';
import { type RegisterWrite, registerAt, type WriteResult } from './register-checker.ts';
import type { WorkerConnection } from './worker.ts';

/** The parts of a worker that are used here. */
interface WorkerAccess {
  readonly connection: WorkerConnection;
  readonly pool: SessionPool;
  /** Registers a request. The returned function must be called with its result. */
  readonly ask: (what: string) => () => void;
}

/** Workers read registers only linearizably. So a node looks one up locally only if another read's round has confirmed it. */
export function countSharedReads(runtime: Runtime, count: () => void): void {
  const query = runtime.query.bind(runtime);
  runtime.query = (asked, done) => {
    if (asked.kind === 'register' && asked.consistency === 'local') count();
    query(asked, done);
  };
}

/** The part of a worker that writes registers under its holds, and verifies the holds. */
export class RegisterWorker {
  readonly #simulation: NodeSimulation;
  readonly #access: WorkerAccess;
  /** A separate random stream, so that runs without registers do not change. */
  readonly #stream: RandomStream;
  #writes = 0;
  /** The last known version of each register. */
  readonly #seen = new Map<string, number>();
  /** The tokens under which writes found no hold, although they were called before its release. */
  readonly #fenced = new WeakMap<Claim, number>();
  /** The tokens under which the cluster has confirmed releases. */
  readonly #released = new WeakMap<Claim, number>();

  constructor(simulation: NodeSimulation, access: WorkerAccess) {
    this.#simulation = simulation;
    this.#access = access;
    this.#stream = new RandomStream(
      simulation.conditions.seed,
      `scribe ${access.connection.name} at ${simulation.cluster.time.now}`,
    );
  }

  /** Schedules writes, reads and verifications during the time of a hold, and some after it. */
  holds(claims: readonly Claim[], holdMs: number): void {
    if (this.#simulation.conditions.registers === 0) return;
    for (const claim of claims) {
      if (!this.#stream.chance(0.5)) continue;
      const { token } = claim.hold;
      this.#later(holdMs * this.#stream.between(0, 1.5), () => this.#write(claim, token));
      if (this.#stream.chance(0.5)) this.#later(holdMs * this.#stream.between(0, 1.5), () => this.#readSome());
      if (this.#stream.chance(0.5))
        this.#later(holdMs * this.#stream.between(0, 1.5), () => this.#verify(claim, token));
    }
  }

  /**
   * Call it just before a release, which often has a write in its own turn. Returns a function to call if the cluster confirms
   * the release. O21: then no earlier write has missed the hold.
   */
  beforeRelease(claim: Claim): () => void {
    const { conditions, checker, isOver } = this.#simulation;
    const { hold } = claim;
    if (conditions.registers > 0 && !isOver && this.#stream.chance(0.2)) {
      checker.count('writes just before a release');
      this.#write(claim, hold.token);
    }
    return () => {
      if (hold.isPassedOn || hold.lossDespiteRelease() !== undefined) return;
      this.#released.set(claim, hold.token);
      this.#checkOrder(claim);
    };
  }

  #checkOrder(claim: Claim): void {
    const isInOrder = !this.#released.has(claim) || this.#fenced.get(claim) !== this.#released.get(claim);
    const text = (): string => `the release of ${claim.hold.name} has passed a write`;
    this.#simulation.check(() => this.#simulation.checker.assert(isInOrder, 'O21', text));
  }

  #later(ms: number, act: () => void): void {
    this.#access.connection.clock.after(ms, () => {
      if (!this.#simulation.isOver) act();
    });
  }

  #write(claim: Claim, token: number): void {
    const { connection, pool, ask } = this.#access;
    const { lockChecker, cluster } = this.#simulation;
    this.#writes += 1;
    const at = this.#stream.int(1, this.#simulation.conditions.registers);
    const register = registerAt(at);
    const isDelete = at > 1 && this.#stream.chance(0.2);
    const value = isDelete ? null : `${connection.name} ${cluster.time.now} ${this.#writes}`;
    const expected = this.#stream.chance(0.5) ? undefined : (this.#seen.get(register) ?? 0);
    const write: RegisterWrite = { register, value, expected, claim, token };
    const check = lockChecker.registers.write(write);
    const settle = ask(`write ${register}`);
    const guard = { name: claim.hold.name, token };
    const request = { kind: 'write', register, value, expected } as const;
    const { isReleased } = claim;
    pool.run({ body: { kind: 'guarded', guard, request }, undone: 'not written' }, (outcome) => {
      settle();
      this.#simulation.trace(
        connection.name,
        `${register} under ${guard.name}`,
        outcome.ok ? outcome.answer : 'no answer',
      );
      if (!outcome.ok) return;
      const { answer } = outcome;
      if (answer.kind === 'fenced' && answer.highest === 0 && !isReleased) this.#fenced.set(claim, token);
      this.#checkOrder(claim);
      const result: WriteResult | undefined =
        answer.kind === 'written'
          ? { version: answer.version }
          : answer.kind === 'version-mismatch'
            ? 'mismatch'
            : answer.kind === 'fenced'
              ? 'fenced'
              : undefined;
      if (answer.kind === 'written' || answer.kind === 'version-mismatch') this.#seen.set(register, answer.version);
      if (result !== undefined) this.#simulation.check(() => check(result));
    });
  }

  /** Some reads of a client come in a burst that its node cannot look up at once, and a few more during its round. */
  #readSome(): void {
    this.#read();
    if (this.#access.connection.isHome || !this.#stream.chance(0.1)) return;
    for (let read = 0; read < 2 * lookUpsMax + 12; read += 1) this.#read();
    for (let read = 0; read < 4; read += 1) this.#later(this.#stream.between(0, 50), () => this.#read());
  }

  #read(): void {
    const register = registerAt(this.#stream.int(1, this.#simulation.conditions.registers));
    const check = this.#simulation.lockChecker.registers.check(register);
    const settle = this.#access.ask(`look at ${register}`);
    this.#access.connection.gateway.query(
      { kind: 'register', name: register, consistency: 'linearizable' },
      (outcome) => {
        settle();
        if (!outcome.ok) return;
        const seen = decodeRegister(outcome.value) ?? undefined;
        this.#seen.set(register, seen?.version ?? 0);
        this.#simulation.check(() => check(seen));
      },
    );
  }

  /** O5: `verify` confirms a hold that existed during the whole request, and does not confirm a former one. */
  #verify(claim: Claim, token: number): void {
    const { lockChecker, checker } = this.#simulation;
    const { hold } = claim;
    const isOver = lockChecker.isSucceeded(claim, token);
    const settle = this.#access.ask(`verify ${hold.name}`);
    const query = { kind: 'verify', name: hold.name, token, consistency: 'linearizable' } as const;
    this.#access.connection.gateway.query(query, (outcome) => {
      settle();
      if (!outcome.ok) return;
      const isCurrent = decodeFlag(outcome.value);
      checker.count('verifications');
      this.#simulation.check(() => {
        checker.assert(
          !isCurrent || !isOver,
          'O5',
          () => `${hold.name} is verified with ${token}, but was granted again since`,
        );
        const isItsOwn =
          !claim.isReleased && hold.token === token && !hold.isConverting && !lockChecker.wasForced(token);
        const mustBeCurrent = isItsOwn && lockChecker.isBounded && hold.isHeld;
        checker.assert(
          isCurrent || !mustBeCurrent,
          'O5',
          () => `${hold.name} is held with ${token}, but fails verification`,
        );
      });
    });
  }
}
