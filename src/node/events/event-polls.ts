import {
  defaultPageLimits,
  type EventPosition,
  type EventsAnswer,
  type EventsPage,
  type EventsQuery,
  longPollMs,
  type QueryOutcome,
} from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { EventBuffer } from './event-buffer.ts';

interface EventPoll {
  readonly prefix: string;
  /** No event up to this position matches. */
  after: EventPosition;
  readonly buffer: EventBuffer;
  readonly done: (outcome: QueryOutcome) => void;
  /** Cancels the timer and the listener. */
  release: (() => void) | undefined;
}

/** The most polls that wait. More are refused at once. */
const openMax = 10_000;

/**
 * Answers queries for events by long polling: as soon as there is a matching event. A reader has no state here between
 * two queries. It sends its position, and has missed what was dropped from the buffer meanwhile.
 *
 * A reader gets one page per round trip, so a distant one needs long pages to keep up. Each iteration of the event loop has
 * one long page to give: an idle node has one for every reader, and a thousand readers at once do not block a busy one.
 * A poll that has waited gets an ordinary page, because the size that it asked for is out of date.
 */
export class EventPolls {
  readonly #clock: Clock;
  readonly #pageEvents: number;
  readonly #open = new Set<EventPoll>();
  #hasLongPage = true;

  constructor(clock: Clock, pageEvents: number = defaultPageLimits.events) {
    this.#pageEvents = pageEvents;
    this.#clock = clock;
  }

  ask(query: EventsQuery, buffer: EventBuffer, done: (outcome: QueryOutcome) => void): void {
    const { prefix, after, pageBytes, waitMs = longPollMs } = query;
    if (this.#open.size >= openMax) {
      const failure = { code: 'OVERLOADED', text: `${openMax} readers are already waiting for events` } as const;
      return this.#clock.soon(() => done({ ok: false, failure }));
    }
    const answer =
      after === undefined ? { events: [], next: buffer.head } : this.#read({ after, prefix, buffer }, pageBytes);
    const poll: EventPoll = { prefix, after: after ?? buffer.head, buffer, done, release: undefined };
    this.#open.add(poll);
    if (after === undefined || !isEmpty(answer))
      return this.#clock.soon(() => this.#settle(poll, this.#outcomeOf(answer, buffer)));
    poll.after = answer.next;
    const timer = this.#clock.after(Math.min(waitMs, longPollMs), () =>
      this.#settle(poll, this.#outcomeOf(this.#read(poll), buffer)),
    );
    const stop = buffer.whenMore(() => this.#check(poll));
    poll.release = () => {
      timer.cancel();
      stop();
    };
  }

  /** Ends all polls with this failure. */
  close(outcome: QueryOutcome & { readonly ok: false }): void {
    for (const poll of [...this.#open]) this.#settle(poll, outcome);
  }

  #check(poll: EventPoll): void {
    const answer = this.#read(poll);
    if (isEmpty(answer)) poll.after = answer.next;
    else this.#settle(poll, this.#outcomeOf(answer, poll.buffer));
  }

  #outcomeOf(answer: EventsAnswer, buffer: EventBuffer): QueryOutcome {
    return { ok: true, value: notLaterThan(Math.round(this.#clock.wall()), answer), appliedIndex: buffer.head.index };
  }

  #read({ after, prefix, buffer }: Pick<EventPoll, 'after' | 'prefix' | 'buffer'>, pageBytes = 0): EventsAnswer {
    const answer = buffer.read(after, prefix, this.#hasLongPage ? pageBytes : 0, this.#pageEvents);
    if ('events' in answer && answer.events.length > this.#pageEvents) {
      this.#hasLongPage = false;
      this.#clock.soon(() => {
        this.#hasLongPage = true;
      });
    }
    return answer;
  }

  #settle(poll: EventPoll, outcome: QueryOutcome): void {
    if (!this.#open.delete(poll)) return;
    poll.release?.();
    poll.done(outcome);
  }
}

const isEmpty = (answer: EventsAnswer): answer is EventsPage => 'events' in answer && answer.events.length === 0;

/** Limits event times to the present: a leader whose clock is ahead gives its events a time in the future. */
const notLaterThan = (present: number, answer: EventsAnswer): EventsAnswer => {
  if (!('events' in answer) || answer.events.every(({ time }) => time <= present)) return answer;
  return { ...answer, events: answer.events.map((event) => ({ ...event, time: Math.min(event.time, present) })) };
};
