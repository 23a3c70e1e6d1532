import type { LockHandle } from '../../src/index.ts';
import type { Journal } from '../sim/world/journal.ts';
import { type Call, failureOf, slackMs, WorkError } from './call.ts';

/** What the rules need of the world. */
interface ScenarioWorld {
  readonly journal: Journal;
  readonly now: number;
  readonly calls: readonly Call[];
}

/** Of the key `y`. The results of `x` are not kept. */
const keepMs = 1_500;

/** How long a caller may wait for the release of the lock, after its result or error is known. */
const cleanUpMs = 1_000;

/** One run of the work of a single flight. Its result is its position among them. */
interface Run {
  readonly call: Call;
  readonly token: number;
  endedAtMs?: number;
  /** Whether a later runner had begun when it ended. */
  isSuperseded?: boolean;
}

/** The single flights of a run, with their rules. */
export class Flights {
  readonly #world: ScenarioWorld;
  readonly #runs: Run[] = [];
  /** Callers with `shareErrors` that were waiting when the work of their process failed. */
  readonly #failed = new Set<Call>();

  constructor(world: ScenarioWorld) {
    this.#world = world;
  }

  async fly(call: Call, key: string, work: (handle: LockHandle) => Promise<void>): Promise<void> {
    const { journal } = this.#world;
    const { timeout, maxHold, shareErrors } = call.terms;
    const options = {
      keepFor: key === 'y' ? keepMs : 0,
      timeout,
      signal: call.signal,
      ...(maxHold && { maxHold }),
      ...(shareErrors && { shareErrors }),
    };
    const { ran, value } = await call.process.provider
      .singleFlight(key, (handle) => this.#run(call, handle, work), options)
      .catch((error: unknown) => {
        this.#checkError(call, error);
        throw error;
      });
    const run = this.#runs[value];
    if (!ran) journal.count('result of another caller');
    const isStale = key === 'x' && run !== undefined && hasPublished(run) && (run.call.ended ?? 0) < call.began;
    const isWrong = run?.call.names[0] !== key || run.isSuperseded !== false || run.call.terms.fails !== undefined;
    if (isWrong || ran !== (run.call === call) || call.hasWorked !== ran || isStale)
      journal.violate('wrong-result', `${call.name} must not get the result of ${run?.call.name}`);
  }

  async #run(call: Call, handle: LockHandle, work: (handle: LockHandle) => Promise<void>): Promise<number> {
    const { journal } = this.#world;
    const run: Run = { call, token: handle.fencingToken };
    const ofKey = (): readonly Run[] => this.#runs.filter((other) => other.call.names[0] === handle.name);
    const isKept = (other: Run): boolean => hasPublished(other) && this.#world.now < (other.endedAtMs ?? 0) + keepMs;
    if (handle.name === 'y' && ofKey().some((other) => other.token < run.token && isKept(other)))
      journal.violate('flight-twice', `${call.name} runs although a result is kept`);
    if (this.#failed.has(call)) journal.violate('error-not-shared', `${call.name} runs in spite of shareErrors`);
    const last = ofKey().at(-1)?.call;
    if (last?.isWorking && last.terms.hangs) journal.count('flight runs beside hung work');
    if (last?.isWorking === false && last.terms.fails) journal.count('flight runs after failed work');
    const at = this.#runs.push(run) - 1;
    handle.signal.addEventListener('abort', () => {
      if (call.isWorking && handle.signal.reason?.reason === 'overdue') this.#expectSharing(call);
    });
    await work(handle);
    run.endedAtMs = this.#world.now;
    run.isSuperseded = ofKey().some((other) => other.token > run.token);
    if (call.terms.fails === undefined) return at;
    journal.count('work of a flight throws');
    if (!handle.signal.aborted) this.#expectSharing(call);
    throw new WorkError(call);
  }

  /** The work of `runner` has failed, or is overdue. */
  #expectSharing(runner: Call): void {
    for (const call of this.#world.calls.filter((other) => mayShareErrorOf(other, runner) && other.isPending)) {
      this.#failed.add(call);
      call.dueIn(cleanUpMs + slackMs, 'error-not-shared');
    }
  }

  #checkError(call: Call, error: unknown): void {
    const { journal } = this.#world;
    if (!call.hasWorked && failureOf(error).code === 'LOCK_LOST') journal.count('loss of another caller');
    if (!(error instanceof WorkError) || error.call === call) return;
    journal.count('error of another caller');
    if (!mayShareErrorOf(call, error.call))
      journal.violate('wrong-error', `${call.name} must not get the error of ${error.call.name}`);
  }
}

/** Whether `call` has waited with `shareErrors` in the process of `runner`, before that had settled. */
export const mayShareErrorOf = (call: Call, runner: Call): boolean =>
  call.terms.shareErrors === true &&
  !call.hasWorked &&
  runner.kind === 'flight' &&
  runner.hasWorked &&
  runner.process === call.process &&
  runner.names[0] === call.names[0] &&
  (runner.ended ?? Number.POSITIVE_INFINITY) > call.began;

const hasPublished = ({ call }: Run): boolean => !call.isPending && call.failure === undefined;
