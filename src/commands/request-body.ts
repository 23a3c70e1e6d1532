import type {
  AcquireAll,
  Confirm,
  Guarded,
  HoldName,
  HoldStarted,
  Part,
  PlainRequest,
  SessionCommand,
  SessionRequest,
  WriteRegister,
} from './command.ts';
import * as field from './fields.ts';
import { FieldError, type RowCell } from './fields.ts';
import { type HoldOptions, optionCells, optionsField } from './hold-options.ts';
import { confirmedPerCommandMax, partsMax } from './limits.ts';
import { exclusiveField, modeField, weakerField } from './modes.ts';

/** A request without session, sequence and mark. */
export type RequestBody = PlainBody | GuardedBody | ConfirmBody;

/** The body of a request without a guard. */
export type PlainBody = BodyOf<PlainRequest>;

/** The body of a register write, which is only valid with a guard. */
export type WriteBody = BodyOf<WriteRegister>;

export type ConfirmBody = BodyOf<Confirm>;

export interface GuardedBody extends Pick<Guarded, 'kind' | 'guard'> {
  readonly request: PlainBody | WriteBody;
}

type BodyOf<R> = R extends unknown ? Omit<R, keyof SessionCommand> : never;

/** The format numbers of requests. They are stored in logs and checkpoints and must not change. */
export const requestLayout = {
  acquire: 5,
  cancel: 6,
  release: 7,
  acquireAll: 8,
  upgrade: 9,
  downgrade: 10,
  limit: 11,
  acquireAllForOwner: 12,
  acquireAllWithOptions: 13,
  begun: 14,
  takeOver: 17,
  forceRelease: 20,
  endSession: 21,
  requestRevoke: 22,
  steal: 23,
  proclaim: 30,
  guarded: 40,
  write: 41,
  abandon: 60,
  publish: 70,
  extend: 86,
  takeLease: 87,
  extendLease: 88,
  releaseLease: 89,
  confirm: 90,
} as const;

const layout = requestLayout;

/** A request that only uses up its sequence. No hold has this token, so the answer is `not-held`. */
export const noEffect: BodyOf<HoldStarted> = { kind: 'begun', name: 'denied', token: Number.MAX_SAFE_INTEGER };

/** Encodes the body as a flat tuple that begins with its format number. Equal bodies have equal cells. */
export function bodyCells(body: RequestBody | WriteBody): readonly RowCell[] {
  switch (body.kind) {
    case 'acquire':
      return [layout.acquire, body.name, body.mode, body.waits];
    case 'acquire-all':
      return acquireAllCells(body);
    case 'upgrade':
      return [layout.upgrade, body.name, body.token, body.waits];
    case 'downgrade':
      return [layout.downgrade, body.name, body.token, body.to];
    case 'limit':
      return [layout.limit, body.name, body.limit];
    case 'begun':
      return [layout.begun, body.name, body.token];
    case 'extend':
      return [layout.extend, body.name, body.token, body.ms];
    case 'take-lease':
      return [layout.takeLease, body.name, body.id, body.ttlMs];
    case 'extend-lease':
      return [layout.extendLease, body.name, body.id, body.ttlMs];
    case 'release-lease':
      return [layout.releaseLease, body.name, body.id, body.token, body.extensions];
    case 'cancel':
      return [layout.cancel, body.target];
    case 'confirm':
      return [layout.confirm, body.upTo, body.waiting.length, ...body.waiting, ...body.received];
    case 'release':
      return [layout.release, body.name, body.token];
    case 'abandon':
      return [layout.abandon, body.name, body.token];
    case 'proclaim':
      return [layout.proclaim, body.name, body.token, body.metadata];
    case 'publish':
      return [layout.publish, body.name, body.token, body.value, body.keepMs];
    case 'take-over':
      return [layout.takeOver, body.name, body.secret, body.token ?? null];
    case 'force-release':
      return [layout.forceRelease, body.name, body.token ?? null, body.actor, body.reason];
    case 'end-session':
      return [layout.endSession, body.target, body.actor, body.reason];
    case 'request-revoke':
      return [layout.requestRevoke, body.name, body.token ?? null, body.actor, body.reason];
    case 'steal':
      return [layout.steal, body.name, body.mode, body.actor, body.reason];
    case 'write':
      return [layout.write, body.register, body.value, body.expected ?? null];
    case 'guarded':
      return [layout.guarded, body.guard.name, body.guard.token, ...bodyCells(body.request)];
    default:
      return body satisfies never;
  }
}

/** The inverse of `bodyCells`. Throws a `FieldError` for any other input. */
export function parseBody(cells: readonly unknown[]): RequestBody {
  if (cells[0] === layout.confirm) return parseConfirmBody(cells);
  return cells[0] === layout.guarded ? parseGuardedBody(cells) : parsePlainBody(cells);
}

/** Whether a request with the same sequence is a repetition. */
export function isSameBody(one: RequestBody, other: SessionRequest): boolean {
  return field.areSameCells(bodyCells(one), bodyCells(other));
}

/**
 * Whether the request asks for a hold or stores a value. Such requests are refused when a session has used half of its room
 * for answers, so that it can still keep and end what it has. This decides refusals, so it must not change without a level.
 */
export function addsSomething(body: RequestBody): boolean {
  switch ((body.kind === 'guarded' ? body.request : body).kind) {
    case 'acquire':
    case 'acquire-all':
    case 'upgrade':
    case 'steal':
    case 'take-over':
    case 'take-lease':
    case 'limit':
    case 'write':
    case 'proclaim':
      return true;
    default:
      return false;
  }
}

function parseGuardedBody(cells: readonly unknown[]): GuardedBody {
  const [, name, token, ...request] = cells;
  return {
    kind: 'guarded',
    guard: holdField([name, token], "its guard's"),
    request: request[0] === layout.write ? parseWriteBody(request) : parsePlainBody(request),
  };
}

function parseConfirmBody([, upTo, count, ...cells]: readonly unknown[]): ConfirmBody {
  const waits = field.nonNegative(count, 'its number of waits');
  if (waits > cells.length) throw new FieldError(`it has ${cells.length} sequences, expected at least ${waits}`);
  return {
    kind: 'confirm',
    upTo: field.nonNegative(upTo, 'its new mark'),
    waiting: sequencesField(cells.slice(0, waits), 'waiting requests'),
    received: sequencesField(cells.slice(waits), 'received answers'),
  };
}

function sequencesField(cells: readonly unknown[], what: string): readonly number[] {
  if (cells.length > confirmedPerCommandMax) {
    throw new FieldError(`it has ${cells.length} ${what}, expected at most ${confirmedPerCommandMax}`);
  }
  return Array.from(cells, (cell) => field.positive(cell, `one of its ${what}`));
}

function parsePlainBody(cells: readonly unknown[]): PlainBody {
  switch (cells[0]) {
    case layout.acquire: {
      const [, name, mode, waits] = field.tupleOf(cells, 'an acquire', 4);
      return {
        kind: 'acquire',
        name: field.lockName(name, 'its name'),
        mode: exclusiveField(mode, 'its mode'),
        waits: field.flag(waits, 'its waits'),
      };
    }
    case layout.acquireAll:
    case layout.acquireAllForOwner:
    case layout.acquireAllWithOptions:
      return parseAcquireAll(cells);
    case layout.limit: {
      const [, name, limit] = field.tupleOf(cells, 'a limit', 3);
      return { kind: 'limit', name: field.lockName(name, 'its name'), limit: field.permits(limit, 'its limit') };
    }
    case layout.cancel: {
      const [, target] = field.tupleOf(cells, 'a cancel', 2);
      return { kind: 'cancel', target: field.positive(target, 'its target') };
    }
    case layout.takeOver: {
      const [, name, secret, token] = field.tupleOf(cells, 'a take-over', 4);
      return {
        kind: 'take-over',
        name: field.lockName(name, 'its name'),
        secret: field.nonce(secret, 'its secret'),
        token: tokenField(token),
      };
    }
    case layout.forceRelease:
    case layout.endSession:
    case layout.requestRevoke:
    case layout.steal:
      return parseOperatorBody(cells);
    case layout.takeLease:
    case layout.extendLease:
    case layout.releaseLease:
      return parseLeaseBody(cells);
    default:
      return parseHoldBody(cells);
  }
}

/** Parses requests of a holder about its own hold. */
function parseHoldBody(cells: readonly unknown[]): PlainBody {
  switch (cells[0]) {
    case layout.release: {
      const [, ...hold] = field.tupleOf(cells, 'a release', 3);
      return { kind: 'release', ...holdField(hold) };
    }
    case layout.abandon: {
      const [, ...hold] = field.tupleOf(cells, 'an abandon', 3);
      return { kind: 'abandon', ...holdField(hold) };
    }
    case layout.begun: {
      const [, ...hold] = field.tupleOf(cells, 'a begun', 3);
      return { kind: 'begun', ...holdField(hold) };
    }
    case layout.extend: {
      const [, name, token, ms] = field.tupleOf(cells, 'an extend', 4);
      return { kind: 'extend', ...holdField([name, token]), ms: field.holdMs(ms, 'its time') };
    }
    case layout.upgrade: {
      const [, name, token, waits] = field.tupleOf(cells, 'an upgrade', 4);
      return { kind: 'upgrade', ...holdField([name, token]), waits: field.flag(waits, 'its waits') };
    }
    case layout.downgrade: {
      const [, name, token, to] = field.tupleOf(cells, 'a downgrade', 4);
      return { kind: 'downgrade', ...holdField([name, token]), to: weakerField(to, 'its mode') };
    }
    case layout.proclaim: {
      const [, name, token, metadata] = field.tupleOf(cells, 'a proclaim', 4);
      return { kind: 'proclaim', ...holdField([name, token]), metadata: field.metadata(metadata, 'its metadata') };
    }
    case layout.publish: {
      const [, name, token, value, keepMs] = field.tupleOf(cells, 'a publish', 5);
      const result = { value: field.registerValue(value, 'its value'), keepMs: field.keepMs(keepMs, 'its time') };
      return { kind: 'publish', ...holdField([name, token]), ...result };
    }
    default:
      throw new FieldError(`a request is of kind ${field.shown(cells[0])}, expected a request of a session`);
  }
}

function parseLeaseBody(cells: readonly unknown[]): PlainBody {
  const width = cells[0] === layout.releaseLease ? 5 : 4;
  const [number, name, id, value, extensions] = field.tupleOf(cells, 'a request about a lease', width);
  const lease = { name: field.lockName(name, 'its name'), id: field.owner(id, 'its id') };
  if (number === layout.takeLease) return { kind: 'take-lease', ...lease, ttlMs: field.positive(value, 'its TTL') };
  if (number === layout.extendLease)
    return { kind: 'extend-lease', ...lease, ttlMs: field.nonNegative(value, 'its TTL') };
  return {
    kind: 'release-lease',
    ...lease,
    token: field.positive(value, 'its token'),
    extensions: field.nonNegative(extensions, 'its extensions'),
  };
}

function parseOperatorBody(cells: readonly unknown[]): PlainBody {
  if (cells[0] === layout.endSession) {
    const [, target, actor, reason] = field.tupleOf(cells, 'an end-session', 4);
    return { kind: 'end-session', target: field.positive(target, 'its target'), ...attributionField([actor, reason]) };
  }
  const [number, name, target, actor, reason] = field.tupleOf(cells, "an operator's request", 5);
  const by = attributionField([actor, reason]);
  const lock = field.lockName(name, 'its name');
  if (number === layout.forceRelease) return { kind: 'force-release', name: lock, token: tokenField(target), ...by };
  if (number === layout.requestRevoke) return { kind: 'request-revoke', name: lock, token: tokenField(target), ...by };
  if (target !== 'X' && target !== 'W') {
    throw new FieldError(`its mode is ${field.shown(target)}, expected "X" or "W"`);
  }
  return { kind: 'steal', name: lock, mode: target, ...by };
}

function parseWriteBody(cells: readonly unknown[]): WriteBody {
  const [, register, value, expected] = field.tupleOf(cells, 'a write', 4);
  return {
    kind: 'write',
    register: field.lockName(register, 'its register'),
    value: value === null ? null : field.registerValue(value, 'its value'),
    expected: expected === null ? undefined : field.nonNegative(expected, 'its expected version'),
  };
}

/**
 * There are three formats: without an owner, with an owner, and with options and an optional owner. Each request uses
 * the oldest format that can represent it.
 */
function acquireAllCells({ waits, owner, reenters, options, parts }: BodyOf<AcquireAll>): readonly RowCell[] {
  const wanted = parts.flatMap(({ name, mode, permits, limit }) => [name, mode, permits, limit]);
  if (options !== undefined) {
    const cells = optionCells(options);
    const head = [layout.acquireAllWithOptions, waits, owner ?? null, reenters, cells.length];
    return [...head, ...cells, ...wanted];
  }
  if (owner === undefined) return [layout.acquireAll, waits, ...wanted];
  return [layout.acquireAllForOwner, waits, owner, reenters, ...wanted];
}

function parseAcquireAll([number, waits, ...rest]: readonly unknown[]): BodyOf<AcquireAll> {
  const kind = 'acquire-all';
  const head = { kind, waits: field.flag(waits, 'its waits') } as const;
  if (number === layout.acquireAll) return { ...head, owner: undefined, reenters: false, parts: parseParts(rest) };
  if (number === layout.acquireAllForOwner) return { ...head, ...parseOwned(rest) };
  const [owner, reenters, count, ...cells] = rest;
  const width = field.positive(count, 'its number of option values');
  const options: HoldOptions = optionsField(cells.slice(0, width), 'its options');
  const parts = cells.slice(width);
  if (owner !== null) return { ...head, ...parseOwned([owner, reenters, ...parts]), options };
  if (reenters !== false) throw new FieldError('its reentrant flag is not false, but it has no owner');
  return { ...head, owner: undefined, reenters, parts: parseParts(parts), options };
}

function parseOwned([owner, reenters, ...cells]: readonly unknown[]): Pick<AcquireAll, 'owner' | 'reenters' | 'parts'> {
  const parts = parseParts(cells);
  const read = { owner: field.owner(owner, 'its owner'), reenters: field.flag(reenters, 'its reentrant flag'), parts };
  if (read.reenters && (parts.length > 1 || parts[0]?.mode !== 'X')) {
    throw new FieldError('its reentrant flag is set, which requires a single exclusive lock');
  }
  return read;
}

const partWidth = 4;

/** Throws a `FieldError` unless there are 1 to `partsMax` locks with different names. */
function parseParts(cells: readonly unknown[]): readonly Part[] {
  const count = cells.length / partWidth;
  if (!Number.isInteger(count) || count < 1 || count > partsMax) {
    throw new FieldError(`its parts have ${cells.length} values, expected ${partWidth} for each of 1 to ${partsMax}`);
  }
  const parts = Array.from({ length: count }, (_, at) => parsePart(cells.slice(at * partWidth, (at + 1) * partWidth)));
  if (new Set(parts.map(({ name }) => name)).size < count)
    throw new FieldError('two of its parts have the same name, expected different ones');
  return parts;
}

function parsePart([name, modeCell, permitsCell, limitCell]: readonly unknown[]): Part {
  const mode = modeField(modeCell, "a part's mode");
  const isSemaphore = mode === 'S';
  const permits = field.permits(permitsCell, "a part's permits");
  const limit = isSemaphore
    ? field.permits(limitCell, "a part's limit")
    : field.nonNegative(limitCell, "a part's limit");
  if (isSemaphore ? permits > limit : permits !== 1 || limit !== 0) {
    throw new FieldError(`a part in mode ${mode} has ${permits} of ${limit} permits, which is not possible`);
  }
  return { name: field.lockName(name, "a part's name"), mode, permits, limit };
}

const holdField = ([name, token]: readonly unknown[], whose = 'its'): HoldName => ({
  name: field.lockName(name, `${whose} name`),
  token: field.positive(token, `${whose} token`),
});

/** Null stands for any token. */
const tokenField = (value: unknown): number | undefined =>
  value === null ? undefined : field.positive(value, 'its token');

const attributionField = ([actor, reason]: readonly unknown[]): {
  readonly actor: string;
  readonly reason: string;
} => ({
  actor: field.actor(actor, 'its actor'),
  reason: field.reason(reason, 'its reason'),
});
