import { type Configuration, membersOf, nodeIdOf } from '../../../raft/index.ts';
import {
  type Answer,
  type Command,
  type QueuedRequest,
  type SessionId,
  type TableEvent,
  type UnguardedCommand,
  withoutGuard,
} from '../../commands/index.ts';
import type { EventBody } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';
import { hasVoteIn } from '../status/node-status.ts';
import type { EventBuffer } from './event-buffer.ts';

/**
 * Records the events of the log. The table reports the outcome of a request only by session and sequence number. This
 * class adds the names of the locks, from the current command and the table before its execution. Both are the same on
 * every node, and so are the events.
 */
export class EventRecorder {
  readonly #buffer: EventBuffer;
  #table: Table;
  /** The time of the last entry that has one; undefined if none was applied to this table. */
  #stamp: number | undefined;
  #command: UnguardedCommand | undefined;
  /** Whether the current command was answered before. The table then repeats the answer and changes nothing. */
  #isRepeated = false;
  /** By session: the waiting requests that the current command may end without a grant. */
  readonly #waits = new Map<SessionId, QueuedRequest[]>();

  constructor(buffer: EventBuffer, table: Table) {
    this.#buffer = buffer;
    this.#table = table;
  }

  get buffer(): EventBuffer {
    return this.#buffer;
  }

  /** Call it for each entry that has a time, whether it has commands or not. */
  stamped(stamp: number): void {
    this.#stamp = stamp;
  }

  /** Call it before each command is executed. It needs one or two lookups, or more for a command that ends sessions. */
  begins(index: number, whole: Command): void {
    const command = withoutGuard(whole);
    this.#buffer.enter(index);
    this.#command = command;
    this.#noteStateBefore(command);
  }

  #noteStateBefore(command: UnguardedCommand): void {
    const { views } = this.#table;
    switch (command.kind) {
      case 'acquire':
      case 'acquire-all':
      case 'upgrade':
        this.#isRepeated = command.waits && views.waitsAt(command.session, command.sequence).length > 0;
        return;
      case 'cancel':
        return this.#mayCancel(command.session, views.waitsAt(command.session, command.target));
      case 'open':
        this.#isRepeated = views.sessionOf(command.nonce) !== undefined;
        return;
      case 'close':
      case 'abandon-session':
      case 'expire':
        return this.#mayEnd(command.session);
      case 'end-session':
        return this.#mayEnd(command.target);
      case 'started':
        return this.#mayEndAllOf(command.node);
      case 'limit':
        for (const { session, waits } of views.waitersAt(command.name)) this.#mayCancel(session, waits);
        return;
      case 'force-release':
      case 'steal':
      case 'take-over':
        return this.#mayCancelUpgrade(command.name);
      case 'release':
      case 'abandon':
      case 'confirm':
      case 'downgrade':
      case 'proclaim':
      case 'write':
      case 'publish':
      case 'result-over':
      case 'time-passed':
      case 'begun':
      case 'extend':
      case 'take-lease':
      case 'extend-lease':
      case 'release-lease':
      case 'overdue':
      case 'delay-over':
      case 'request-revoke':
      case 'disconnected':
      case 'absent':
      case 'returned':
      case 'hosted':
      case 'raise-level':
      case 'raise-tokens':
      case 'member-settings':
      case 'begin-change':
      case 'complete-change':
      case 'seal':
      case 'unseal':
      case 'restore':
      case 'founders':
        return;
      default:
        command satisfies never;
    }
  }

  /** Handles an event of the current command. */
  onEvent(event: TableEvent): void {
    switch (event.kind) {
      case 'granted':
      case 'converted':
      case 'proclaimed':
      case 'released':
      case 'lost':
      case 'orphaned':
      case 'revoke-requested':
        return this.#record(event);
      case 'answered':
        return this.#answered(event);
      case 'session-opened':
        return this.#opened(event);
      case 'session-ended': {
        const { session, end, by } = event;
        // The session did not exist, so nothing has ended.
        if (end === 'unknown') return;
        for (const wait of this.#waits.get(session) ?? []) this.#cancelled(session, wait);
        return this.#record({ kind: 'session-ended', session, end, ...(by === undefined ? {} : { by }) });
      }
      case 'session-refused':
      case 'delayed':
      case 'started':
        return;
      default:
        event satisfies never;
    }
  }

  /** Call it after each command was executed. */
  ended(): void {
    this.#command = undefined;
    this.#isRepeated = false;
    if (this.#waits.size > 0) this.#waits.clear();
  }

  /** A configuration has no time of its own. The leader sees to it that an entry shortly before has one; see `ChangeStamps`. */
  configured(index: number, configuration: Configuration): void {
    this.#buffer.enter(index);
    const members = membersOf(configuration).map(({ id, address }) => ({
      id: nodeIdOf(id),
      address,
      voter: hasVoteIn(configuration, id),
    }));
    this.#buffer.add({ kind: 'membership', members }, this.#stamp ?? this.#table.stamp);
  }

  /** The table was replaced by a snapshot. */
  replacedBy(table: Table, index: number): void {
    this.#table = table;
    this.#stamp = undefined;
    this.#buffer.skipTo(index);
  }

  /** A pending upgrade ends with its hold. It is always the first in the queue. */
  #mayCancelUpgrade(name: string): void {
    for (const { session, waits } of this.#table.views.waitersAt(name)) return this.#mayCancel(session, waits);
  }

  #mayCancel(session: SessionId, waits: readonly QueuedRequest[]): void {
    if (waits.length === 0) return;
    const known = this.#waits.get(session);
    if (known === undefined) this.#waits.set(session, [...waits]);
    else known.push(...waits);
  }

  #mayEndAllOf(node: string): void {
    const { views } = this.#table;
    for (const id of views.sessionIds()) if (views.session(id)?.home?.node === node) this.#mayEnd(id);
  }

  #mayEnd(session: SessionId): void {
    const waits = [...this.#table.views.waitsOf(session)];
    if (waits.length > 0) this.#waits.set(session, waits);
  }

  #answered({ session, sequence, answer }: TableEvent & { readonly kind: 'answered' }): void {
    const command = this.#command;
    if (command === undefined || this.#isRepeated) return;
    if (answer.kind === 'queued') {
      for (const name of awaitedBy(command)) this.#record({ kind: 'queued', name, session, sequence });
    }
    // Lowering the limit of a semaphore refuses waiters that want more permits than that.
    if (answer.kind !== endOfWait(command)) return;
    // If the hold ends while its upgrade waits, the answer to the upgrade is reported here.
    if (command.kind === 'release' || command.kind === 'abandon' || command.kind === 'overdue')
      return this.#cancelled(session, { name: command.name, sequence });
    for (const wait of this.#waits.get(session) ?? []) if (wait.sequence === sequence) this.#cancelled(session, wait);
  }

  #cancelled(session: SessionId, { name, sequence }: QueuedRequest): void {
    this.#record({ kind: 'cancelled', name, session, sequence });
  }

  /** The event leaves out the nonce, which is a secret of the client. */
  #opened({ session, ttlMs }: TableEvent & { readonly kind: 'session-opened' }): void {
    if (this.#command?.kind !== 'open' || this.#isRepeated) return;
    const { label, home } = this.#command;
    this.#record({ kind: 'session-opened', session, label, node: home?.node ?? null, ttlMs });
  }

  #record(event: EventBody): void {
    this.#buffer.add(event, this.#table.stamp);
  }
}

/** The answer to a waiting request that is ended by a command of this kind. */
function endOfWait({ kind }: UnguardedCommand): Answer['kind'] {
  if (kind === 'limit') return 'semaphore-limit';
  return kind === 'force-release' || kind === 'steal' || kind === 'take-over' ? 'not-held' : 'cancelled';
}

/** The locks that the command may have to wait for. */
function awaitedBy(command: UnguardedCommand): readonly string[] {
  if (command.kind === 'acquire-all') return command.parts.map(({ name }) => name);
  return command.kind === 'acquire' || command.kind === 'upgrade' ? [command.name] : [];
}
