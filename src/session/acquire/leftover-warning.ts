import { leftoverLocksIn } from '../../gateway/index.ts';
import { type Logger, report } from '../../platform/index.ts';
import type { ImmediateOutcome } from '../requests/immediate-request.ts';
import type { SessionDeps } from '../requests/request-session.ts';
import type { AcquireOutcome } from './acquisition.ts';

type Outcome = AcquireOutcome | ImmediateOutcome;

const text =
  'a lock is held by an earlier process that has not returned to this shared node. If it was killed, the lock stays until ' +
  'the node runs for a whole sessionTtl, so short runs never free it. Keep one run open that long, and let short scripts ' +
  'open the node with dataDirTimeout instead of shared';

/**
 * Tells a process of a shared node once that it was refused because of a killed run. Each start of the node gives that session
 * a whole TTL again.
 *
 * A script may exit as soon as it is refused. So the node is asked along with the acquire, whose answer takes longer.
 */
export class LeftoverWarning {
  readonly #deps: Pick<SessionDeps, 'gateway' | 'clock' | 'ttlMs'>;
  readonly #logger: Logger;
  /** The locks of earlier processes. Undefined until the node has answered. */
  #names: ReadonlySet<string> | undefined;
  #answeredAt = 0;
  #isAsking = false;
  #hasWarned = false;

  constructor(deps: Pick<SessionDeps, 'gateway' | 'clock' | 'ttlMs'>, logger: Logger) {
    this.#deps = deps;
    this.#logger = logger;
  }

  /** A call begins that wants these locks. Returns what to call if it is refused, unless that needs no warning. */
  begin(names: readonly string[]): (() => void) | undefined {
    if (this.#hasWarned || (this.#names !== undefined && this.#leftoverIn(names) === undefined)) return undefined;
    this.#ask();
    return () => this.#refused(names);
  }

  /** Like `begin`, for a request. Returns what to call in place of `done`. */
  watch<O extends Outcome>(names: readonly string[], done: (outcome: O) => void): (outcome: O) => void {
    const refused = this.begin(names);
    if (refused === undefined) return done;
    return (outcome) => {
      if (isRefusal(outcome)) refused();
      done(outcome);
    };
  }

  #leftoverIn(names: readonly string[]): string | undefined {
    return names.find((name) => this.#names?.has(name));
  }

  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#deps.gateway.query({ kind: 'status' }, (outcome) => {
      this.#isAsking = false;
      if (!outcome.ok) return;
      this.#names = new Set(leftoverLocksIn(outcome.value));
      this.#answeredAt = this.#deps.clock.now();
    });
  }

  #refused(names: readonly string[]): void {
    const lock = this.#leftoverIn(names);
    const hasExpired = this.#deps.clock.now() - this.#answeredAt > this.#deps.ttlMs;
    if (lock === undefined || hasExpired || this.#hasWarned) return;
    this.#hasWarned = true;
    report(this.#logger, { logLevel: 'warn', text, about: { lock } });
  }
}

const isRefusal = (outcome: Outcome): boolean =>
  'ok' in outcome
    ? outcome.ok && outcome.answer.kind === 'busy'
    : outcome.kind === 'busy' || outcome.kind === 'given-up';
