import {
  type Command,
  defaultTableLimits,
  type HoldName,
  knownLevels,
  type RevokedHold,
  type SessionId,
  type SessionRequest,
  type TableEvent,
} from '../../src/commands/index.ts';
import type {
  AdminOutcome,
  AdminRequest,
  Gateway,
  OpenOutcome,
  OpenRequest,
  Query,
  QueryOutcome,
  SessionListener,
} from '../../src/gateway/index.ts';
import { ContentionWatches } from '../../src/node/contention-watches.ts';
import { SessionDeadlines } from '../../src/node/session-deadlines.ts';
import type { Clock } from '../../src/platform/index.ts';
import { Table } from '../../src/table/index.ts';

/** The lock table and the session deadlines of a leader, without Raft. It applies commands at once and never fails. */
export class LocalCluster {
  readonly table: Table = new Table(defaultTableLimits);
  readonly #clock: Clock;
  readonly #deadlines: SessionDeadlines;
  readonly #gateways = new Set<LocalGateway>();
  #index = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#deadlines = new SessionDeadlines({
      requests: { takeBeats: () => [], beatsAcknowledged: () => {} },
      clock,
      table: () => this.table,
      reads: { confirm: (_now, done) => done(true) },
      // Tests pause holders, never this leader.
      stallMs: Number.POSITIVE_INFINITY,
      expire: (session, version) => this.apply({ kind: 'expire', session, version }),
    });
    this.#deadlines.lead(true, clock.now());
  }

  join(gateway: LocalGateway): void {
    this.#gateways.add(gateway);
  }

  apply(command: Command): void {
    const events: TableEvent[] = [];
    this.#index += 1;
    this.table.apply(this.#index, Math.floor(this.#clock.wall()), command, (event) => events.push(event));
    for (const event of events) {
      if (event.kind === 'session-opened') {
        this.#deadlines.opened(event.session, event.ttlMs, this.#clock.now());
        this.#sweepAfterTtl(event.session);
      }
      if (event.kind === 'session-ended') this.#deadlines.ended(event.session);
      this.tell(event);
    }
  }

  /** Sends an event to all gateways. Tests can send it twice. */
  tell(event: TableEvent): void {
    for (const gateway of this.#gateways) gateway.hear(event);
  }

  /** A heartbeat starts the TTL at its arrival. It is acknowledged at once, unless the session has ended. */
  beat(session: SessionId, counter: number, acknowledge: () => void): void {
    this.#deadlines.beat([{ session, counter }], acknowledge);
    this.#deadlines.flush(this.#clock.now());
    this.#sweepAfterTtl(session);
  }

  /** The new leader has received no heartbeats, so each session gets a whole TTL. */
  changeLeader(): void {
    this.#deadlines.lead(false, this.#clock.now());
    this.#deadlines.lead(true, this.#clock.now());
    for (const { session } of this.table.views.sessions()) this.#sweepAfterTtl(session);
  }

  /** A node sweeps at intervals. Here a session ends at the earliest moment, which is the worst case for its holder. */
  #sweepAfterTtl(session: SessionId): void {
    const record = this.table.views.session(session);
    if (record !== undefined) this.#clock.after(record.ttlMs, () => this.#deadlines.sweep(this.#clock.now()));
  }
}

interface Attachment {
  readonly listener: SessionListener;
  readonly gateway: LocalGateway;
}

/**
 * The connection of a process to the cluster, which a test can cut. Requests are sent again after a cut, but heartbeats
 * are not.
 */
export class LocalGateway implements Gateway {
  readonly #cluster: LocalCluster;
  readonly #clock: Clock;
  readonly #attached = new Map<SessionId, Attachment>();
  readonly #openings = new Map<string, { listener: SessionListener; done: (outcome: OpenOutcome) => void }>();
  readonly #held: (() => void)[] = [];
  readonly ended: SessionId[] = [];
  readonly unwatched: HoldName[] = [];
  readonly watches: ContentionWatches;
  #isCut = false;
  /** The latency of one direction in milliseconds. */
  latencyMs = 1;
  /** The additional delay of heartbeat acknowledgements. */
  ackDelayMs = 0;
  losesBeats = false;
  /** The answer to the request with this sequence is lost. */
  losesAnswersTo: number | undefined;
  /** If set, new sessions are refused with this outcome. */
  openingRefusal: OpenOutcome | undefined;

  constructor(cluster: LocalCluster, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    cluster.join(this);
    this.watches = new ContentionWatches({
      ...{ clock, perSessionMax: 3, views: () => cluster.table.views },
      listenerOf: (session) => ({
        contended: (hold) => this.#carry(() => this.#attached.get(session)?.listener.contended(hold)),
      }),
    });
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
    this.#openings.set(request.nonce, { listener, done });
    const { nonce, ttlMs, label } = request;
    this.#carry(() => this.#cluster.apply({ kind: 'open', nonce, ttlMs, home: undefined, label }));
  }

  refusal(): undefined {}

  submit(request: SessionRequest): void {
    this.#carry(() => this.#cluster.apply(request));
  }

  forget(): void {}

  beat(session: SessionId, counter: number): void {
    this.#clock.after(this.latencyMs, () => {
      if (this.#isCut || this.losesBeats) return;
      this.#cluster.beat(session, counter, () => {
        this.#clock.after(this.latencyMs + this.ackDelayMs, () => {
          if (!this.#isCut) this.#attached.get(session)?.listener.beatAcknowledged(counter);
        });
      });
    });
  }

  end(session: SessionId): void {
    this.ended.push(session);
    this.#carry(() => this.#cluster.apply({ kind: 'close', session }));
  }

  watchHold(session: SessionId, hold: HoldName): void {
    this.#carry(() => this.watches.add(session, hold));
  }

  unwatchHold(session: SessionId, hold: HoldName): void {
    this.unwatched.push(hold);
    this.#carry(() => this.watches.drop(session, hold.token));
  }

  query(query: Query, done: (outcome: QueryOutcome) => void): void {
    const value = this.#answerTo(query);
    this.#clock.soon(() => done({ ok: true, value, appliedIndex: 1 }));
  }

  #answerTo(query: Query): unknown {
    const { views } = this.#cluster.table;
    if (query.kind === 'inspect') return views.inspect(query.name) ?? null;
    if (query.kind === 'list') return views.list(query);
    if (query.kind === 'position') return views.positionOf(query.session, query.sequence);
    throw new Error(`the query ${query.kind} is not known here`);
  }

  replace(_nodeId: string, done: (outcome: AdminOutcome) => void): void {
    this.#clock.soon(() => done({ ok: true }));
  }

  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    this.#cluster.apply({ kind: 'raise-level', level: knownLevels.max });
    if (request.kind === 'tokens') this.#cluster.apply({ kind: 'raise-tokens', above: request.above });
    this.#clock.soon(() => done({ ok: true }));
  }

  takenFrom(session: SessionId): readonly RevokedHold[] {
    return this.#cluster.table.views.takenFrom(session);
  }

  hear(event: TableEvent): void {
    if (this.watches.areSome) this.watches.heard(event);
    if (event.kind === 'session-opened') {
      const opening = this.#openings.get(event.nonce);
      if (opening === undefined) return;
      this.#openings.delete(event.nonce);
      this.#attached.set(event.session, { listener: opening.listener, gateway: this });
      this.#carry(() => opening.done({ ok: true, session: event.session }));
    } else if (event.kind === 'answered') {
      const { session, sequence, answer } = event;
      const attached = this.#attached.get(session);
      if (attached === undefined || sequence === this.losesAnswersTo) return;
      this.#carry(() => attached.listener.answered(sequence, answer));
    } else if (event.kind === 'session-ended') {
      const attached = this.#attached.get(event.session);
      if (attached !== undefined) this.#carry(() => attached.listener.ended(event.end, event.by));
    } else if ((event.kind === 'lost' || event.kind === 'revoke-requested') && event.by !== undefined) {
      const { kind, session, name, token, by } = event;
      const tell = kind === 'lost' ? 'holdRevoked' : 'revokeRequested';
      const taken: RevokedHold = { name, token, by };
      const isHandedOver = event.kind === 'lost' && event.reason === 'handed-over';
      this.#carry(() => this.#attached.get(session)?.listener[tell](isHandedOver ? { ...taken, isHandedOver } : taken));
    }
  }

  #carry(run: () => void): void {
    this.#clock.after(this.latencyMs, () => {
      if (this.#isCut) this.#held.push(run);
      else run();
    });
  }
}
