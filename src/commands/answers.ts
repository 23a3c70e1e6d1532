import type { CycleStep, HoldTerms } from './command.ts';
import { cycleStepsMax, type LimitName, reportedTokensMax } from './limits.ts';
import type { LockKind, Mode } from './lock-mode.ts';

/** The result of a request. The table stores it until the client's mark passes the request. */
export type Answer =
  /**
   * An intermediate answer: the request is in the queue. The same sequence gets another answer when it is granted or
   * ends.
   */
  | { readonly kind: 'queued' }
  /**
   * With several parts, `token` belongs to the first. The tokens of the others follow it without gaps, in the order of
   * the parts.
   */
  | {
      readonly kind: 'granted';
      readonly token: number;
      readonly grantedAt: number;
      /** Only set for a hold that was taken over. */
      readonly terms?: HoldTerms | undefined;
    }
  /** The request does not wait, and the lock has a holder or waiters. */
  | { readonly kind: 'busy' }
  /** The acquire was cancelled before or after it reached the log. It never becomes a hold. */
  | { readonly kind: 'cancelled' }
  /**
   * The answer to a cancel whose target was already granted. The session holds the lock with this token, unless it was
   * released since.
   */
  | { readonly kind: 'already-granted'; readonly token: number }
  | { readonly kind: 'released' }
  | { readonly kind: 'downgraded' }
  | { readonly kind: 'limit-changed' }
  | { readonly kind: 'proclaimed' }
  /** The result is stored, and kept for this time. That is 0 if the quota of results is used up. */
  | { readonly kind: 'published'; readonly keepMs: number }
  | { readonly kind: 'begun' }
  | { readonly kind: 'extended' }
  /** The answer to a `Confirm`. Never stored. */
  | { readonly kind: 'confirmed' }
  /** Not executed: the hold has no time limit that could be extended. */
  | { readonly kind: 'unbounded' }
  /** The id has the lease, which was extended so often. Unlike a grant, it gives the session nothing. */
  | { readonly kind: 'leased'; readonly token: number; readonly extensions: number }
  /** The hold does not exist: it was released or lost. */
  | { readonly kind: 'not-held' }
  /** Not executed: the hold has this mode, or an upgrade of it is already waiting. */
  | { readonly kind: 'wrong-mode'; readonly mode: Mode }
  /** Not executed: the lock is in use as another kind. */
  | { readonly kind: 'kind-mismatch'; readonly name: string; readonly is: LockKind }
  /**
   * Not executed: waiting would cause a deadlock. The cycle begins with this request and has at most `cycleStepsMax`
   * steps.
   */
  | { readonly kind: 'deadlock'; readonly cycle: readonly CycleStep[] }
  /** Not executed, or removed from the queue: the semaphore has another limit, or fewer permits than requested. */
  | { readonly kind: 'semaphore-limit'; readonly name: string; readonly limit: number }
  /**
   * Not executed: the hold of the guard is not current (`highest` is 0), or the register was written with a higher
   * token, which is `highest`.
   */
  | { readonly kind: 'fenced'; readonly highest: number }
  /** The new version of the register, or 0 if it was deleted. */
  | { readonly kind: 'written'; readonly version: number }
  /** Not executed: the register has this version, or does not exist (0). */
  | { readonly kind: 'version-mismatch'; readonly version: number }
  /** Not executed: the lock already has as many waiters as the request allows, or more. */
  | { readonly kind: 'queue-full'; readonly name: string; readonly max: number }
  /** Not executed: the sequence is at or below the session's mark. */
  | { readonly kind: 'stale' }
  /** Not executed: the sequence was already used with other arguments. */
  | { readonly kind: 'mismatch' }
  | { readonly kind: 'session-expired' }
  /**
   * Not executed. For the limit `answers per session`, the refusal itself is not stored. So a repetition may be
   * executed after the mark has risen, and the client must not take this refusal as final.
   */
  | { readonly kind: 'limit-exceeded'; readonly limit: string; readonly max: number }
  /** The number of ended holds, and the first `reportedTokensMax` of their tokens. */
  | { readonly kind: 'force-released'; readonly count: number; readonly tokens: readonly number[] }
  /** The other session was ended. */
  | { readonly kind: 'session-closed' }
  /** No session was ended: it does not exist, or it is the session that sent the request. */
  | { readonly kind: 'not-closed'; readonly why: 'unknown' | 'own' }
  /** The number of holders that were asked to release, and the first `reportedTokensMax` of their tokens. */
  | { readonly kind: 'revoke-requested'; readonly count: number; readonly tokens: readonly number[] }
  /** Not sent to the cluster: the client may not do this. Never stored. */
  | { readonly kind: 'denied'; readonly text: string };

/** Constant answers, created once. */
export const queued: Answer = { kind: 'queued' };

export const busy: Answer = { kind: 'busy' };

export const cancelled: Answer = { kind: 'cancelled' };

export const released: Answer = { kind: 'released' };

export const notHeld: Answer = { kind: 'not-held' };

export const stale: Answer = { kind: 'stale' };

export const mismatch: Answer = { kind: 'mismatch' };

export const sessionExpired: Answer = { kind: 'session-expired' };

export const downgraded: Answer = { kind: 'downgraded' };

export const begun: Answer = { kind: 'begun' };

export const confirmed: Answer = { kind: 'confirmed' };

export const extended: Answer = { kind: 'extended' };
export const unbounded: Answer = { kind: 'unbounded' };
export const limitChanged: Answer = { kind: 'limit-changed' };

export const proclaimed: Answer = { kind: 'proclaimed' };

export const sessionClosed: Answer = { kind: 'session-closed' };

export const notClosed = (why: 'unknown' | 'own'): Answer => ({ kind: 'not-closed', why });

/** The answer for these holds. It contains their number, but only the first `reportedTokensMax` tokens. */
export const ofHolds = (kind: 'force-released' | 'revoke-requested', tokens: readonly number[]): Answer => ({
  kind,
  count: tokens.length,
  tokens: tokens.slice(0, reportedTokensMax),
});

export const exceeded = (limit: LimitName, max: number): Answer => ({ kind: 'limit-exceeded', limit, max });

/** The table has no room for another answer of the session. */
export const noRoom = (max: number): Answer => exceeded('answers per session', max);

export const isNoRoom = (answer: Answer): boolean =>
  answer.kind === 'limit-exceeded' && answer.limit === ('answers per session' satisfies LimitName);

export const wrongMode = (mode: Mode): Answer => ({ kind: 'wrong-mode', mode });

export const kindMismatch = (name: string, is: LockKind): Answer => ({ kind: 'kind-mismatch', name, is });

export const semaphoreLimit = (name: string, limit: number): Answer => ({ kind: 'semaphore-limit', name, limit });

/** `highest` is the token that prevents the write, or 0 if the guard is not held. */
export const fenced = (highest: number): Answer => ({ kind: 'fenced', highest });

export const written = (version: number): Answer => ({ kind: 'written', version });

export const leased = (token: number, extensions: number): Answer => ({ kind: 'leased', token, extensions });
export const published = (keepMs: number): Answer => ({ kind: 'published', keepMs });

export const versionMismatch = (version: number): Answer => ({ kind: 'version-mismatch', version });

export const queueFull = (name: string, max: number): Answer => ({ kind: 'queue-full', name, max });

export const deadlock = (cycle: readonly CycleStep[]): Answer => ({
  kind: 'deadlock',
  cycle: cycle.slice(0, cycleStepsMax),
});
