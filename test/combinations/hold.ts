import type { WebLock } from '../../src/facades/web-locks.ts';
import { type LockHandle, ReaderWriterHandle, SemaphoreHandle } from '../../src/index.ts';
import type { Call } from './call.ts';
import type { Process } from './process.ts';

export type Mode = 'read' | 'upgradeable' | 'write' | 'permits';

/** A grant or upgrade that a process has seen. */
export interface Grant {
  readonly hold: Hold;
  readonly token: number;
  readonly mode: Mode;
  readonly atMs: number;
  /** See `Journal.moment`. */
  readonly moment: number;
}

/** One lock that a caller was given, and what the caller has seen of it since. */
export class Hold {
  readonly name: string;
  readonly call: Call;
  readonly lock: string;
  /** Undefined for a web lock, which cannot be asked whether it is held. */
  readonly handle: LockHandle | undefined;
  readonly signal: AbortSignal;
  readonly grantedAtMs: number;
  /** See `Journal.moment`. */
  readonly granted: number;
  /** Releases the lock, or ends the work after which the library does. */
  end: () => void = () => undefined;
  /** Whether `end` was called. */
  isEnding = false;
  /** The signals of the branches that its work has left running. Each branch goes on until its signal aborts. */
  branches: readonly AbortSignal[] = [];
  /** When its work ended. */
  endedAtMs: number | undefined;
  /** Whether the library has certainly been asked to release it. */
  isReleased = false;
  /** Whether the call that releases it has settled. */
  isSettled = false;
  /** See `Journal.moment`: when its release was confirmed or its loss was seen. */
  over: number | undefined;
  /** Whether the call that releases it has reported a loss. */
  isReportedLost = false;
  lostAtMs: number | undefined;
  /** The last time at which the cluster certainly had it, unless it was forced. */
  heldAtMs: number;
  /** When an operator was told that it has ended. */
  forcedAtMs: number | undefined;
  /** For each listener for `lost`, how often it was called. */
  readonly lostEvents: number[] = [];
  readonly upgrades: Call[] = [];
  /** The calls of `extend`, without the refused ones. None is first sent after it has settled. */
  readonly extensions: Set<{ readonly ms: number; readonly settledAtMs: number }> = new Set();
  readonly #given: LockHandle | WebLock;

  constructor(
    name: string,
    call: Call,
    given: LockHandle | WebLock,
    { nowMs, moment }: { readonly nowMs: number; readonly moment: number },
  ) {
    this.name = name;
    this.call = call;
    this.lock = given.name;
    this.handle = 'release' in given ? given : undefined;
    this.signal = given.signal;
    this.grantedAtMs = nowMs;
    this.granted = moment;
    this.heldAtMs = nowMs;
    this.#given = given;
  }

  get process(): Process {
    return this.call.process;
  }

  get token(): number {
    return this.#given.fencingToken;
  }

  get turn(): number {
    return this.handle?.turn ?? 1;
  }

  /** An exclusive lock counts as held for writing. */
  get mode(): Mode {
    const given = this.#given;
    if (given instanceof ReaderWriterHandle) return given.mode;
    if (given instanceof SemaphoreHandle) return 'permits';
    return 'mode' in given && given.mode === 'shared' ? 'read' : 'write';
  }

  /** The signal of failed work aborts too, but that is no loss. */
  get isLost(): boolean {
    return this.signal.reason?.code === 'LOCK_LOST';
  }

  /** Whether its caller still relies on it. */
  get isInUse(): boolean {
    return !this.isEnding && !this.signal.aborted;
  }

  get lossReason(): string | undefined {
    return this.isLost ? String(this.signal.reason?.reason) : undefined;
  }

  /** Whether the cluster can have made this grant only after it had ended this hold. */
  isSupersededBy({ hold, token, mode }: Grant): boolean {
    if (hold === this || hold.lock !== this.lock) return false;
    if (token === this.token) return hold.turn > this.turn;
    const modes = [mode, this.mode];
    return token > this.token && (modes.includes('write') || modes.every((each) => each === 'upgradeable'));
  }
}
