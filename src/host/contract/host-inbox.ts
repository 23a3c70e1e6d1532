import type { Failure } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { HostListener } from './host.ts';

/** What a provider does with the calls of its host. */
export type InboxReader = Pick<HostListener, 'failed' | 'metrics'> &
  Partial<Pick<HostListener, 'roleChanged' | 'served'>>;

/**
 * Passes the calls of a host on to its provider. Both get it at construction, but the provider exists only once the host is
 * open. So the inbox remembers an earlier failure, and whether the node has caught up. An earlier role or server needs no
 * memory, because the provider reads those from the host.
 */
export class HostInbox implements HostListener {
  #reader: InboxReader | undefined;
  #earlyFailure: Failure | undefined;
  #catchingUp: PromiseWithResolvers<void> | undefined = Promise.withResolvers();

  readonly waiting: HostListener['waiting'];

  constructor(waiting?: HostListener['waiting']) {
    this.waiting = waiting;
  }

  /** Resolves at the call of `caughtUp`. Undefined after that. */
  get catchingUp(): Promise<void> | undefined {
    return this.#catchingUp?.promise;
  }

  /** For the constructor of the provider. An earlier failure is passed on soon, and not within this call. */
  deliverTo(reader: InboxReader, clock: Clock): void {
    const failure = this.#earlyFailure;
    this.#reader = reader;
    if (failure !== undefined) clock.soon(() => reader.failed(failure));
  }

  readonly failed: HostListener['failed'] = (failure) => {
    if (this.#reader === undefined) this.#earlyFailure ??= failure;
    else this.#reader.failed(failure);
  };

  readonly caughtUp: HostListener['caughtUp'] = () => {
    this.#catchingUp?.resolve();
    this.#catchingUp = undefined;
  };

  readonly roleChanged: HostListener['roleChanged'] = (role) => this.#reader?.roleChanged?.(role);

  readonly served: HostListener['served'] = (server, failure) => this.#reader?.served?.(server, failure);

  readonly metrics: HostListener['metrics'] = (format, type) => this.#reader?.metrics(format, type);
}
