import type { Entry } from '../../raft/index.ts';
import {
  type Answer,
  answers,
  type Command,
  type Sequence,
  type SessionId,
  type SessionRequest,
  type TableEvent,
} from '../../src/commands/index.ts';
import { type Gateway, wholeSession } from '../../src/gateway/index.ts';
import { decodeBatch } from '../../src/node/state/batch-codec.ts';
import type { SessionLimits } from '../../src/session/index.ts';
import { AnswerRoom } from '../../src/session/requests/answer-room.ts';
import { defaultSessionLimits } from '../../src/session/requests/session-limits.ts';
import type { Table } from '../../src/table/index.ts';
import type { Journal } from '../sim/world/journal.ts';
import type { Call } from './call.ts';
import { SessionTraffic } from './session-traffic.ts';

/** A request that the table has queued, until its process has the outcome. */
interface Wait {
  readonly session: SessionId;
  readonly sequence: Sequence;
  isPassed: boolean;
  /** Once the table has one. `when` tells whether the mark had passed the wait by then. */
  outcome?: { readonly kind: 'grant' | 'refusal'; readonly when: 'before' | 'after' };
  isMissed?: boolean;
}

/** Compares what each process knows of its requests with what the newest table keeps, and counts the limits that they reach. */
export class SessionWatch {
  readonly #limits: SessionLimits;
  readonly #journalOf: () => Journal;
  readonly #traffic = new Map<SessionId, SessionTraffic>();
  readonly #waits = new Map<string, Wait>();
  readonly #disconnected = new Set<string>();
  /** By host and name of a limit: the last `Journal.moment` at which the table refused a request for it. */
  readonly #refusedAt = new Map<string, number>();
  /** The same for acquires, by host, name of a limit and lock. */
  readonly #acquireRefusedAt = new Map<string, number>();
  /** By host: the last moment at which one of its sessions may have been too full for a further call. */
  readonly #fullAt = new Map<string, number>();
  #views: Table['views'] | undefined;

  constructor(limits: SessionLimits | undefined, journalOf: () => Journal) {
    this.#limits = limits ?? defaultSessionLimits;
    this.#journalOf = journalOf;
  }

  /** The most answers that the table keeps for one session behind a wait, or of waits that the mark has passed. */
  get mostPinned(): number {
    const counts = [...this.#traffic].flatMap(([session, { last }]) => {
      const mark = this.#views?.session(session)?.mark;
      if (mark === undefined) return [];
      const kinds = Array.from({ length: last }, (_, at) => this.#views?.answerOf(session, at + 1)?.kind ?? 'stale');
      const firstWait = kinds.indexOf('queued', mark);
      const parts = [kinds.slice(0, mark), firstWait < 0 ? [] : kinds.slice(firstWait)];
      return parts.map((part) => part.filter((kind) => kind !== 'stale' && kind !== 'queued').length);
    });
    return Math.max(0, ...counts);
  }

  /** Whether the table has refused the call's process the call's lock since the call began, for the limit that the message names. */
  hasRefusedLockOf({ process: { host }, names: [lock], began }: Call, message: string): boolean {
    return (this.#acquireRefusedAt.get(`${host} ${limitIn(message)} ${lock}`) ?? 0) > began;
  }

  /** Whether the process of this call has reached the limit that the message of its `LIMIT_EXCEEDED` names. */
  explainsRefusal(call: Call, message: string): boolean {
    const { host } = call.process;
    const limit = limitIn(message);
    if (limit !== undefined && this.hasRefused(host, limit, call.began)) return true;
    const wasFull = (this.#fullAt.get(host) ?? 0) > call.began;
    if (limit !== 'answers per session' || !(wasFull || this.#isFull(host))) return false;
    this.#journal.count('process refuses: answers per session');
    return true;
  }

  /** Whether the table has refused a request of this host for this limit after that moment. */
  hasRefused(host: string, limit: string, moment: number): boolean {
    return (this.#refusedAt.get(`${host} ${limit}`) ?? 0) > moment;
  }

  /** Whether this is a session of that host which the cluster may still have. See `SessionTraffic.mayLinger`. */
  mayLinger(host: string, session: SessionId): boolean {
    const traffic = this.#traffic.get(session);
    return traffic?.host === host && traffic.mayLinger;
  }

  /** The client on this host has lost its connections, and the answers that were on their way. */
  disconnect(host: string): void {
    this.#disconnected.add(host);
    for (const wait of this.#waits.values()) this.#noteIfMissed(wait);
  }

  reconnect(): void {
    this.#disconnected.clear();
  }

  /** Returns the gateway for the provider of this host. */
  watched(host: string, gateway: Gateway): Gateway {
    for (const traffic of this.#sessionsOf(host)) traffic.isOver = true;
    const overrides: Pick<Gateway, 'open' | 'submit' | 'submitWith' | 'forget' | 'end' | 'query'> = {
      open: (request, listener, done) => {
        this.#countFurtherSession(host);
        let id: SessionId = 0;
        const answered = (sequence: Sequence, answer: Answer): void => {
          // The table does not store a refusal for lack of room, so a delayed copy of the request can still be granted.
          if (answer.kind !== 'queued' && !answers.isNoRoom(answer)) this.#settled(id, sequence, answer);
          listener.answered(sequence, answer);
        };
        const ended: typeof listener.ended = (end, by) => {
          this.#ended(id);
          const traffic = this.#traffic.get(id);
          if (traffic !== undefined) traffic.mayLinger = end === 'unknown' || end === 'closed';
          listener.ended(end, by);
        };
        return gateway.open(request, { ...listener, answered, ended }, (outcome) => {
          if (outcome.ok) id = outcome.session;
          if (outcome.ok) this.#traffic.set(id, new SessionTraffic(host));
          done(outcome);
        });
      },
      submit: (request) => {
        this.#submitted(request);
        gateway.submit(request);
      },
      submitWith: (release, write) => {
        this.#submitted(release);
        this.#journal.count('release that a write carries');
        gateway.submitWith?.(release, write);
      },
      forget: (session, sequence) => {
        this.#settled(session, sequence);
        gateway.forget(session, sequence);
      },
      end: (session, isLost) => {
        this.#ended(session);
        gateway.end(session, isLost);
      },
      query: (query, done, signal) => {
        const answered: typeof done = (outcome) => {
          if (query.kind === 'position' && query.sequence === wholeSession && outcome.ok)
            this.#lookedUp(query.session, outcome.value === null);
          done(outcome);
        };
        gateway.query(query, answered, signal);
      },
    };
    return new Proxy(gateway, {
      get: (target, key) => {
        const value: unknown = Reflect.get(Object.hasOwn(overrides, key) ? overrides : target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }

  /** The first node has executed this entry. Its own process has the answers already. */
  applied(entry: Entry, events: readonly TableEvent[], { views }: Table): void {
    this.#views = views;
    if (entry.kind !== 'commands') return;
    for (const event of events) {
      if (event.kind !== 'answered') continue;
      if (event.answer.kind === 'confirmed') this.#confirmed(event, decodeBatch(entry.payload).commands);
      else this.#executed(event);
    }
    for (const [session, traffic] of this.#traffic) {
      if (views.session(session) !== undefined) this.#check(session, traffic, views);
    }
  }

  get #journal(): Journal {
    return this.#journalOf();
  }

  #check(session: SessionId, { host, open }: SessionTraffic, views: Table['views']): void {
    const mark = views.session(session)?.mark ?? 0;
    if (views.mayLackRevocations(session)) this.#journal.count('session at the limit of revocations');
    for (const sequence of open.keys()) {
      if (sequence > mark || views.answerOf(session, sequence)?.kind !== 'stale') continue;
      this.#journal.violate('forgotten-answer', `${host} lacks answer ${sequence}, which the table has deleted`);
    }
  }

  #executed({ session, sequence, answer }: Extract<TableEvent, { kind: 'answered' }>): void {
    const traffic = this.#traffic.get(session);
    if (traffic === undefined) return;
    const key = `${session} ${sequence}`;
    const wait = this.#waits.get(key);
    if (answer.kind === 'limit-exceeded') {
      this.#journal.count(`table refuses: ${answer.limit}`);
      const moment = this.#journal.moment();
      this.#refusedAt.set(`${traffic.host} ${answer.limit}`, moment);
      for (const lock of traffic.askedFor.get(sequence) ?? [])
        this.#acquireRefusedAt.set(`${traffic.host} ${answer.limit} ${lock}`, moment);
    }
    if (!traffic.open.has(sequence)) return;
    if (answer.kind === 'queued') this.#waits.set(key, wait ?? { session, sequence, isPassed: false });
    else if (wait !== undefined && answer.kind !== 'session-expired') {
      wait.outcome ??= {
        kind: answer.kind === 'granted' ? 'grant' : 'refusal',
        when: wait.isPassed ? 'after' : 'before',
      };
      this.#noteIfMissed(wait);
    }
  }

  #confirmed({ session, sequence }: Pick<SessionRequest, 'session' | 'sequence'>, commands: readonly Command[]): void {
    const named = commands.flatMap((each) =>
      each.kind === 'confirm' && each.session === session && each.sequence === sequence ? each.waiting : [],
    );
    for (const wait of named.map((each) => this.#waits.get(`${session} ${each}`))) {
      if (wait === undefined || wait.isPassed) continue;
      wait.isPassed = true;
      const { outcome } = wait;
      this.#journal.count(outcome ? `${outcome.kind} commits before the confirm that passes it` : 'mark passes a wait');
    }
  }

  #submitted(request: SessionRequest): void {
    const traffic = this.#traffic.get(request.session);
    if (traffic === undefined) return;
    const endangered = traffic.endangeredBy(request.mark);
    if (endangered !== undefined)
      this.#journal.violate(
        'early-mark',
        `${traffic.host} sends the mark ${request.mark}, and lacks answer ${endangered}`,
      );
    this.#noteIfFull(traffic.host);
    traffic.submitted(request);
  }

  #settled(session: SessionId, sequence: Sequence, answer?: Answer): void {
    const traffic = this.#traffic.get(session);
    if (traffic === undefined) return;
    this.#noteIfFull(traffic.host);
    traffic.settled(sequence, answer);
    const key = `${session} ${sequence}`;
    const { outcome, isMissed, isPassed } = this.#waits.get(key) ?? {};
    this.#waits.delete(key);
    if (outcome === undefined || isMissed !== true || answer?.kind === 'session-expired') return;
    const when = outcome.when === 'before' && isPassed === true ? 'just before' : outcome.when;
    this.#journal.count(`missed ${outcome.kind}: ${when} the mark has passed`);
  }

  #ended(session: SessionId): void {
    const traffic = this.#traffic.get(session);
    if (traffic === undefined) return;
    this.#noteIfFull(traffic.host);
    traffic.isOver = true;
  }

  #lookedUp(session: SessionId, isGone: boolean): void {
    this.#journal.count(isGone ? 'lost session is gone' : 'lost session is still there');
    const traffic = this.#traffic.get(session);
    if (traffic !== undefined) traffic.mayLinger = !isGone;
  }

  #noteIfMissed(wait: Wait): void {
    const host = this.#traffic.get(wait.session)?.host ?? '';
    if (wait.outcome !== undefined && this.#disconnected.has(host)) wait.isMissed = true;
  }

  #noteIfFull(host: string): void {
    if (this.#isFull(host)) this.#fullAt.set(host, this.#journal.moment());
  }

  #isFull(host: string): boolean {
    return this.#sessionsOf(host).some(({ stored }) => stored >= this.#limits.answersMax);
  }

  #countFurtherSession(host: string): void {
    const isNearLimit = this.#sessionsOf(host).some(({ stored }) => stored >= this.#limits.storedMax);
    if (isNearLimit) this.#journal.count('further session before a limit');
  }

  #sessionsOf(host: string): readonly SessionTraffic[] {
    return [...this.#traffic.values()].filter((each) => each.host === host && !each.isOver);
  }
}

/** Counts the requests that any process postpones for lack of room, which no message shows. Returns a function that ends this. */
export function countPostponed(journal: Journal): () => void {
  const { fits } = AnswerRoom.prototype;
  AnswerRoom.prototype.fits = function counted(this: AnswerRoom, sequence: Sequence): boolean {
    const hasRoom = fits.call(this, sequence);
    if (!hasRoom) journal.count('clean-up is postponed for room');
    return hasRoom;
  };
  return () => {
    AnswerRoom.prototype.fits = fits;
  };
}

const limitIn = (message: string): string | undefined => /(holds|waiters|answers) per session/.exec(message)?.[0];
