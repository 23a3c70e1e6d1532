import type { Journal } from '../sim/world/journal.ts';
import type { Process } from './process.ts';
import type { Action, Extras, Way } from './steps.ts';

/** How long a call may take after its timeout or signal: 10 ms for its outcome, and 10 ms to ask for the holders. */
export const slackMs = 25;

export interface CallPlan {
  readonly kind: Way | Exclude<Action['kind'], 'request' | 'abort'> | 'query' | 'read events';
  /** The locks that it concerns. */
  readonly names: readonly string[];
  /** The options that it really has, with the full name of the owner. The cluster is not told a `localOwner`. */
  readonly terms?: Omit<Extras, 'owner'> & { readonly owner?: string; readonly localOwner?: string | undefined };
}

/** The fields of an error that the rules look at. */
export interface Failure {
  readonly code: string;
  readonly outcome: unknown;
  readonly cause: unknown;
  readonly message: string;
}

export function failureOf(error: unknown): Failure {
  const { code, name, outcome, cause, message } = Object(error);
  return { code: typeof code === 'string' ? code : String(name), outcome, cause, message: String(message) };
}

/** What work throws if it is meant to fail. */
export class WorkError extends Error {
  static readonly text = 'fails on purpose';
  readonly code = 'WORK_FAILED';
  /** The call that was given the work. */
  readonly call: Call;

  constructor(call: Call) {
    super(`the work of ${call.name} ${WorkError.text}`);
    this.call = call;
  }
}

/** One call of the public interface, and the time by which it must have settled. */
export class Call {
  readonly name: string;
  readonly process: Process;
  readonly kind: CallPlan['kind'];
  readonly names: readonly string[];
  readonly terms: NonNullable<CallPlan['terms']>;
  /** See `Journal.moment`. */
  readonly began: number;
  ended: number | undefined;
  failure: Failure | undefined;
  /** Whether the function that the call was given is running. Only the test ends it. */
  isWorking = false;
  hasWorked = false;
  /** Whether a release or downgrade has withdrawn this upgrade. */
  isWithdrawn = false;
  /** Whether its owner may have held a lock when it met a grace period. */
  continuesWork = false;
  /** The hold that it upgrades or downgrades. */
  converted: { readonly isEnding: boolean } | undefined;
  /** The hold that its owner was using when this reentrant acquire was called. */
  enters: { readonly token: number } | undefined;
  /** The hold of a `use` whose work had ended at that very moment. */
  mayEnter: { readonly token: number } | undefined;
  /** Whether its owner had a lost hold that it had not released when this reentrant acquire was called. */
  followsLoss = false;
  /** Whether the function of a `use` was still running under such a hold. */
  followsLostWork = false;
  readonly #journal: Journal;
  readonly #abort = new AbortController();
  #due: { readonly atMs: number; readonly rule: string } | undefined;

  constructor(journal: Journal, process: Process, name: string, { kind, names, terms = {} }: CallPlan) {
    this.#journal = journal;
    this.name = name;
    this.process = process;
    this.kind = kind;
    this.names = names;
    this.terms = terms;
    this.began = journal.moment();
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  get isPending(): boolean {
    return this.ended === undefined;
  }

  /** Whether it asks the cluster for a new hold. */
  get isRequest(): boolean {
    return requests.includes(this.kind);
  }

  /** The owner that decides whether it may go on in a grace period. That of a ticket is not known before the answer. */
  get asksFor(): string | undefined {
    return this.terms.localOwner ?? (this.kind === 'attach' ? undefined : this.terms.owner);
  }

  /** Whether its holds count for this owner in a grace period. */
  holdsFor(process: Process, owner: string): boolean {
    return process === this.process && (owner === this.terms.owner || owner === this.terms.localOwner);
  }

  /** Whether the cluster may still execute it after this moment. */
  mayActAfter(moment: number): boolean {
    if (this.ended === undefined || this.ended > moment) return true;
    return this.failure !== undefined && this.failure.outcome !== 'not-applied';
  }

  abort(): void {
    this.#abort.abort();
  }

  /** The call must settle within `ms` milliseconds in which its process runs. The earliest such limit counts. */
  dueIn(ms: number, rule: string, { evenAtWork = false } = {}): void {
    if (this.isWorking && !evenAtWork) return;
    const atMs = this.process.runMs + ms;
    if (atMs < (this.#due?.atMs ?? Number.POSITIVE_INFINITY)) this.#due = { atMs, rule };
  }

  /** Limits end with the grant. */
  beginWork(): void {
    this.checkDue();
    this.#due = undefined;
    this.isWorking = true;
    this.hasWorked = true;
  }

  /** In a killed process, no caller is left. */
  checkDue(): void {
    if (this.#due === undefined || !this.isPending || this.process.end === 'killed') return;
    const lateMs = this.process.runMs - this.#due.atMs;
    if (lateMs > 1e-3)
      this.#journal.violate(this.#due.rule, `${this.name} (${this.kind}) is ${Math.ceil(lateMs)} ms late`);
  }
}

const requests: readonly Call['kind'][] = [
  ...(['acquire', 'try', 'use', 'campaign', 'lead', 'tick', 'mutex', 'web lock'] as const),
  ...(['steal', 'attach', 'flight', 'partitions'] as const),
];
