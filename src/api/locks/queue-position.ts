import { BackendError } from '../../errors.ts';
import { errorFor } from '../../gateway/index.ts';
import { bindContext, type Logger, report, rethrow } from '../../platform/index.ts';
import type { AskPosition } from '../../session/index.ts';
import { cancellable, type SignalOptions, signalIn } from '../arguments.ts';

/** The position of a waiting request in its queue. */
export interface QueuePlace {
  /** 1 is the next to be granted. The position is read just before the listener is called, and is not updated. */
  readonly position: number;
  /**
   * Like {@link LockProvider.inspect}, one linearizable query. Resolves to the current position, or to `null` if the
   * request is no longer waiting.
   */
  refresh(options?: SignalOptions): Promise<number | null>;
}

/** Called once for a request that has to wait. */
export type QueueListener = (place: QueuePlace) => void;

/**
 * Makes the callback for a request that may have to wait. At its first call it asks for the queue position and tells
 * the listener, unless the request is no longer waiting or the query fails. Exceptions of the listener are logged.
 */
export function notifyWhenQueued(listener: QueueListener, name: string, logger: Logger): (ask: AskPosition) => void {
  const tell = bindContext(listener);
  let isAsked = false;
  return (ask) => {
    if (isAsked) return;
    isAsked = true;
    const refresh = async (options?: SignalOptions): Promise<number | null> =>
      cancellable({ signal: signalIn(options, 'refresh'), what: 'the read', outcome: 'not-applied' }, () =>
        queryPosition(ask).catch(rethrow),
      );
    const notify = (position: number | null): void => {
      if (position === null) return;
      try {
        tell({ position, refresh });
      } catch (err) {
        report(logger, { logLevel: 'error', text: 'onQueued threw', err, about: { lock: name } });
      }
    };
    refresh().then(notify, (err: unknown) =>
      logger.warn({ err, lock: name }, 'the queue position could not be read for onQueued'),
    );
  };
}

const queryPosition = (ask: AskPosition): Promise<number | null> =>
  new Promise((resolve, reject) => {
    ask((outcome) => {
      if (!outcome.ok) return reject(errorFor(outcome.failure));
      const { value } = outcome;
      if (value === null || (typeof value === 'number' && Number.isSafeInteger(value) && value > 0))
        return resolve(value);
      reject(new BackendError('the node answered in a form that this version does not know'));
    });
  });
