import {
  partitionCountAt,
  partitionsNameOf,
  partitionsText,
  type SessionId,
  type SessionView,
  type TableEvent,
} from '../../commands/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';

export interface ExpiryLogDeps extends Pick<DutyDeps, 'table' | 'clock' | 'logger'> {
  /** For how long this leader has not heard of the session, in milliseconds. */
  readonly silentMsOf: (session: SessionId) => number;
}

/** A session whose holds are ending. */
interface Ending {
  readonly holder: SessionView;
  readonly silentMs: number;
  locks: number;
  /** The first ordinary locks and places of workers, in words. */
  readonly named: string[];
  /** By the name of the partitions: how many of them it owned. */
  readonly partitions: Map<string, number>;
}

/** This many sessions get a line of their own in each period. The others are counted. */
const linesMax = 10;
const periodMs = 60_000;

/** The most names in one line. */
const namedMax = 5;

/** Logs the sessions that expire while they hold something. */
export class ExpiryLog implements Duty {
  readonly #deps: ExpiryLogDeps;
  #ending: Ending | undefined;
  #period: { readonly endsAt: number; lines: number; sessions: number; locks: number } | undefined;

  constructor(deps: ExpiryLogDeps) {
    this.#deps = deps;
  }

  /** The table reports the holds of a session first, and then its end, when it no longer knows the session. */
  onEvent(event: TableEvent): void {
    const endsWithSession = event.kind === 'lost' && event.reason === undefined && event.by === undefined;
    if (endsWithSession || event.kind === 'orphaned') return this.#note(event.session, event.name);
    if (event.kind !== 'session-ended') return;
    if (event.end === 'expired' && this.#ending !== undefined) this.#expired(this.#ending);
    this.#ending = undefined;
  }

  sweep(now: number): void {
    if (this.#period !== undefined && now >= this.#period.endsAt) this.#endPeriod();
  }

  close(): void {
    this.#endPeriod();
  }

  #note(session: SessionId, name: string): void {
    this.#ending ??= this.#endingOf(session);
    if (this.#ending === undefined) return;
    this.#ending.locks += 1;
    const { named, partitions } = this.#ending;
    const hasRoom = named.length + partitions.size < namedMax;
    const group = partitionsNameOf(name);
    if (group !== undefined) {
      if (hasRoom || partitions.has(group)) partitions.set(group, (partitions.get(group) ?? 0) + 1);
    } else if (hasRoom) named.push(this.#wordsFor(name));
  }

  #endingOf(session: SessionId): Ending | undefined {
    const holder = this.#deps.table().views.sessionView(session);
    const silentMs = Math.round(this.#deps.silentMsOf(session));
    return holder && { holder, silentMs, locks: 0, named: [], partitions: new Map() };
  }

  #wordsFor(name: string): string {
    const limit = this.#deps.table().views.limitOf(name);
    return partitionCountAt(limit) === undefined ? quoted(name) : `its place as a worker of ${quoted(name)}`;
  }

  #expired({ holder, silentMs, locks, named, partitions }: Ending): void {
    const { session, label, node, ttlMs } = holder;
    this.#period ??= { endsAt: this.#deps.clock.now() + periodMs, lines: 0, sessions: 0, locks: 0 };
    if (this.#period.lines === linesMax) {
      this.#period.sessions += 1;
      this.#period.locks += locks;
      return;
    }
    this.#period.lines += 1;
    const owned = [...partitions].map(([name, count]) => `${partitionsText(count)} of ${quoted(name)}`);
    const others = locks - named.length - [...partitions.values()].reduce((sum, count) => sum + count, 0);
    const held = [...named, ...owned, ...(others > 0 ? [`and ${others} more`] : [])].join(', ');
    const who = label === '' ? `session ${session}` : `session ${session} of ${quoted(label)}`;
    const silence = `no heartbeat reached the leader for ${seconds(silentMs)}, and its TTL is ${seconds(ttlMs)}`;
    const text = `${who} has expired: ${silence}. It held ${locks === 1 ? '1 lock' : `${locks} locks`}: ${held}`;
    this.#deps.logger.warn({ session, label, node, silentMs, ttlMs, locks }, text);
  }

  #endPeriod(): void {
    const { sessions = 0, locks = 0 } = this.#period ?? {};
    this.#period = undefined;
    if (sessions === 0) return;
    const text = `more sessions have expired in the last minute than were logged: ${sessions} more, which held ${locks} locks`;
    this.#deps.logger.warn({ sessions, locks }, `${text}. "holdfast locks NAME" shows who lost a lock`);
  }
}

const seconds = (ms: number): string => `${Math.round(ms / 100) / 10} s`;

/** JSON leaves some characters as they are that could control a terminal, or rearrange the line. */
const quoted = (text: string): string =>
  JSON.stringify(text).replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (found) => `\\u{${found.codePointAt(0)?.toString(16)}}`);
