import { ChurnMap, type HoldName, type RequestBody, type Sequence, type SessionId } from '../../commands/index.ts';

/** A write that has left this process, and whose caller still waits for it. */
export interface OpenWrite {
  readonly session: SessionId;
  readonly sequence: Sequence;
  /** Called when it is answered, or its caller gives up. */
  readonly onEnd: (() => void)[];
}

const none: readonly OpenWrite[] = [];

const keyOf = ({ name, token }: HoldName): string => `${name}\n${token}`;

/** The writes of registers and the results of single flights that are on their way, in all sessions of a process. */
export class OpenWrites {
  readonly #byHold = new ChurnMap<string, Set<OpenWrite>>();

  /** Returns the function that ends the write, or undefined if the request is no write. Call that function once. */
  add(body: RequestBody, session: SessionId, sequence: Sequence): (() => void) | undefined {
    const hold = writerOf(body);
    if (hold === undefined) return undefined;
    const key = keyOf(hold);
    const write: OpenWrite = { session, sequence, onEnd: [] };
    const writes = this.#byHold.get(key) ?? new Set();
    this.#byHold.set(key, writes.add(write));
    return () => {
      writes.delete(write);
      if (writes.size === 0) this.#byHold.delete(key);
      for (const listener of write.onEnd) listener();
    };
  }

  /** The writes that would fail if the cluster executed this request first. Only a release has any. */
  before(body: RequestBody): readonly OpenWrite[] {
    if (this.#byHold.size === 0 || (body.kind !== 'release' && body.kind !== 'release-lease')) return none;
    return [...(this.#byHold.get(keyOf(body)) ?? none)];
  }
}

function writerOf(body: RequestBody): HoldName | undefined {
  if (body.kind === 'publish') return body;
  return body.kind === 'guarded' && body.request.kind === 'write' ? body.guard : undefined;
}
