import type { Clock } from '../platform/index.ts';
import type { SequenceTracker } from './requests/sequence-tracker.ts';

type Requests = Pick<SequenceTracker, 'span' | 'pinned'>;

/** A session is always left when the cluster keeps this many of its answers, which is far below the cluster's limit. */
const spanMax = 8_192;

/** It is left early when a wait pins this many. More cost memory on every node, and fewer let shorter waits cost a session. */
const defaultPinnedMax = 128;

/** Each session of a process beyond this many doubles that number, so that many long waits do not need a session each. */
const fewSessionsMax = 8;

/** Each early change doubles it too, and each such period undoes one doubling. */
const halfLifeMs = 10_000;

/**
 * Decides when new requests use another session. While a request is open, the cluster keeps its answers to all later requests of
 * the same session. A standby in an election waits for days, so its process soon leaves that session to it.
 *
 * A change costs log entries, and nobody knows whether a wait will be long. So changes back off: a busy process with many
 * short waits makes a few, and then one in each `halfLifeMs`.
 */
export class SessionTurnover {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #pinnedMax: number;
  /** When all doublings will be undone. */
  #calmAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>, pinnedMax: number = defaultPinnedMax) {
    this.#clock = clock;
    this.#pinnedMax = pinnedMax;
  }

  /** Whether to prepare a successor for a session that still has room. `sessions`: how many the process has. */
  leavesEarly({ pinned }: Requests, sessions: number): boolean {
    if (pinned < this.#pinnedMax * 2 ** Math.max(0, sessions - fewSessionsMax)) return false;
    const now = this.#clock.now();
    const backOffMs = Math.max(0, this.#calmAt - now);
    if (pinned < this.#pinnedMax * 2 ** (backOffMs / halfLifeMs)) return false;
    this.#calmAt = now + backOffMs + halfLifeMs;
    return true;
  }

  /** Whether an earlier session is better than a new one. */
  returnsTo({ span, pinned }: Requests): boolean {
    return span <= spanMax / 2 && pinned <= this.#pinnedMax / 2;
  }

  /** Whether the cluster may keep further answers. */
  hasRoom({ span }: Pick<Requests, 'span'>): boolean {
    return span < spanMax;
  }
}
