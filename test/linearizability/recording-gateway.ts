import type {
  Answer,
  HoldName,
  OperatorAction,
  Sequence,
  SessionId,
  SessionRequest,
} from '../../src/commands/index.ts';
import type {
  AdminOutcome,
  AdminRequest,
  Failure,
  Gateway,
  OpenOutcome,
  OpenRequest,
  Query,
  QueryOutcome,
  ReportedEnd,
  SessionListener,
} from '../../src/gateway/index.ts';
import type { CallToWrite, Recorder, ResultToWrite } from './index.ts';
import { noBug, type PlantedBug } from './planted-bugs.ts';
import { callOf, type RecordedRequest, recordedOf, resultOf } from './recorded.ts';

/** The history that all gateways of a run write. Each operation has its own process. */
export class SharedHistory {
  readonly recorder: Recorder;
  /** The client that received each token. */
  readonly ownerOf = new Map<number, string>();
  #processes = 0;

  constructor(recorder: Recorder) {
    this.recorder = recorder;
  }

  begin(call: CallToWrite): number {
    this.#processes += 1;
    this.recorder.invoke(this.#processes, call);
    return this.#processes;
  }

  end(process: number | undefined, result?: ResultToWrite): void {
    if (process === undefined || !this.recorder.isOpen(process)) return;
    if (result === undefined) this.recorder.unknown(process);
    else this.recorder.ok(process, result);
  }
}

/** The client name of a session in the history. */
export const clientOf = (session: SessionId): string => `s${session}`;

/**
 * Records all requests of the sessions at one node, and their answers. A planted bug changes the answers for both the
 * sessions and the history.
 */
export class RecordingGateway implements Gateway {
  readonly #below: Gateway;
  readonly #history: SharedHistory;
  readonly #bug: PlantedBug;
  readonly #soon: (run: () => void) => void;
  readonly #requests = new Map<string, { readonly process: number; readonly request: RecordedRequest }>();
  readonly #cancels = new Map<string, string>();
  readonly #beats = new Map<string, number>();
  readonly #closings = new Map<SessionId, number>();
  readonly #listeners = new Map<SessionId, SessionListener>();
  readonly #living = new Set<SessionId>();

  constructor(
    below: Gateway,
    simulation: {
      readonly history: SharedHistory;
      readonly soon: (run: () => void) => void;
      readonly bug?: PlantedBug;
    },
  ) {
    this.#below = below;
    this.#history = simulation.history;
    this.#soon = simulation.soon;
    this.#bug = simulation.bug ?? noBug;
  }

  /** Sessions that have not ended. */
  get living(): Iterable<SessionId> {
    return this.#living;
  }

  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    const process = this.#history.begin({ f: 'open', ttl_ms: request.ttlMs });
    let session: SessionId = 0;
    const between: SessionListener = {
      answered: (sequence, answer) => this.#answered(session, sequence, answer),
      beatAcknowledged: (counter) => this.#acknowledged(session, counter),
      holdRevoked: (taken) => this.#listeners.get(session)?.holdRevoked(taken),
      revokeRequested: (request) => this.#listeners.get(session)?.revokeRequested(request),
      contended: (hold) => this.#listeners.get(session)?.contended(hold),
      ended: (end, by) => this.#ended(session, end, by),
    };
    this.#below.open(request, between, (outcome) => {
      if (outcome.ok) {
        session = outcome.session;
        this.#listeners.set(session, listener);
        this.#living.add(session);
        this.#history.end(process, { client: clientOf(session) });
      } else this.#history.end(process);
      done(outcome);
    });
  }

  get level(): number {
    return this.#below.level;
  }

  refusal(): Failure | undefined {
    return this.#below.refusal();
  }

  submit(asked: SessionRequest): void {
    // It only lets the table delete answers, so no history has it.
    if (asked.kind === 'confirm') return this.#below.submit(asked);
    const request = recordedOf(asked);
    const { session, sequence } = request;
    const key = keyOf(session, sequence);
    const client = clientOf(session);
    if (request.kind === 'cancel') this.#cancels.set(key, keyOf(session, request.target));
    else {
      this.#requests.set(key, { process: this.#history.begin(callOf(request, client)), request });
    }
    const instead = this.#bug.answerLocally(request);
    if (instead === undefined) this.#below.submit(request);
    else this.#soon(() => this.#answered(session, sequence, instead));
  }

  forget(session: SessionId, sequence: Sequence): void {
    this.#below.forget(session, sequence);
  }

  beat(session: SessionId, counter: number): void {
    this.#beats.set(keyOf(session, counter), this.#history.begin({ f: 'keepalive', client: clientOf(session) }));
    if (this.#bug.acknowledgesBeats) this.#soon(() => this.#acknowledged(session, counter));
    else this.#below.beat(session, counter);
  }

  end(session: SessionId, isLost: boolean): void {
    this.#closings.set(session, this.#history.begin({ f: 'close', client: clientOf(session) }));
    this.#below.end(session, isLost);
  }

  watchHold(session: SessionId, hold: HoldName): void {
    this.#below.watchHold(session, hold);
  }

  unwatchHold(session: SessionId, hold: HoldName): void {
    this.#below.unwatchHold(session, hold);
  }

  query(query: Query, done: (outcome: QueryOutcome) => void): void {
    this.#below.query(query, (outcome) => done(this.#bug.changeResult(query, outcome)));
  }

  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    this.#below.administer(request, done);
  }

  #answered(session: SessionId, sequence: Sequence, original: Answer): void {
    const key = keyOf(session, sequence);
    const asked = this.#requests.get(key);
    const answer = asked === undefined ? original : this.#bug.changeAnswer(asked.request, original);
    if (asked !== undefined) this.#write(session, asked, answer);
    else this.#cancelAnswered(session, this.#requests.get(this.#cancels.get(key) ?? ''), answer);
    this.#listeners.get(session)?.answered(sequence, answer);
  }

  /** Records the result of an acquire from the answer to its cancellation. */
  #cancelAnswered(
    session: SessionId,
    target: { readonly process: number; readonly request: RecordedRequest } | undefined,
    answer: Answer,
  ): void {
    if (target === undefined) return;
    if (answer.kind === 'cancelled') this.#history.end(target.process, { granted: false, reason: 'cancelled' });
    else if (answer.kind === 'already-granted') {
      this.#write(session, target, { kind: 'granted', token: answer.token, grantedAt: 0 });
    }
  }

  #write(
    session: SessionId,
    { process, request }: { readonly process: number; readonly request: RecordedRequest },
    answer: Answer,
  ): void {
    if (answer.kind === 'queued') return;
    if (answer.kind === 'granted') {
      const parts = request.kind === 'acquire-all' ? request.parts.length : 1;
      for (let at = 0; at < parts; at += 1) this.#history.ownerOf.set(answer.token + at, clientOf(session));
    }
    this.#history.end(process, resultOf(request, answer));
  }

  #acknowledged(session: SessionId, counter: number): void {
    this.#history.end(this.#beats.get(keyOf(session, counter)), {});
    this.#listeners.get(session)?.beatAcknowledged(counter);
  }

  #ended(session: SessionId, end: ReportedEnd, by?: OperatorAction): void {
    const closing = this.#closings.get(session);
    // A stopped node no longer knows its sessions, which says nothing about the cluster.
    if (end !== 'unknown') {
      this.#living.delete(session);
      if (end === 'closed' && closing !== undefined) this.#history.end(closing, {});
      else this.#history.recorder.expired(clientOf(session));
    }
    this.#listeners.get(session)?.ended(end, by);
  }
}

const keyOf = (session: SessionId, number: number): string => `${session} ${number}`;
