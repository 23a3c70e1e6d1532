import type { HoldOptions, LockKind, Mode, Part } from '../../../src/commands/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { AcquireSpec } from '../../acquire-params.ts';

/** The number of permits of each semaphore. */
export const permitsMax = 3;

/** The lock request that a worker will send. */
export type DrawnRequest = Pick<AcquireSpec, 'name' | 'parts' | 'owner' | 'reenters' | 'options'>;

export const nameAt = (at: number): string => `lock-${at}`;

/** Draws requests for locks of all kinds. */
export class RequestGenerator {
  readonly #kinds: readonly LockKind[];
  /** A separate random stream, so that runs with only exclusive locks do not change. */
  readonly #stream: RandomStream;
  /** A separate random stream, so that options do not change the requested locks. */
  readonly #options: RandomStream;

  readonly #delays: RandomStream;

  constructor(kinds: readonly LockKind[], streams: Readonly<Record<'requests' | 'options' | 'delays', RandomStream>>) {
    this.#kinds = kinds;
    this.#stream = streams.requests;
    this.#options = streams.options;
    this.#delays = streams.delays;
  }

  get exclusiveOnly(): boolean {
    return this.#kinds.every((kind) => kind === 'exclusive');
  }

  /** A request for the lock with this number, counted from 1. It may include a second lock and options. */
  of(at: number): DrawnRequest {
    if (this.exclusiveOnly) return { name: nameAt(at) };
    const drawn = this.#of(at);
    if (!this.#options.chance(0.5)) return drawn;
    return { ...drawn, parts: drawn.parts ?? [partOf(at, 'X', 1)], options: this.#someOptions() };
  }

  /** How long the lock is held. A hold with a limit sometimes exceeds it. */
  holdMsOf({ options }: DrawnRequest, ms: number): number {
    const bound = options?.holdMsMax;
    return bound !== undefined && this.#options.chance(0.6) ? 2 * bound : ms;
  }

  /** Whether a waiting worker asks for its position in the queue. */
  get asksPosition(): boolean {
    return !this.exclusiveOnly && this.#options.chance(0.1);
  }

  #someOptions(): HoldOptions {
    const metadata = this.#options.chance(0.7) ? `metadata ${this.#options.u32()}` : undefined;
    const isShort = metadata === undefined || this.#options.chance(0.3);
    const holdMsMax = this.#options.chance(0.3) ? this.#options.int(1_000, 4_000) : undefined;
    const queueLengthMax = isShort ? this.#options.int(0, 3) : undefined;
    const delayMs = this.#delays.chance(0.4) ? this.#delays.int(100, 3_000) : undefined;
    return { metadata, queueLengthMax, holdMsMax, delayMs };
  }

  #of(at: number): DrawnRequest {
    const name = nameAt(at);
    const parts = [this.#part(at)];
    if (this.#kinds.length > 1 && this.#stream.chance(0.15)) {
      const other = this.#part(1 + ((at - 1 + this.#stream.int(1, this.#kinds.length - 1)) % this.#kinds.length));
      parts.push(other);
    }
    if (this.#stream.chance(0.3)) return this.#owned(name, parts, `owner ${this.#stream.u32()}`);
    const exclusiveOnly = parts.length === 1 && this.#kindAt(at) === 'exclusive';
    return exclusiveOnly ? { name } : { name, parts };
  }

  /** Another request of the same owner, sent while it holds the first lock. */
  nestedIn({ name, parts, owner }: DrawnRequest): DrawnRequest | undefined {
    if (owner === undefined || !this.#stream.chance(0.6)) return undefined;
    const isSame = parts?.[0]?.mode === 'X' && this.#stream.chance(0.5);
    if (isSame) return { name, parts: parts?.slice(0, 1), owner, reenters: true };
    const at = this.#stream.int(1, this.#kinds.length);
    return this.#owned(nameAt(at), [this.#part(at)], owner);
  }

  #owned(name: string, parts: readonly Part[], owner: string): DrawnRequest {
    const reenters = parts.length === 1 && parts[0]?.mode === 'X' && this.#stream.chance(0.5);
    return { name, parts, owner, reenters };
  }

  /** A request for the whole lock, so that only one worker can have it at a time. */
  exclusiveAccessOf(at: number): DrawnRequest {
    const kind = this.#kindAt(at);
    const mode: Mode = kind === 'semaphore' ? 'S' : 'W';
    if (kind === 'exclusive') return { name: nameAt(at) };
    return { name: nameAt(at), parts: [partOf(at, mode, permitsMax)] };
  }

  /** Whether a hold is upgraded or downgraded while it is held. */
  changeOf(mode: Mode): 'upgrade' | 'downgrade' | undefined {
    if (mode === 'U' && this.#stream.chance(0.6)) return 'upgrade';
    return (mode === 'U' || mode === 'W') && this.#stream.chance(0.3) ? 'downgrade' : undefined;
  }

  /** The options of an upgrade: without a timeout, with one, or without waiting. */
  upgradeOf(): { readonly to: 'W'; readonly waits: boolean; readonly limitMs: number | undefined } {
    const limitMs = this.#stream.chance(0.6) ? this.#stream.logUniform(1, 3_000) : undefined;
    return { to: 'W', waits: this.#stream.chance(0.8), limitMs };
  }

  /** The mode after a downgrade. */
  downgradeOf(mode: Mode): 'U' | 'R' {
    return mode === 'W' && this.#stream.chance(0.5) ? 'U' : 'R';
  }

  #part(at: number): Part {
    const kind = this.#kindAt(at);
    if (kind === 'exclusive') return partOf(at, 'X', 1);
    if (kind === 'semaphore') return partOf(at, 'S', this.#stream.int(1, permitsMax));
    return partOf(at, this.#stream.pick(['R', 'R', 'R', 'U', 'U', 'W'] as const), 1);
  }

  #kindAt(at: number): LockKind {
    return this.#kinds[at - 1] ?? 'exclusive';
  }
}

const partOf = (at: number, mode: Mode, permits: number): Part =>
  mode === 'S'
    ? { name: nameAt(at), mode, permits, limit: permitsMax }
    : { name: nameAt(at), mode, permits: 1, limit: 0 };
