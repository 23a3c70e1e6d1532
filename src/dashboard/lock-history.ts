import type { ClusterEvent } from '../gateway/index.ts';
import type { LockEvent, TextPart } from './answers.ts';
import type { KnownSessions } from './known-sessions.ts';
import { Ring } from './ring.ts';

/** The most events that are kept, of all locks together. */
const eventsMax = 10_000;

type EventOfLock = Extract<ClusterEvent, { readonly name: string }>;

/** The newest events of all locks, in bounded memory. */
export class LockHistory {
  readonly #sessions: KnownSessions;
  readonly #kept = new Ring<EventOfLock>(eventsMax);

  constructor(sessions: KnownSessions) {
    this.#sessions = sessions;
  }

  /** The time of the oldest event; undefined if there is none. */
  get since(): number | undefined {
    return this.#kept.first?.time;
  }

  take(event: ClusterEvent): void {
    if (!('name' in event)) return;
    // Values of leaders can be long, and are not shown.
    this.#kept.add(event.kind === 'proclaimed' ? { ...event, metadata: '' } : event);
  }

  /** The newest events of a lock, the newest first. */
  of(name: string, count: number): readonly LockEvent[] {
    return this.#kept
      .newest(count, (event) => event.name === name)
      .map((event) => ({ time: event.time, text: this.#textOf(event) }));
  }

  clear(): void {
    this.#kept.clear();
  }

  #textOf(event: EventOfLock): readonly TextPart[] {
    const who = { name: this.#sessions.partyOf(event) };
    switch (event.kind) {
      case 'granted':
        if (event.session === 0) return [`Leased with token ${event.token}`];
        return ['Granted to ', who, ` with token ${event.token}`];
      case 'released':
        return event.session === 0 ? ['The lease was released or ran out'] : ['Released by ', who];
      case 'queued':
        return [who, ' began to wait'];
      case 'cancelled':
        return [who, ' stopped waiting without the lock'];
      case 'converted':
        return [event.mode === 'W' ? 'Upgraded by ' : 'Downgraded by ', who];
      case 'proclaimed':
        return [who, ' has a new value'];
      case 'orphaned':
        return ['The session of ', who, ' ended; the lock stays held'];
      case 'revoke-requested':
        return [{ name: event.by.actor }, ' asked ', who, ' to release: ', { name: event.by.reason }];
      case 'lost':
        return this.#textOfLoss(event, who);
      default:
        return event satisfies never;
    }
  }

  #textOfLoss(
    { by, reason, session }: Extract<EventOfLock, { readonly kind: 'lost' }>,
    who: TextPart,
  ): readonly TextPart[] {
    if (reason === 'handed-over') return ['Handed over by ', who];
    if (reason === 'overdue') return ['Lost by ', who, ', who held it for longer than allowed'];
    if (by === undefined) return ['Lost by ', who, ' with its session'];
    return [{ name: by.actor }, session === 0 ? ' ended ' : ' took it from ', who, ' by force: ', { name: by.reason }];
  }
}
