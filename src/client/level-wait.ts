import { firstLevel, servedLevel } from '../commands/index.ts';
import { type AdminRequest, awaitsLevel, type Failure, type Gateway } from '../gateway/index.ts';
import { Backoff, jittered, LoggedReasons, type Timer } from '../platform/index.ts';
import type { Connection } from './connection.ts';
import type { ConnectionOptions } from './connection-options.ts';

export interface LevelWaitOptions extends Pick<ConnectionOptions, 'clock' | 'random' | 'logger'> {
  /** Whether this process can host a node. Like a node, it then asks for the level at once, and despite a freeze. */
  readonly mayHost?: boolean | undefined;
}

interface LevelWaitDeps extends Pick<Gateway, 'administer'> {
  readonly connection: Pick<Connection, 'view' | 'levels'>;
  /** Whether a session waits to be opened. */
  readonly isOpening: () => boolean;
}

/** The pause between two requests. The view tells at once if the level rises in another way. */
const pauses = { minMs: 1_000, maxMs: 8_000 };

/** Asks a cluster below `servedLevel` to raise it. Not every node that may connect does that by itself. */
export class LevelWait {
  readonly #options: LevelWaitOptions;
  readonly #deps: LevelWaitDeps;
  readonly #pauses = new Backoff(pauses);
  readonly #logged = new LoggedReasons();
  readonly #waiters: (() => void)[] = [];
  #state: 'idle' | 'asking' | 'closed' = 'idle';
  #timer: Timer | undefined;
  #refusal: string | undefined;
  /** This process lacks the permission to override a freeze. */
  #isDenied = false;

  constructor(options: LevelWaitOptions, deps: LevelWaitDeps) {
    this.#options = options;
    this.#deps = deps;
  }

  /** Whether the node that serves this client has the level. One of another cluster may not, so ask at each sending. */
  get isReached(): boolean {
    return this.#level >= servedLevel;
  }

  /** Why no session is opened, although a node serves this client. */
  get failure(): Failure | undefined {
    const isLow = this.#deps.connection.view?.isReady === true && !this.isReached;
    return isLow ? awaitsLevel(this.#level, this.#refusal) : undefined;
  }

  whenReached(done: () => void): void {
    if (this.isReached) done();
    else this.#waiters.push(done);
  }

  /** Call it when the view has changed, and when a session begins to wait. */
  review(): void {
    if (this.isReached) for (const done of this.#waiters.splice(0)) done();
    const { clock, random, logger, mayHost = false } = this.#options;
    if (this.#state !== 'idle' || this.failure === undefined || !(mayHost || this.#deps.isOpening())) return;
    // The request `level` goes as far as all members can, so it is safe only if one of them knows no higher level.
    const isExact = mayHost && !this.#isDenied && this.#deps.connection.levels?.max === servedLevel;
    const request: AdminRequest = isExact ? { kind: 'level' } : { kind: 'need-level', level: servedLevel };
    this.#state = 'asking';
    this.#deps.administer(request, (outcome) => {
      if (this.#state === 'closed') return;
      this.#isDenied ||= !outcome.ok && outcome.failure.code === 'PERMISSION_DENIED';
      if (!outcome.ok && outcome.failure.code === 'UPGRADE_PENDING') {
        this.#refusal = outcome.failure.text;
        const text = this.failure?.text;
        if (text !== undefined && this.#logged.admit(text)) logger.warn({}, `this process gets no session: ${text}`);
      }
      this.#timer = clock.after(jittered(random, this.#pauses.next()), () => {
        this.#state = 'idle';
        this.review();
      });
    });
  }

  close(): void {
    this.#state = 'closed';
    this.#timer?.cancel();
  }

  get #level(): number {
    return this.#deps.connection.view?.level ?? firstLevel;
  }
}
