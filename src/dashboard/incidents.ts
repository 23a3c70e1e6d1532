import type { ClusterEvent } from '../gateway/index.ts';
import type { Incident, TextPart } from './answers.ts';
import type { KnownSessions } from './known-sessions.ts';
import { Ring } from './ring.ts';

/** The most incidents that are kept. */
const incidentsMax = 500;

/** How many locks one incident names. */
const namedMax = 10;

/** Locks that were lost for one reason in one log entry. A session can lose thousands. */
interface Losses {
  /** The incident that reports them. */
  readonly id: number;
  readonly index: number;
  readonly cause: string;
  readonly locks: readonly string[];
  readonly count: number;
}

/** What an operator should know of: lost locks, forced releases, changes of leader and members, and missing events. */
export class Incidents {
  readonly #sessions: KnownSessions;
  readonly #kept = new Ring<Incident>(incidentsMax);
  #nextId = 1;
  #losses: Losses | undefined;
  #members: string | undefined;
  #gapId: number | undefined;

  constructor(sessions: KnownSessions) {
    this.#sessions = sessions;
  }

  /** The newest by time first. */
  newest(count: number): readonly Incident[] {
    return [...this.#kept.newest(incidentsMax)].sort((a, b) => b.time - a.time || b.id - a.id).slice(0, count);
  }

  take(event: ClusterEvent): void {
    switch (event.kind) {
      case 'lost':
        return this.#lost(event);
      case 'orphaned':
        return this.#add(event.time, 'warning', [
          'The session of ',
          this.#who(event),
          ' ended; it left ',
          { lock: event.name },
          ' locked (sticky).',
        ]);
      case 'revoke-requested':
        return this.#add(event.time, 'plain', [
          { name: event.by.actor },
          ' asked ',
          this.#who(event),
          ' to release ',
          { lock: event.name },
          ...becauseOf(event.by.reason),
        ]);
      case 'session-ended':
        return this.#ended(event);
      case 'membership':
        return this.#membership(event);
      default:
        return;
    }
  }

  /** `leader`: undefined if the node knows none. */
  leaderChanged(time: number, leader: string | undefined, former: string | undefined): void {
    if (leader === undefined)
      return this.#add(time, 'warning', [
        ...(former === undefined ? [] : [{ name: former }, ' no longer leads. ']),
        'No leader is known.',
      ]);
    const from =
      former === undefined || former === leader ? [' leads again.'] : [' leads in place of ', { name: former }, '.'];
    this.#add(time, 'plain', [{ name: leader }, ...from]);
  }

  /** Events after the time `from` were missed. Gaps that follow each other are shown as one. */
  eventsMissing(time: number, from: number | undefined): void {
    const since = from === undefined ? [] : [' after ', { time: from }];
    const text = ['Events', ...since, ' are missing here: the nodes no longer store them.'];
    const last = this.#kept.last;
    if (last !== undefined && last.id === this.#gapId) return this.#kept.amend({ ...last, time });
    this.#gapId = this.#nextId;
    this.#add(time, 'warning', text);
  }

  #ended({ time, session, end, by }: Extract<ClusterEvent, { readonly kind: 'session-ended' }>): void {
    const who = this.#who({ session });
    if (by !== undefined) {
      this.#add(time, 'warning', [{ name: by.actor }, ' closed the session of ', who, ...becauseOf(by.reason)]);
    } else if (end === 'expired') {
      this.#add(time, 'warning', [who, ' was silent for longer than its TTL, and its session expired.']);
    } else if (end === 'superseded') {
      this.#add(time, 'plain', [who, ' restarted, which ended its former session.']);
    }
  }

  #lost(event: Extract<ClusterEvent, { readonly kind: 'lost' }>): void {
    const { time, index, name, reason, by } = event;
    if (reason === 'handed-over') return;
    const cause = `${this.#sessions.partyOf(event)} ${reason ?? ''} ${by?.session ?? ''}`;
    const last = this.#losses;
    const isSame = last?.id === this.#kept.last?.id && last?.index === index && last.cause === cause;
    const locks = [...(isSame ? last.locks : []), name].slice(0, namedMax);
    const count = isSame ? last.count + 1 : 1;
    const who = this.#who(event);
    const what = listed(locks, count);
    const act = event.session === 0 ? [' ended ', who, ' on ', ...what] : [' released ', ...what, ' of ', who];
    const text: readonly TextPart[] =
      by !== undefined
        ? [{ name: by.actor }, ...act, ' by force', ...becauseOf(by.reason)]
        : reason === 'overdue'
          ? [who, ' held ', ...what, ' for longer than allowed, and lost it.']
          : [who, ' lost ', ...what, ' with its session.'];
    const level = by === undefined ? 'bad' : 'warning';
    if (isSame) this.#kept.amend({ id: last.id, time, level, text });
    else this.#add(time, level, text);
    this.#losses = { id: this.#nextId - 1, index, cause, locks, count };
  }

  #membership({ time, members }: Extract<ClusterEvent, { readonly kind: 'membership' }>): void {
    const ids = members.map(({ id }) => id);
    // A node that is being replaced is listed twice: with its lost data, and with its new data.
    const replaced = ids.filter((id, at) => ids.indexOf(id) !== at);
    const voters = [...new Set(members.filter(({ voter }) => voter).map(({ id }) => id))];
    const others = [...new Set(ids.filter((id) => !voters.includes(id)))];
    const key = JSON.stringify([voters, others, replaced]);
    if (key === this.#members) return;
    this.#members = key;
    const without = others.length === 0 ? [] : [', and without a vote ', { name: others.join(', ') }];
    const replacing = replaced.flatMap((name) => ['; ', { name }, ' is being replaced']);
    this.#add(time, 'plain', ['The voters are ', { name: voters.join(', ') }, ...without, ...replacing, '.']);
  }

  #who(party: { readonly session: number; readonly token?: number }): TextPart {
    return { name: this.#sessions.partyOf(party) };
  }

  #add(time: number, level: Incident['level'], text: readonly TextPart[]): void {
    this.#kept.add({ id: this.#nextId, time, level, text });
    this.#nextId += 1;
  }
}

const becauseOf = (reason: string): readonly TextPart[] => (reason === '' ? ['.'] : [': ', { name: reason }]);

/** Names of locks, separated by commas, and how many there are besides. */
const listed = (locks: readonly string[], count: number): readonly TextPart[] => [
  ...locks.flatMap((lock, at): readonly TextPart[] => (at === 0 ? [{ lock }] : [', ', { lock }])),
  ...(count > locks.length ? [` and ${count - locks.length} more (which the search finds by name)`] : []),
];
