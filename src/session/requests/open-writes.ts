import { ChurnMap, type HoldName, type RequestBody, type Sequence, type SessionId } from '../../commands/index.ts';

/** A write that may still take effect. */
export interface OpenWrite {
  /** Whether its caller still waits for it. */
  isAwaited: boolean;
  /** Undefined until it has left this process. */
  sent: { readonly session: SessionId; readonly sequence: Sequence } | undefined;
  /** Called by `end`. */
  readonly onEnd: (() => void)[];
  /** Its caller waits no longer, so neither does a release. Only the first call counts. */
  end(): void;
  /** Like `end`, when it cannot take effect any more: it is answered or was never sent, or its session is over. */
  close(): void;
}

const none: readonly OpenWrite[] = [];

const keyOf = ({ name, token }: HoldName): string => `${name}\n${token}`;

/** The unfinished writes of registers and results of single flights, in all sessions of a process. */
export class OpenWrites {
  readonly #byHold = new ChurnMap<string, Set<OpenWrite>>();

  /** Undefined if the request is no write. */
  add(body: RequestBody): OpenWrite | undefined {
    const hold = writerOf(body);
    if (hold === undefined) return undefined;
    const key = keyOf(hold);
    const writes = this.#byHold.get(key) ?? new Set();
    const end = (): void => {
      if (!write.isAwaited) return;
      write.isAwaited = false;
      for (const listener of write.onEnd) listener();
    };
    const close = (): void => {
      if (writes.delete(write) && writes.size === 0) this.#byHold.delete(key);
      end();
    };
    const write: OpenWrite = { isAwaited: true, sent: undefined, onEnd: [], end, close };
    this.#byHold.set(key, writes.add(write));
    return write;
  }

  /** Whether a write under this hold may still take effect, even if its caller has given up. */
  areUnder(hold: HoldName): boolean {
    return this.#byHold.size > 0 && this.#byHold.has(keyOf(hold));
  }

  /** Calls `done` once no caller waits for a write of this hold, which may be at once. */
  afterAwaited(hold: HoldName, done: () => void): void {
    const awaited = this.#byHold
      .get(keyOf(hold))
      ?.values()
      .find(({ isAwaited }) => isAwaited);
    if (awaited === undefined) done();
    else awaited.onEnd.push(() => this.afterAwaited(hold, done));
  }

  /** Whether the request is a release of a hold whose writes are still awaited. */
  areEndedBy(body: RequestBody): boolean {
    return (
      this.#under(body)
        ?.values()
        .some(({ isAwaited }) => isAwaited) === true
    );
  }

  /** The awaited writes that have left, and would fail if the cluster executed this request first. Only a release has any. */
  sentBefore(body: RequestBody): readonly OpenWrite[] {
    const writes = this.#under(body);
    return writes === undefined ? none : [...writes].filter(({ isAwaited, sent }) => isAwaited && sent !== undefined);
  }

  #under(body: RequestBody): ReadonlySet<OpenWrite> | undefined {
    if (this.#byHold.size === 0 || (body.kind !== 'release' && body.kind !== 'release-lease')) return undefined;
    return this.#byHold.get(keyOf(body));
  }
}

function writerOf(body: RequestBody): HoldName | undefined {
  if (body.kind === 'publish') return body;
  return body.kind === 'guarded' && body.request.kind === 'write' ? body.guard : undefined;
}
