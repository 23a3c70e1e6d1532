import { ChurnMap, type HoldName, type RequestBody, type Sequence, type SessionId } from '../../commands/index.ts';

/** A write whose caller still waits for it. */
export interface OpenWrite {
  /** Undefined until it has left this process. */
  sent: { readonly session: SessionId; readonly sequence: Sequence } | undefined;
  /** Called by `end`. */
  readonly onEnd: (() => void)[];
  /** It is answered, or its caller gives up. Only the first call counts. */
  end(): void;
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
      if (!writes.delete(write)) return;
      if (writes.size === 0) this.#byHold.delete(key);
      for (const listener of write.onEnd) listener();
    };
    const write: OpenWrite = { sent: undefined, onEnd: [], end };
    this.#byHold.set(key, writes.add(write));
    return write;
  }

  /** Whether the request is a release of a hold that has unfinished writes. */
  areEndedBy(body: RequestBody): boolean {
    return this.#under(body) !== undefined;
  }

  /** The writes that have left, and would fail if the cluster executed this request first. Only a release has any. */
  sentBefore(body: RequestBody): readonly OpenWrite[] {
    const writes = this.#under(body);
    return writes === undefined ? none : [...writes].filter(({ sent }) => sent !== undefined);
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
