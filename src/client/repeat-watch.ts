import type { Sequence, SessionId, SessionRequest } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import { type Clock, type Logger, LogLimit } from '../platform/index.ts';
import { clientTuple } from '../protocol/index.ts';

/** This many connections to one node must end within `memoryMs`. Failovers end those to different nodes, and restarts take longer. */
const cutsMin = 3;

/** Below this size of the open requests, the limit of a proxy is no likely cause. That of nginx is 1 MiB. */
const bytesMin = 256 * 1_024;

/** For how long a cut counts, in milliseconds. */
const memoryMs = 10_000;

const logIntervalMs = 60_000;

/**
 * Notices that a client cannot get its open requests through. Each new connection repeats all of them in full and in order,
 * because a node answers only those. A proxy that limits the size of a stream then ends each connection at the same place, and
 * nothing behind it arrives.
 */
export class RepeatWatch {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** By session: the last request that was repeated on this connection, until it or a later one is answered. */
  readonly #awaited = new Map<SessionId, Sequence>();
  /** The latest connections in a row that ended before that. */
  #cuts: readonly { readonly nodeId: string | undefined; readonly at: number }[] = [];
  /** The node that got the repetition. */
  #nodeId: string | undefined;
  #loop: { readonly failure: Failure; readonly until: number } | undefined;
  readonly #warnings = new LogLimit({ periodMs: logIntervalMs });

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Why a further request would not arrive. Undefined unless connections keep ending during the repetition. */
  get failure(): Failure | undefined {
    const loop = this.#loop;
    return loop !== undefined && this.#clock.now() < loop.until ? loop.failure : undefined;
  }

  repeated({ session, sequence }: SessionRequest, nodeId: string | undefined): void {
    this.#nodeId = nodeId;
    this.#awaited.set(session, sequence);
  }

  answered(session: SessionId, sequence: Sequence): void {
    if (sequence >= (this.#awaited.get(session) ?? Number.POSITIVE_INFINITY)) this.settled(session);
  }

  /** Nothing is awaited for this session any more. */
  settled(session: SessionId): void {
    if (!this.#awaited.delete(session) || this.#awaited.size > 0) return;
    this.#cuts = [];
    this.#loop = undefined;
  }

  /** The connection has ended. */
  lost(openRequests: () => readonly SessionRequest[]): void {
    const cut = { nodeId: this.#nodeId, at: this.#clock.now() };
    const recent = this.#cuts.filter(({ at }) => cut.at - at < memoryMs);
    this.#cuts = this.#awaited.size === 0 ? [] : [...recent, cut];
    this.#awaited.clear();
    if (this.#cuts.filter(({ nodeId }) => nodeId === cut.nodeId).length < cutsMin) return;
    const open = openRequests();
    const bytes = open.reduce((sum, request) => sum + roughBytesOf(request), 0);
    if (bytes >= bytesMin) this.#report(open.length, bytes);
  }

  #report(requests: number, bytes: number): void {
    const now = this.#clock.now();
    const text =
      `${this.#cuts.length} connections in a row ended while this client repeated its ${requests} open requests of about ` +
      `${Math.round(bytes / 1_024)} KiB, so later ones, including releases, do not arrive. If a proxy limits the size of a ` +
      'request, lift that limit (nginx: client_max_body_size 0), or let it pass TCP through';
    this.#loop = { failure: { code: 'CONNECTION', text }, until: now + memoryMs };
    if (this.#warnings.admit(now)) this.#logger.warn({ requests, bytes }, text);
  }
}

/** Names and metadata make up most of a large request, and take as much room in JSON as on the wire. */
const roughBytesOf = (request: SessionRequest): number =>
  Buffer.byteLength(JSON.stringify(clientTuple({ kind: 'submit', request })));
