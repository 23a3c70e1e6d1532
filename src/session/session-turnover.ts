import { confirmLevel } from '../commands/index.ts';
import type { Gateway } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import type { SequenceTracker } from './requests/sequence-tracker.ts';
import type { SessionLimits } from './requests/session-limits.ts';

/** How full a session is. */
export interface SessionLoad {
  readonly sequences: Pick<SequenceTracker, 'stored' | 'refusals' | 'pinned' | 'queued'>;
  /** See `AnswerRoom`. */
  readonly room: { readonly spare: number };
}

interface SessionTurnoverDeps {
  readonly clock: Pick<Clock, 'now'>;
  readonly gateway: Pick<Gateway, 'level'>;
  readonly limits: SessionLimits;
}

/** Each session of a process beyond this many doubles `pinnedMax`, so that many long waits do not need a session each. */
const fewSessionsMax = 8;

/** Each early change doubles it too, and each such period undoes one doubling. */
const halfLifeMs = 10_000;

/**
 * Decides when new requests use another session. At every feature level, they do before a session reaches the table's limit of
 * waiters, revocations or answers.
 *
 * Below level 7, a wait pins the answers to all later requests of its session. A standby in an election waits for days, so its
 * process leaves that session to it early. A change costs log entries, and nobody knows whether a wait will be long. So changes
 * back off: a busy process with many short waits makes a few, and then one in each `halfLifeMs`.
 */
export class SessionTurnover {
  readonly #deps: SessionTurnoverDeps;
  /** When all doublings will be undone. */
  #calmAt = Number.NEGATIVE_INFINITY;

  constructor(deps: SessionTurnoverDeps) {
    this.#deps = deps;
  }

  /** Whether to prepare a successor for a session that still has room. `sessions`: how many the process has. */
  leavesEarly(load: SessionLoad, sessions: number): boolean {
    const { clock, gateway, limits } = this.#deps;
    if (gateway.level >= confirmLevel) return false;
    const pinned = pinnedForLong(load);
    if (pinned < limits.pinnedMax * 2 ** Math.max(0, sessions - fewSessionsMax)) return false;
    const now = clock.now();
    const backOffMs = Math.max(0, this.#calmAt - now);
    if (pinned < limits.pinnedMax * 2 ** (backOffMs / halfLifeMs)) return false;
    this.#calmAt = now + backOffMs + halfLifeMs;
    return true;
  }

  /** Whether an earlier session is better than a new one. */
  returnsTo(load: SessionLoad): boolean {
    const { storedMax, refusalsMax, pinnedMax } = this.#deps.limits;
    const { stored, refusals } = load.sequences;
    return stored <= storedMax / 2 && refusals <= refusalsMax / 2 && pinnedForLong(load) <= pinnedMax / 2;
  }

  /** Whether the session can take new work, and still has answers to spare for the holds that it has. */
  hasRoom({ sequences, room }: SessionLoad): boolean {
    const { storedMax, refusalsMax, answersMax } = this.#deps.limits;
    return sequences.stored < storedMax && sequences.refusals < refusalsMax && room.spare > answersMax / 4;
  }
}

/** Two answers for each waiter do not count: callers that take turns at one lock leave that many, and only briefly. */
const pinnedForLong = ({ sequences }: SessionLoad): number => sequences.pinned - 2 * sequences.queued;
