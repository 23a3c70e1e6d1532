import { isDeepStrictEqual } from 'node:util';
import type { Entry, LogIndex, MemberId } from '../../../raft/index.ts';
import { abandons, type Command, defaultTableLimits, type TableEvent } from '../../../src/commands/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { digestOf } from '../../../src/node/state/row-codec.ts';
import type { Table } from '../../../src/table/index.ts';
import { Model } from '../../table/model/model.ts';
import type { ModelClaim } from '../../table/model/model-claims.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import type { FirstTokenChecker } from './first-token-checker.ts';
import type { HeartbeatChecker } from './heartbeat-checker.ts';
import type { LockDelayChecker } from './lock-delay-checker.ts';
import type { VersionChanges } from './version-changes.ts';

/** The whole tables of all members are compared at each index that is a multiple of this. */
const digestEvery = 16;

/** Receives the changes of holds. */
export interface HoldEvents {
  /** The hold ended with its session, or at its own limit. */
  expired(name: string, token: number): void;
  /** The hold was revoked, or its session was ended by an operator. */
  forced(token: number): void;
  /** An upgrade changed the token of a hold. */
  converted(had: number, token: number): void;
  /** Called with all holds and waiters after a command that has added one. */
  claimsChanged(claims: readonly ModelClaim[]): void;
}

/** The checkers that get the events of the model. */
interface EventCheckers {
  readonly delays: LockDelayChecker;
  readonly heartbeats: HeartbeatChecker;
  readonly firstTokens: FirstTokenChecker;
  readonly executing: VersionChanges['executed'];
}

/**
 * Compares the lock tables of all nodes with a simple model, which executes the same log. The events of the first node
 * that executes an entry must be equal to those of the model (O0). For the other nodes, the digest of the table is
 * compared (I5).
 */
export class TableChecker {
  readonly #checker: InvariantChecker;
  readonly #holdEvents: HoldEvents;
  readonly #delays: LockDelayChecker;
  readonly #heartbeats: HeartbeatChecker;
  readonly #firstTokens: FirstTokenChecker;
  readonly #executing: EventCheckers['executing'];
  #model = new Model(defaultTableLimits);
  readonly #recorded = new Map<string, { incarnation: string; run: number; since: LogIndex }>();
  #applied: LogIndex = 0;

  constructor(
    checker: InvariantChecker,
    holdEvents: HoldEvents,
    { delays, heartbeats, firstTokens, executing }: EventCheckers,
  ) {
    this.#checker = checker;
    this.#holdEvents = holdEvents;
    this.#delays = delays;
    this.#heartbeats = heartbeats;
    this.#firstTokens = firstTokens;
    this.#executing = executing;
  }

  /** A new cluster begins with an empty log. */
  newCluster(): void {
    this.#model = new Model(defaultTableLimits);
    this.#recorded.clear();
    this.#applied = 0;
    this.#delays.newCluster();
    this.#heartbeats.newCluster();
  }

  /** True if there is no hold, no waiter, no lock delay and no result. */
  get isClear(): boolean {
    const { claims, delays, results } = this.#model;
    return claims.length === 0 && delays.byName.size === 0 && results.all.length === 0;
  }

  /** The newest recorded run of a node, and the index of the entry that recorded it. */
  recorded(
    nodeId: string,
  ): { readonly incarnation: string; readonly run: number; readonly since: LogIndex } | undefined {
    return this.#recorded.get(nodeId);
  }

  applied(member: MemberId, entry: Entry, actual: readonly TableEvent[], table: Table): void {
    this.#checker.applied(member, entry);
    if (entry.index > this.#applied) {
      this.#executed(member, entry, actual);
      this.#compareResults(member, table);
    }
    if (entry.index % digestEvery === 0) this.compare(member, entry.index, table);
  }

  compare(member: MemberId, index: LogIndex, table: Table): void {
    this.#checker.stateAt(member, index, Number.parseInt(digestOf(table).slice(0, 12), 16));
  }

  #executed(member: MemberId, entry: Entry, actual: readonly TableEvent[]): void {
    const isNext = entry.index === this.#applied + 1;
    this.#checker.assert(isNext, 'I12', () => `${member} executes ${entry.index}, nobody has executed the one before`);
    this.#applied = entry.index;
    if (entry.kind !== 'commands') return;
    const { stamp, commands } = decodeBatch(entry.payload);
    const expected = commands.flatMap((command) => {
      this.#executing(command, this.#model);
      const events = this.#model.apply(stamp, command);
      this.#delays.executed(command, events);
      this.#heartbeats.executed(entry.index, command, events);
      if (command.kind === 'result-over') this.#checker.count('ends of kept results');
      if (command.kind === 'confirm' && command.waiting.length > 0) this.#checker.count('marks that pass a wait');
      if (abandons(command)) this.#abandoned(command, events);
      if (events.some(isArrival)) this.#holdEvents.claimsChanged(this.#model.claims);
      return events;
    });
    const expired = new Set(
      expected.flatMap((event) => (event.kind === 'session-ended' && event.end === 'expired' ? [event.session] : [])),
    );
    const closed = new Set(
      expected.flatMap((event) => (event.kind === 'session-ended' && event.by !== undefined ? [event.session] : [])),
    );
    for (const event of expected) {
      if (event.kind === 'converted') this.#holdEvents.converted(event.had, event.token);
      if (event.kind === 'lost' && (event.by !== undefined || closed.has(event.session))) {
        this.#checker.count('forced ends');
        this.#holdEvents.forced(event.token);
      }
      if (event.kind === 'orphaned') this.#checker.count('orphans');
      if (event.kind === 'granted') this.#checker.count('grants');
      if (event.kind === 'granted') this.#firstTokens.granted(event.token);
      if (event.kind === 'lost') this.#checker.count('losses');
      if (event.kind === 'lost' && event.reason === 'overdue') this.#checker.count('overdue holds');
      const endsBySilence = event.kind === 'lost' || event.kind === 'orphaned';
      if (endsBySilence && (isOverdue(event) || expired.has(event.session)))
        this.#holdEvents.expired(event.name, event.token);
      // If an operator ended the session of a sticky hold, the holder may learn of it late, as for other holds.
      if (event.kind === 'orphaned' && closed.has(event.session)) this.#holdEvents.forced(event.token);
      if (event.kind === 'started' && event.isCurrent) {
        this.#recorded.set(event.node, { incarnation: event.incarnation, run: event.run, since: entry.index });
      }
    }
    this.#checker.assert(isSame(actual, expected), 'O0', () => {
      const words = JSON.stringify({ commands, actual, expected });
      return `${member} executes ${entry.index} otherwise than the model: ${words}`;
    });
  }

  /** No event shows that a result has ended. */
  #compareResults(member: MemberId, { views }: Table): void {
    const { all } = this.#model.results;
    const areSame =
      views.results === all.length &&
      all.every(({ name, value, token, keepMs }) =>
        isDeepStrictEqual(views.result(name), { value, token, isKept: keepMs > 0 }),
      );
    this.#checker.assert(areSame, 'O0', () => `${member} has other results than the model: ${JSON.stringify(all)}`);
  }

  /** A holder must have stopped before it gives up a hold, as it must before an expiry. */
  #abandoned({ kind }: Command, events: readonly TableEvent[]): void {
    for (const event of events) {
      if (event.kind === 'session-ended' && event.end === 'closed') this.#checker.count('abandoned sessions');
      if (event.kind !== 'lost') continue;
      if (kind !== 'abandon-session') this.#checker.count('abandoned holds');
      this.#holdEvents.expired(event.name, event.token);
    }
  }
}

const isOverdue = (event: TableEvent): boolean => event.kind === 'lost' && event.reason === 'overdue';

const isArrival = (event: TableEvent): boolean =>
  event.kind === 'granted' ||
  event.kind === 'converted' ||
  (event.kind === 'answered' && event.answer.kind === 'queued');

const isSame = (actual: readonly TableEvent[], expected: readonly TableEvent[]): boolean =>
  JSON.stringify(actual) === JSON.stringify(expected) || isDeepStrictEqual(plain(actual), plain(expected));

/** Removes properties that are undefined. */
const plain = (events: readonly TableEvent[]): unknown => JSON.parse(JSON.stringify(events));
