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
  /** The last release, write or extension that has taken effect. 0 if there is none. */
  readonly change: Sequence;
}

const none: LastAnswers = { grant: 0, token: 0, change: 0 };

/** Other answers do not count, because a node can also give them without its table. */
export function withAnswer(last: LastAnswers | undefined, sequence: Sequence, answer: Answer): LastAnswers | undefined {
  const { grant, token, change } = last ?? none;
  if (isChange(answer)) return { grant, token, change: sequence };
  const granted = tokenOf(answer);
  return granted > token ? { grant: sequence, token: granted, change } : last;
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

const isChange = ({ kind }: Answer): boolean => kind === 'released' || kind === 'written' || kind === 'extended';

const tokenOf = (answer: Answer): number =>
  answer.kind === 'granted' || answer.kind === 'already-granted' ? answer.token : 0;
