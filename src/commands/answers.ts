import type { CycleStep, HoldTerms } from './command.ts';
import * as field from './fields.ts';
import { FieldError, type RowCell } from './fields.ts';
import { optionCells, optionsField } from './hold-options.ts';
import { cycleStepsMax, type LimitName, reportedTokensMax } from './limits.ts';
import type { LockKind, Mode } from './lock-mode.ts';
import { kindField, modeField } from './modes.ts';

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

export const wrongMode = (mode: Mode): Answer => ({ kind: 'wrong-mode', mode });

export const kindMismatch = (name: string, is: LockKind): Answer => ({ kind: 'kind-mismatch', name, is });

export const semaphoreLimit = (name: string, limit: number): Answer => ({ kind: 'semaphore-limit', name, limit });

/** `highest` is the token that prevents the write, or 0 if the guard is not held. */
export const fenced = (highest: number): Answer => ({ kind: 'fenced', highest });

export const written = (version: number): Answer => ({ kind: 'written', version });

export const versionMismatch = (version: number): Answer => ({ kind: 'version-mismatch', version });

export const queueFull = (name: string, max: number): Answer => ({ kind: 'queue-full', name, max });

export const deadlock = (cycle: readonly CycleStep[]): Answer => ({
  kind: 'deadlock',
  cycle: cycle.slice(0, cycleStepsMax),
});

/** The format numbers of constant answers. They are stored in checkpoints and must not change. */
const plain: readonly (readonly [number, Answer])[] = [
  [1, queued],
  [3, busy],
  [4, cancelled],
  [6, released],
  [7, notHeld],
  [8, stale],
  [9, mismatch],
  [10, sessionExpired],
  [15, downgraded],
  [16, limitChanged],
  [35, proclaimed],
  [19, begun],
  [26, sessionClosed],
];

const layout = {
  granted: 2,
  takenOver: 20,
  alreadyGranted: 5,
  limitExceeded: 11,
  wrongMode: 12,
  kindMismatch: 13,
  semaphoreLimit: 14,
  deadlock: 17,
  fenced: 45,
  written: 46,
  versionMismatch: 47,
  queueFull: 18,
  forceReleased: 25,
  notClosed: 27,
  revokeRequested: 28,
} as const;

const numbers: ReadonlyMap<string, number> = new Map(plain.map(([number, { kind }]) => [kind, number]));

const answers: ReadonlyMap<unknown, Answer> = new Map(plain);

/** Encodes an answer for a stored row. */
export function answerCells(answer: Answer): readonly RowCell[] {
  switch (answer.kind) {
    case 'granted': {
      const { token, grantedAt, terms } = answer;
      if (terms === undefined) return [layout.granted, token, grantedAt];
      return [layout.takenOver, token, grantedAt, ...termsCells(terms)];
    }
    case 'already-granted':
      return [layout.alreadyGranted, answer.token];
    case 'limit-exceeded':
      return [layout.limitExceeded, answer.limit, answer.max];
    case 'wrong-mode':
      return [layout.wrongMode, answer.mode];
    case 'kind-mismatch':
      return [layout.kindMismatch, answer.name, answer.is];
    case 'deadlock':
      return [layout.deadlock, ...answer.cycle.flatMap(({ owner, lock }) => [owner, lock])];
    case 'semaphore-limit':
      return [layout.semaphoreLimit, answer.name, answer.limit];
    case 'fenced':
      return [layout.fenced, answer.highest];
    case 'written':
      return [layout.written, answer.version];
    case 'version-mismatch':
      return [layout.versionMismatch, answer.version];
    case 'queue-full':
      return [layout.queueFull, answer.name, answer.max];
    case 'force-released':
      return [layout.forceReleased, answer.count, ...answer.tokens];
    case 'revoke-requested':
      return [layout.revokeRequested, answer.count, ...answer.tokens];
    case 'not-closed':
      return [layout.notClosed, answer.why];
    default:
      return [numbers.get(answer.kind) ?? 0];
  }
}

export const answerField: field.Field<Answer> = (value, what) => {
  const cells = field.tuple(value, what);
  switch (cells[0]) {
    case layout.granted:
      return grantField(cells, what);
    case layout.takenOver:
      return { ...grantField(cells.slice(0, 3), what), terms: termsField(cells.slice(3), 'its terms') };
    case layout.alreadyGranted: {
      const [, token] = field.tupleOf(cells, what, 2);
      return { kind: 'already-granted', token: field.positive(token, 'its token') };
    }
    case layout.limitExceeded: {
      const [, limit, max] = field.tupleOf(cells, what, 3);
      return { kind: 'limit-exceeded', limit: field.label(limit, 'its limit'), max: field.nonNegative(max, 'its max') };
    }
    case layout.wrongMode: {
      const [, mode] = field.tupleOf(cells, what, 2);
      return { kind: 'wrong-mode', mode: modeField(mode, 'its mode') };
    }
    case layout.kindMismatch: {
      const [, name, is] = field.tupleOf(cells, what, 3);
      return { kind: 'kind-mismatch', name: field.lockName(name, 'its name'), is: kindField(is, 'its kind') };
    }
    case layout.deadlock:
      return { kind: 'deadlock', cycle: cycleField(cells.slice(1), 'its cycle') };
    case layout.semaphoreLimit: {
      const [, name, limit] = field.tupleOf(cells, what, 3);
      return semaphoreLimit(field.lockName(name, 'its name'), field.positive(limit, 'its limit'));
    }
    case layout.queueFull: {
      const [, name, max] = field.tupleOf(cells, what, 3);
      return { kind: 'queue-full', name: field.lockName(name, 'its name'), max: field.nonNegative(max, 'its max') };
    }
    case layout.fenced:
      return fenced(countField(cells, what));
    case layout.written:
      return written(countField(cells, what));
    case layout.versionMismatch:
      return versionMismatch(countField(cells, what));
    case layout.forceReleased:
      return { kind: 'force-released', ...heldField(cells.slice(1), what) };
    case layout.revokeRequested:
      return { kind: 'revoke-requested', ...heldField(cells.slice(1), what) };
    case layout.notClosed:
      return notClosed(whyField(cells, what));
    default: {
      const answer = answers.get(cells[0]);
      if (answer === undefined || cells.length !== 1) {
        throw new FieldError(`${what} is of kind ${field.shown(cells[0])}, which is not a kind of answer`);
      }
      return answer;
    }
  }
};

const grantField: field.Field<Answer & { readonly kind: 'granted' }> = (cells, what) => {
  const [, token, grantedAt] = field.tupleOf(cells, what, 3);
  return {
    kind: 'granted',
    token: field.positive(token, 'its token'),
    grantedAt: field.nonNegative(grantedAt, 'its time'),
  };
};

/** Encodes the terms of a hold that was taken over. The inverse is `termsField`. */
export const termsCells = ({ mode, permits, owner, options }: HoldTerms): readonly RowCell[] => [
  mode,
  permits,
  owner ?? null,
  ...optionCells(options),
];

export const termsField: field.Field<HoldTerms> = (value, what) => {
  const [mode, permits, owner, ...options] = field.tuple(value, what);
  return {
    mode: modeField(mode, 'its mode'),
    permits: field.permits(permits, 'its permits'),
    owner: owner === null ? undefined : field.owner(owner, 'its owner'),
    options: optionsField(options, 'its options'),
  };
};

/** Reads the single number after the kind. */
const countField: field.Field<number> = (cells, what) => field.nonNegative(field.tupleOf(cells, what, 2)[1], what);

const whyField: field.Field<'unknown' | 'own'> = (cells, what) => {
  const [, why] = field.tupleOf(cells, what, 2);
  if (why !== 'unknown' && why !== 'own') throw new FieldError(`its why is ${field.shown(why)}`);
  return why;
};

const heldField: field.Field<{ readonly count: number; readonly tokens: readonly number[] }> = (value, what) => {
  const [count, ...tokens] = field.tuple(value, what);
  const read = field.positive(count, 'its count');
  if (tokens.length !== Math.min(read, reportedTokensMax)) {
    throw new FieldError(`${what} has ${tokens.length} tokens of ${read} holds, expected up to ${reportedTokensMax}`);
  }
  return { count: read, tokens: tokens.map((token) => field.positive(token, 'a token')) };
};

const cycleField: field.Field<readonly CycleStep[]> = (value, what) => {
  const cells = field.tuple(value, what);
  const steps = cells.length / 2;
  if (!Number.isInteger(steps) || steps < 1 || steps > cycleStepsMax) {
    throw new FieldError(`${what} has ${cells.length} values, expected 2 for each of 1 to ${cycleStepsMax} steps`);
  }
  return Array.from({ length: steps }, (_, at) => {
    const [owner, lock] = [cells[2 * at], cells[2 * at + 1]];
    return { owner: owner === null ? null : field.owner(owner, 'an owner'), lock: field.lockName(lock, 'a lock') };
  });
};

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
  | { readonly kind: 'begun' }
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
   * executed after the mark has risen. Clients must keep their number of open requests below that limit.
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
