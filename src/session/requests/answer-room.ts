import { addsSomething, confirmLevel, type RequestBody, type Sequence } from '../../commands/index.ts';
import type { Gateway } from '../../gateway/index.ts';
import type { SequenceTracker } from './sequence-tracker.ts';
import { answersToEndHold, type SessionLimits } from './session-limits.ts';

export interface AnswerRoomDeps {
  readonly gateway: Pick<Gateway, 'level'>;
  readonly limits: Pick<SessionLimits, 'answersMax'>;
}

/**
 * Keeps a session within the answers that the table stores for it, so that it can always give up what it has.
 *
 * Below feature level 7, a wait pins all later answers, perhaps for weeks. Extensions could then use up the room, and the release
 * would be refused for as long. So each hold and each open request reserves the answers that its end takes, and other calls are
 * refused before they would use those. From level 7 on, room comes back by itself, and nothing is reserved.
 */
export class AnswerRoom {
  readonly #gateway: AnswerRoomDeps['gateway'];
  readonly #answersMax: number;
  readonly #sequences: Pick<SequenceTracker, 'stored' | 'storedUpTo'>;
  #reserved = 0;

  constructor({ gateway, limits }: AnswerRoomDeps, sequences: Pick<SequenceTracker, 'stored' | 'storedUpTo'>) {
    this.#gateway = gateway;
    this.#answersMax = limits.answersMax;
    this.#sequences = sequences;
  }

  /** How many answers are neither stored nor reserved. */
  get spare(): number {
    return 2 * this.#answersMax - this.#sequences.stored - (this.#needsReserve ? this.#reserved : 0);
  }

  /** A negative number gives answers back. */
  reserve(answers: number): void {
    this.#reserved += answers;
  }

  /** Whether a new request may be made. One that gives something up always may. */
  admits(body: RequestBody): boolean {
    if (isCleanUp(body)) return true;
    if (this.#sequences.stored >= this.#answersMax && addsSomething(body)) return false;
    return this.spare > (this.#needsReserve ? answersToUndo(body) : 0);
  }

  /**
   * Whether the table has room for this request, in whichever order it gets them. If later requests could fill that room, one
   * that was delayed would be refused for ever, because the mark cannot pass it.
   */
  fits(sequence: Sequence): boolean {
    return this.#sequences.storedUpTo(sequence) <= 2 * this.#answersMax;
  }

  get #needsReserve(): boolean {
    return this.#gateway.level < confirmLevel;
  }
}

/** What an open request reserves: its cancel, and the end of each hold that it may get. */
export function answersToUndo(body: RequestBody): number {
  const request = body.kind === 'guarded' ? body.request : body;
  switch (request.kind) {
    case 'acquire-all':
      return 1 + answersToEndHold * request.parts.length;
    case 'acquire':
    case 'steal':
    case 'take-over':
      return 1 + answersToEndHold;
    case 'upgrade':
      return 1;
    default:
      return 0;
  }
}

/** Whether the request ends, weakens or limits something, or frees room. */
function isCleanUp({ kind }: RequestBody): boolean {
  switch (kind) {
    case 'release':
    case 'abandon':
    case 'cancel':
    case 'downgrade':
    case 'begun':
    case 'confirm':
      return true;
    default:
      return false;
  }
}
