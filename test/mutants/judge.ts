import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Copy } from './copy.ts';
import type { KillerRecord } from './killer-record.ts';
import type { Mutant } from './mutant.ts';
import type { FailedTest, TestName } from './runner/messages.ts';

/** What the tests made of one mutant. */
export interface Verdict {
  readonly isDead: boolean;
  /** The seed and the test that found it with its error, or the guard that no test covers. */
  readonly details: readonly string[];
}

/** What a judge needs of a copy of the repository. */
export type TestedCopy = Pick<Copy, 'path' | 'with' | 'withBuild'> & { readonly tests: Pick<Copy['tests'], 'run'> };

/** Whether a test of the mutant starts processes or threads, which run the built package or its modules. */
export const needsBuild = (root: string, { killer }: Mutant): boolean =>
  killer.tests.some(
    (path) =>
      /^test\/e2e\/.*\.(real|heavy)\./.test(path) ||
      (path.endsWith('.ts') &&
        /dist\/unbundled|\.\/threads\.ts|process-cluster\.ts/.test(readFileSync(join(root, path), 'utf8'))),
  );

/**
 * Runs the tests of one mutant after the other. A mutant is dead if a test fails with it and passes without it. A busy
 * machine can cause a timeout too, so a test that timed out must then fail with the mutant once more.
 *
 * The recorded killer runs alone. Only if it does not fail do all tests of the mutant run, and the record is corrected.
 */
export class Judge {
  readonly #copy: TestedCopy;
  readonly #record: Pick<KillerRecord, 'get' | 'set' | 'delete'>;
  /** The tests that have passed without a mutant. */
  readonly #soundTests: Set<string>;
  /** The simulator's seeds up to this one have passed without a mutant. */
  #soundSeeds = 0;

  /** The judges of one run share `soundTests`. */
  constructor(
    copy: TestedCopy,
    record: Pick<KillerRecord, 'get' | 'set' | 'delete'>,
    soundTests: Set<string> = new Set(),
  ) {
    this.#soundTests = soundTests;
    this.#copy = copy;
    this.#record = record;
  }

  /**
   * Runs tests of different files without a mutant, which loads the sources once instead of once for each. A test counts only
   * if it was alone in its file, as it is with a mutant: one that needs its neighbours would fail for every mutant.
   */
  async tryWithoutMutant(tests: readonly TestName[]): Promise<void> {
    const { passed } = await this.#copy.tests.run(
      tests.map(({ path }) => path),
      { ...only(...tests), limitMs: 900_000 },
    );
    for (const test of passed) {
      if (passed.every((other) => other === test || other.path !== test.path)) this.#soundTests.add(keyOf(test));
    }
  }

  /** Rejects if the runs prove nothing. The node simulator runs this many `seeds` as well. */
  async verdictOn(mutant: Mutant, seeds: number): Promise<Verdict> {
    const test = await this.#confirmedKiller(mutant);
    const details = test === undefined ? [mutant.guard] : [test.name, test.message];
    if (seeds === 0) return { isDead: test !== undefined, details };
    const violation = await this.#confirmedViolation(mutant, seeds);
    return {
      isDead: test !== undefined && (violation !== undefined || mutant.killer.seeds === undefined),
      details: [violation ?? `not in ${seeds} seeds`, ...details],
    };
  }

  async #confirmedKiller(mutant: Mutant, attemptsLeft = 3): Promise<FailedTest | undefined> {
    const failed = await this.#with(mutant, () => this.#firstFailingTest(mutant));
    if (failed === undefined) {
      this.#record.delete(mutant.id);
      return undefined;
    }
    const isTimeout = timeout.test(failed.message);
    const key = keyOf(failed);
    if (isTimeout || !this.#soundTests.has(key)) {
      const { passed, failed: fault } = await this.#copy.tests.run([failed.path], only(failed));
      if (fault !== undefined || passed.length === 0) throw new Error(`without the mutant, this does not pass: ${key}`);
      this.#soundTests.add(key);
    }
    if (isTimeout) {
      const again = await this.#with(mutant, () => this.#copy.tests.run([failed.path], only(failed)));
      if (again.failed === undefined && attemptsLeft === 1) throw new Error(`this times out only at times: ${key}`);
      if (again.failed === undefined) return this.#confirmedKiller(mutant, attemptsLeft - 1);
    }
    this.#record.set(mutant.id, failed);
    return failed;
  }

  async #firstFailingTest({ id, killer }: Mutant): Promise<FailedTest | undefined> {
    const { tests } = this.#copy;
    const recorded = this.#record.get(id);
    const isListed = recorded !== undefined && killer.tests.some((path) => recorded.path.startsWith(path));
    const again = isListed ? await tests.run([recorded.path], only(recorded)) : undefined;
    if (again?.failed !== undefined) return again.failed;
    const { failed, broken, passed } = await tests.run(killer.tests, { env });
    if (failed === undefined && (broken.length > 0 || passed.length === 0))
      throw new Error(`no test ran (${broken.join(', ')})`);
    return failed;
  }

  async #confirmedViolation(mutant: Mutant, seeds: number): Promise<string | undefined> {
    const violation = await this.#copy.with(mutant, () => this.#firstViolation(seeds));
    const seed = Number(/\d+/.exec(violation ?? '0')?.[0]);
    if (seed > this.#soundSeeds) {
      const fault = await this.#firstViolation(seed);
      if (fault !== undefined) throw new Error(`without the mutant: ${fault}`);
      this.#soundSeeds = seed;
    }
    return violation;
  }

  /** The first of this many seeds of the node simulator that violates a rule, as `seed 3: rule`. */
  async #firstViolation(seeds: number): Promise<string | undefined> {
    // The numbers of seeds in the lists of mutants apply to runs without these faults.
    const env = {
      HOLDFAST_SWARM_SEEDS: `${seeds}`,
      HOLDFAST_SWARM_WITHOUT: 'threads,sicknesses,single-flight,small-bounds,leases,features,outages',
    };
    const selection = { only: 'in seeds', env, limitMs: 1_800_000 };
    const { failed } = await this.#copy.tests.run(['test/sim/nodes/swarm.long.test.ts'], selection);
    if (failed === undefined) return undefined;
    const violation = /seed \d+: \w+/.exec(failed.message)?.[0];
    if (violation === undefined) throw new Error(`no seed violates a rule, but: ${failed.name} ${failed.message}`);
    return violation;
  }

  #with<T>(mutant: Mutant, work: () => Promise<T>): Promise<T> {
    const copy = this.#copy;
    return copy.with(mutant, needsBuild(copy.path, mutant) ? () => copy.withBuild(work) : work);
  }
}

/** Otherwise the tests run as in CI, so that a recorded killer finds its bug there too. */
const env = { HOLDFAST_TEST_SHRINK: 'no' };

/** The messages of Vitest, of the product and of the tests' own waits. */
const timeout = /timed? ?out|in time|within|deadline|waited|too long/i;

export const keyOf = ({ path, name }: TestName): string => `${path} ${name}`;

/** Selects exactly these tests. */
const only = (...tests: readonly TestName[]): { only: string; env: typeof env } => ({
  only: tests.map(({ name }) => `^${name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`).join('|'),
  env,
});
