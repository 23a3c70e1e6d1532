import type { HoldName, Release, Sequence, SessionId, SessionRequest } from '../../src/commands/index.ts';
import type { Gateway, OpenOutcome, OpenRequest, SessionListener } from '../../src/gateway/index.ts';
import type { Clock } from '../../src/platform/index.ts';

/**
 * The connection of a process to a node, on which a test loses, delays and records messages. Requests and answers
 * arrive after a cut has healed, but heartbeats do not.
 */
export class FaultyGateway implements Gateway {
  readonly #node: Gateway;
  readonly #clock: Clock;
  readonly #held: (() => void)[] = [];
  #isCut = false;
  readonly submitted: SessionRequest[] = [];
  readonly ended: SessionId[] = [];
  readonly watched: HoldName[] = [];
  readonly unwatched: HoldName[] = [];
  /** The latency of one direction in milliseconds. */
  latencyMs = 1;
  /** The additional delay of heartbeat acknowledgements. */
  ackDelayMs = 0;
  losesBeats = false;
  losesContention = false;
  /** The answer to the request with this sequence is lost. */
  losesAnswersTo: Sequence | undefined;
  /** If set, new sessions are refused with this outcome. */
  openingRefusal: OpenOutcome | undefined;

  constructor(node: Gateway, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  get level(): number {
    return this.#node.level;
  }

  cut(): void {
    this.#isCut = true;
  }

  heal(): void {
    this.#isCut = false;
    for (const run of this.#held.splice(0)) run();
  }

  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    const { openingRefusal } = this;
    if (openingRefusal !== undefined) return this.#clock.soon(() => done(openingRefusal));
    this.#carry(() => this.#node.open(request, this.#wrap(listener), (outcome) => this.#carry(() => done(outcome))));
  }

  submit(request: SessionRequest): void {
    this.submitted.push(request);
    this.#carry(() => this.#node.submit(request));
  }

  submitWith(release: Release, write: Sequence): void {
    this.#carry(() => this.#node.submitWith?.(release, write));
  }

  forget(session: SessionId, sequence: Sequence): void {
    this.#carry(() => this.#node.forget(session, sequence));
  }

  beat(session: SessionId, counter: number): void {
    this.#clock.after(this.latencyMs, () => {
      if (!this.#isCut && !this.losesBeats) this.#node.beat(session, counter);
    });
  }

  end(session: SessionId, isLost: boolean): void {
    this.ended.push(session);
    this.#carry(() => this.#node.end(session, isLost));
  }

  watchHold(session: SessionId, hold: HoldName): void {
    this.watched.push(hold);
    this.#carry(() => this.#node.watchHold(session, hold));
  }

  unwatchHold(session: SessionId, hold: HoldName): void {
    this.unwatched.push(hold);
    this.#carry(() => this.#node.unwatchHold(session, hold));
  }

  // These calls belong to no session, and have no faults.
  readonly refusal: Gateway['refusal'] = () => this.#node.refusal();
  readonly query: Gateway['query'] = (query, done) => this.#node.query(query, done);
  readonly administer: Gateway['administer'] = (request, done) => this.#node.administer(request, done);

  #wrap(listener: SessionListener): SessionListener {
    return {
      answered: (sequence, answer) => {
        if (sequence !== this.losesAnswersTo) this.#carry(() => listener.answered(sequence, answer));
      },
      beatAcknowledged: (counter) => {
        this.#clock.after(this.latencyMs + this.ackDelayMs, () => {
          if (!this.#isCut) listener.beatAcknowledged(counter);
        });
      },
      contended: (hold) => {
        if (!this.losesContention) this.#carry(() => listener.contended(hold));
      },
      holdRevoked: (revoked) => this.#carry(() => listener.holdRevoked(revoked)),
      revokeRequested: (request) => this.#carry(() => listener.revokeRequested(request)),
      ended: (end, by) => this.#carry(() => listener.ended(end, by)),
    };
  }

  #carry(run: () => void): void {
    this.#clock.after(this.latencyMs, () => {
      if (this.#isCut) this.#held.push(run);
      else run();
    });
  }
}
