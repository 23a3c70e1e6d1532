import { afterEffect, beginWork, type LockHandle } from '../../api/locks/index.ts';
import { LockLostError, partiesTextOf } from '../../errors.ts';
import { type Logger, report } from '../../platform/index.ts';
import { type Doubt, endsInTime, giveUp, isGivenUp, notStoppedText, stuckStream } from './unfinished-work.ts';

/** Waits for a grant. Rejects with the loss if the lock is lost already, so that no handler begins without it. */
export async function lockForRequest(granted: Promise<LockHandle>, logger?: Logger): Promise<RequestLock> {
  const lock = new RequestLock(await granted, logger);
  const { loss } = lock.handle;
  if (loss === undefined) return lock;
  await lock.end();
  throw loss;
}

/** The lock of an HTTP handler, from its grant to its release. A provider that closes keeps it until `end`. */
export class RequestLock {
  readonly handle: LockHandle;
  readonly #logger: Logger;
  readonly #endWork: () => void;
  #doubt: Doubt | undefined;
  #end: Promise<LockLostError | undefined> | undefined;

  /** By default, trouble goes to the logger of the provider, or else into process warnings. */
  constructor(handle: LockHandle, logger: Logger = handle.logger) {
    this.handle = handle;
    this.#logger = logger;
    this.#endWork = beginWork(handle);
  }

  /** Compares the clocks, and so notices a deadline that has passed while the event loop was blocked. */
  get loss(): LockLostError | undefined {
    return afterEffect(this.handle.loss);
  }

  warn(text: string): void {
    report(this.#logger, { logLevel: 'warn', text, about: { lock: this.handle.name } });
  }

  log(logLevel: 'warn' | 'error', text: string, err: unknown): void {
    report(this.#logger, { logLevel, text, err, about: { lock: this.handle.name } });
  }

  logLoss(loss: LockLostError): void {
    this.log('error', `the lock of this request was lost while its handler ran${partiesTextOf(loss)}`, loss);
  }

  /** The work may still run when the lock ends. So the hold will end as a loss. */
  doubt(why: Doubt): void {
    this.#doubt ??= why;
  }

  /** The handler has failed, and other branches of its work must stop. */
  fail(error: unknown): void {
    if (this.#end === undefined) this.handle.abortWork({ error });
  }

  /** Waits for the end of a stream that was cut off, within the limit of `endsInTime`. */
  async outlast(ended: Promise<unknown>): Promise<void> {
    if (await endsInTime(ended)) return;
    this.doubt(stuckStream);
    this.warn(notStoppedText);
  }

  /** Runs steps that see to the release themselves. If they throw before that, the lock is given up. */
  async guard<T>(steps: () => Promise<T>): Promise<T> {
    try {
      return await steps();
    } catch (error) {
      this.doubt({ reason: 'overdue', text: 'its handler could not be followed to its end' });
      await this.end();
      throw error;
    }
  }

  /** Ends the hold, once. Resolves with the loss if the lock was lost before that. */
  end(): Promise<LockLostError | undefined> {
    this.#end ??= this.#release().then((loss) => (isGivenUp(this.handle) ? undefined : loss));
    return this.#end;
  }

  /** Like `end`, and logs the loss. */
  async release(): Promise<LockLostError | undefined> {
    const loss = await this.end();
    if (loss !== undefined) this.logLoss(loss);
    return loss;
  }

  async #release(): Promise<LockLostError | undefined> {
    if (this.#doubt !== undefined) giveUp(this.handle, this.#doubt);
    this.#endWork();
    try {
      await this.handle.release();
    } catch (error) {
      if (error instanceof LockLostError) return afterEffect(error);
      this.log('warn', 'the release of a lock is not confirmed yet', error);
    }
    // Only the first release rejects, and the handler may have made that one.
    return this.loss;
  }
}
