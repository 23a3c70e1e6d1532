import { checkKeys } from '../arguments.ts';
import { Reader } from '../queries/index.ts';
import type { ElectionView, LeaderWatch } from './leader-watch.ts';

/** Options of `Election.observe`. */
export interface ObserveOptions {
  /** Ends the iterator. The next step rejects with a `CancelledError` whose `cause` is the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Yields the current state of a leadership and then its changes. Each step asks for the state when it is called, so a
 * slow reader sees the latest state and not every change. After an error, which is thrown once, and after `return`, the
 * iterator is done.
 */
export interface Leaders extends AsyncIterableIterator<ElectionView, undefined>, AsyncDisposable {
  /** Ends the iterator. A pending step resolves as done. */
  return(): Promise<IteratorReturnResult<undefined>>;
  /** For `for await`. */
  [Symbol.asyncIterator](): Leaders;
}

/** Implements the iterator of `Election.observe` on top of a `LeaderWatch`. */
export class LeaderIterator extends Reader<ElectionView> implements Leaders {
  /** Throws a TypeError for invalid options. */
  constructor(watch: LeaderWatch, options: ObserveOptions) {
    checkKeys(options, ['signal'], 'observe');
    const next = (): Promise<ElectionView> =>
      new Promise((resolve, reject) => {
        watch.next((result) => {
          if (result.ok) resolve(result.view);
          else reject(result.error);
        });
      });
    super({ next, close: () => watch.close() }, 'this observation', options.signal);
  }
}
