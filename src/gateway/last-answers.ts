import type { Answer, Sequence } from '../commands/index.ts';

/**
 * The newest answers that a session has got from the lock table. A table that has them has all earlier ones too. One that is
 * current and lacks them has gone back to older data.
 *
 * The grant is named apart, because answers that are repeated on a new connection can come in another order than that of the log.
 */
export interface LastAnswers {
  /** The request whose answer had the highest token, and that token. 0 if there is none. */
  readonly grant: Sequence;
  readonly token: number;
  /** The last reentry, release, write or extension that has taken effect. 0 if there is none. */
  readonly change: Sequence;
}

const none: LastAnswers = { grant: 0, token: 0, change: 0 };

/** Other answers do not count, because a node can also give them without its table. */
export function withAnswer(last: LastAnswers | undefined, sequence: Sequence, answer: Answer): LastAnswers | undefined {
  const { grant, token, change } = last ?? none;
  if (tokenOf(answer) > token) return { grant: sequence, token: tokenOf(answer), change };
  return isChange(answer) ? { grant, token, change: Math.max(change, sequence) } : last;
}

/** `answerOf`: see `TableReader.answerOf`. It gives `stale` for an answer whose receipt the table has recorded. */
export function lacksAnswers(
  { grant, token, change }: LastAnswers,
  answerOf: (sequence: Sequence) => Answer | undefined,
): boolean {
  const has = (sequence: Sequence, isSame: (answer: Answer) => boolean): boolean => {
    const answer = answerOf(sequence);
    return sequence === 0 || (answer !== undefined && (answer.kind === 'stale' || isSame(answer)));
  };
  return !has(grant, (answer) => tokenOf(answer) === token) || !has(change, isChange);
}

/** A reentry is granted with the token of its hold. If the table forgot it, the next release would end the whole hold. */
const isChange = (answer: Answer): boolean =>
  answer.kind === 'released' || answer.kind === 'written' || answer.kind === 'extended' || tokenOf(answer) > 0;

const tokenOf = (answer: Answer): number =>
  answer.kind === 'granted' || answer.kind === 'already-granted' ? answer.token : 0;
