import {
  type Codec,
  type Content,
  checked,
  constant,
  counted,
  type Formats,
  nullable,
  omitted,
  type Parts,
  record,
  repeated,
  required,
  union,
} from './codec.ts';
import type {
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
import { optionsCodec } from './hold-options.ts';
import { confirmedPerCommandMax, partsMax, permitsMax } from './limits.ts';
import { exclusiveField, modeField } from './modes.ts';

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

export const holdParts: Parts<HoldName> = { name: field.lockName, token: field.positive };

/** The formats for which `command-tuple.ts` has code of its own. */
export const acquireNumber = 5;
export const releaseNumber = 7;
export const guardedNumber = 40;

const name = field.lockName;
const lease = { name, id: field.owner };
const attribution = { actor: field.actor, reason: field.reason };
const anyToken = nullable(field.positive);
const sequences = repeated(field.positive, 0, confirmedPerCommandMax);

const part = record<Part>({ name, mode: modeField, permits: field.permits, limit: field.between(0, permitsMax) });
const parts = repeated(checked(part, faultOfPart), 1, partsMax);

type AcquireAll = Content<PlainBody, 'acquire-all'>;

const acquireAll = (middle: Parts<Omit<AcquireAll, 'waits' | 'parts'>>): Codec<AcquireAll> =>
  checked(record<AcquireAll>({ waits: field.flag, ...middle, parts }), faultOfAcquireAll);

const owned = { owner: nullable(field.owner), reenters: field.flag };

/** The numbers are stored in logs and checkpoints and must not change. `command-tuple.ts` has those of other commands. */
const plainFormats: Formats<PlainBody> = {
  acquire: [acquireNumber, { name, mode: exclusiveField, waits: field.flag }],
  cancel: [6, { target: field.positive }],
  release: [releaseNumber, holdParts],
  'acquire-all': [
    [13, acquireAll({ ...owned, options: required(counted(optionsCodec)) }), ({ options }) => options !== undefined],
    [
      12,
      acquireAll({ ...owned, owner: required(field.owner), options: omitted() }),
      ({ owner }) => owner !== undefined,
    ],
    [8, acquireAll({ owner: constant(undefined), reenters: constant(false), options: omitted() })],
  ],
  upgrade: [9, { ...holdParts, waits: field.flag }],
  downgrade: [10, { ...holdParts, to: field.oneOf('U', 'R') }],
  limit: [11, { name, limit: field.permits }],
  begun: [14, holdParts],
  'take-over': [17, { name, secret: field.nonce, token: anyToken }],
  'force-release': [20, { name, token: anyToken, ...attribution }],
  'end-session': [21, { target: field.positive, ...attribution }],
  'request-revoke': [22, { name, token: anyToken, ...attribution }],
  steal: [23, { name, mode: field.oneOf('X', 'W'), ...attribution }],
  proclaim: [30, { ...holdParts, metadata: field.metadata }],
  abandon: [60, holdParts],
  publish: [70, { ...holdParts, value: field.registerValue, keepMs: field.keepMs }],
  extend: [86, { ...holdParts, ms: field.holdMs }],
  'take-lease': [87, { ...lease, ttlMs: field.positive }],
  'extend-lease': [88, { ...lease, ttlMs: field.nonNegative }],
  'release-lease': [89, { ...lease, token: field.positive, extensions: field.nonNegative }],
};

const behindGuard = union<PlainBody | WriteBody>({
  ...plainFormats,
  write: [41, { register: name, value: field.orNull(field.registerValue), expected: nullable(field.nonNegative) }],
});

const bodies = union<RequestBody>({
  ...plainFormats,
  guarded: [guardedNumber, { guard: record<HoldName>(holdParts), request: behindGuard }],
  confirm: [90, { upTo: field.nonNegative, waiting: counted(sequences), received: sequences }],
});

/** A request that only uses up its sequence. No hold has this token, so the answer is `not-held`. */
export const noEffect: BodyOf<HoldStarted> = { kind: 'begun', name: 'denied', token: Number.MAX_SAFE_INTEGER };

/** Encodes the body as a flat tuple that begins with its format number. Equal bodies have equal cells. */
export const bodyCells = (body: RequestBody | WriteBody): readonly field.RowCell[] =>
  body.kind === 'write' ? behindGuard.flatCells(body) : bodies.flatCells(body);

/** The inverse of `bodyCells`. Throws a `FieldError` for any other input, and for a write without a guard. */
export const parseBody = (cells: readonly unknown[]): RequestBody => bodies.parse(cells, 'the request');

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

function faultOfAcquireAll({ owner, reenters, parts }: AcquireAll): string | undefined {
  if (reenters && (owner === undefined || parts.length > 1 || parts[0]?.mode !== 'X')) {
    return 'its reentrant flag is set, which requires an owner and a single exclusive lock';
  }
  const names = new Set(parts.map(({ name }) => name));
  return names.size < parts.length ? 'two of its parts have the same name, expected different ones' : undefined;
}

function faultOfPart({ mode, permits, limit }: Part): string | undefined {
  const isPossible = mode === 'S' ? permits <= limit : permits === 1 && limit === 0;
  return isPossible ? undefined : `a part in mode ${mode} has ${permits} of ${limit} permits, which is not possible`;
}
