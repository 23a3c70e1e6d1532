import { changeCodec } from './admin-changes.ts';
import {
  type Codec,
  checked,
  type Formats,
  firstCellsOf,
  nullable,
  omitted,
  record,
  repeated,
  required,
  union,
} from './codec.ts';
import type { Command, OpenSession, SessionRequest, TimePassed, WriteRegister } from './command.ts';
import * as field from './fields.ts';
import { FieldError } from './fields.ts';
import { foundersCodec } from './founders.ts';
import { markedPerCommandMax } from './limits.ts';
import { memberSettingsCodec } from './member-settings.ts';
import { exclusiveField } from './modes.ts';
import { restorePartCodec } from './recovery.ts';
import {
  acquireNumber,
  bodyCells,
  guardedNumber,
  holdParts,
  parseBody,
  type RequestBody,
  releaseNumber,
  type WriteBody,
} from './request-body.ts';

export type Scalar = string | number | boolean | null;

/**
 * A command as it is stored in the log. The first value identifies the format, and a changed format gets a new number.
 */
export type CommandTuple = readonly Scalar[];

/**
 * Not a valid command of this version. It must never be proposed. A node that finds one in a committed entry must stop.
 */
export interface Malformed {
  readonly kind: 'malformed';
  /** Which value was expected, and which was found. */
  readonly reason: string;
}

type Home = NonNullable<OpenSession['home']>;

const home = { node: field.nodeId, incarnation: field.nonce, run: field.positive };

/** Three values. All are null for a session that does not belong to a node. */
export const homeCodec: Codec<Home | undefined> = nullable(record<Home>(home), 3);

const session = field.positive;
const sessions = repeated(session, 1, markedPerCommandMax);

const timePassed = checked(
  record<Omit<TimePassed, 'kind'>>({ fromMs: field.nonNegative, ms: field.positive }),
  ({ fromMs, ms }) => (Number.isSafeInteger(fromMs + ms) ? undefined : 'its end is not a safe integer'),
);

/** All commands but the requests of `request-body.ts`. The numbers are stored in logs and must not change. */
const formats: Formats<Exclude<Command, SessionRequest>> = {
  started: [1, { ...home, boot: field.boot }],
  open: [2, { nonce: field.nonce, ttlMs: field.ttlMs, label: field.label, home: homeCodec }],
  close: [3, { session }],
  expire: [4, { session, version: field.nonNegative }],
  overdue: [
    [85, { ...holdParts, extensions: required(field.positive) }, ({ extensions }) => extensions !== undefined],
    [15, { ...holdParts, extensions: omitted() }],
  ],
  'delay-over': [16, holdParts],
  'raise-level': [50, { level: field.positive }],
  'raise-tokens': [51, { above: field.raisedToken }],
  'member-settings': [52, memberSettingsCodec],
  seal: [53, { above: field.nonNegative }],
  unseal: [54, { restore: nullable(field.nonce) }],
  restore: [55, restorePartCodec],
  founders: [56, foundersCodec],
  'abandon-session': [61, { session }],
  'result-over': [71, holdParts],
  'time-passed': [80, timePassed],
  disconnected: [81, { sessions }],
  absent: [82, { sessions }],
  returned: [83, { sessions }],
  hosted: [84, { session, host: homeCodec }],
  'begin-change': [91, changeCodec],
  'complete-change': [92, { id: field.nonce }],
};

const others = union<Exclude<Command, SessionRequest>>(formats);
const otherKinds: ReadonlySet<string> = new Set(Object.keys(formats));
const otherNumbers: ReadonlySet<unknown> = new Set(firstCellsOf(formats));

export const isSessionRequest = (command: Command): command is SessionRequest => !otherKinds.has(command.kind);

/** Encodes a command as a flat tuple. `parseCommand` restores an equal command. */
export const commandTuple = (command: Command): CommandTuple =>
  isSessionRequest(command) ? requestTuple(command) : others.flatCells(command);

/**
 * Encodes a request: format number, session, sequence, mark, and then its body. Acquire and release are by far the most
 * frequent commands, and each node encodes and parses them several times. So they have separate, faster code.
 */
function requestTuple(request: SessionRequest | WriteRegister): CommandTuple {
  const { session, sequence, mark } = request;
  if (request.kind === 'acquire') {
    return [acquireNumber, session, sequence, mark, request.name, request.mode, request.waits];
  }
  if (request.kind === 'release') {
    return [releaseNumber, session, sequence, mark, request.name, request.token];
  }
  if (request.kind === 'guarded') {
    return [guardedNumber, request.guard.name, request.guard.token, ...requestTuple(request.request)];
  }
  const [number = 0, ...cells] = bodyCells(request);
  return [number, session, sequence, mark, ...cells];
}

/**
 * Validates every command, before it enters the log and again on every node that applies it. Never throws for any
 * input.
 */
export function parseCommand(tuple: unknown): Command | Malformed {
  try {
    return parse(tuple);
  } catch (error) {
    if (error instanceof FieldError) return { kind: 'malformed', reason: error.message };
    throw error;
  }
}

function parse(value: unknown): Command {
  const tuple = field.tuple(value, 'the command');
  if (tuple[0] === acquireNumber) return parseAcquire(tuple);
  if (tuple[0] === releaseNumber) return parseRelease(tuple);
  return otherNumbers.has(tuple[0]) ? others.parse(tuple, 'the command') : parseRequest(tuple);
}

function parseRequest(tuple: readonly unknown[]): SessionRequest {
  // A guard is followed by a complete request.
  const at = tuple[0] === guardedNumber ? 3 : 0;
  if (at > 0 && tuple[at] === guardedNumber) {
    throw new FieldError('a guarded request is inside another guard, expected one without a guard');
  }
  const header = parseHeader(tuple.slice(at + 1, at + 4));
  const body = parseBody([...tuple.slice(0, at + 1), ...tuple.slice(at + 4)]);
  checkTarget(body.kind === 'guarded' ? body.request : body, header);
  return withHeader(body, header);
}

/** The fields that every request of a session has besides its body. */
type Header = Pick<SessionRequest, 'session' | 'sequence' | 'mark'>;

/** The header comes first, because V8 is slow to add fields to an object that begins with a spread. */
export function withHeader(body: RequestBody, { session, sequence, mark }: Header): SessionRequest {
  if (body.kind !== 'guarded') return { session, sequence, mark, ...body };
  const { kind, guard, request } = body;
  return { session, sequence, mark, kind, guard, request: { session, sequence, mark, ...request } };
}

function parseHeader([session, sequence, mark]: readonly unknown[]): Header {
  const read = field.positive(session, 'its session');
  const own = field.positive(sequence, 'its sequence');
  return { session: read, sequence: own, mark: markBelow(own, mark) };
}

function markBelow(sequence: number, value: unknown): number {
  const mark = field.nonNegative(value, 'its mark');
  if (mark < sequence) return mark;
  throw new FieldError(`its mark is ${mark}, expected a sequence below its own, ${sequence}`);
}

function checkTarget(body: RequestBody | WriteBody, { sequence }: Header): void {
  if (body.kind === 'confirm') markBelow(sequence, body.upTo);
  if (body.kind !== 'cancel' || body.target < sequence) return;
  throw new FieldError(`its target is ${body.target}, expected a sequence below its own, ${sequence}`);
}

function parseAcquire(tuple: readonly unknown[]): Command {
  const cells = field.tupleOf(tuple, 'an acquire', 7);
  const session = field.positive(cells[1], 'its session');
  const sequence = field.positive(cells[2], 'its sequence');
  const mark = markBelow(sequence, cells[3]);
  const name = field.lockName(cells[4], 'its name');
  const mode = exclusiveField(cells[5], 'its mode');
  return { kind: 'acquire', session, sequence, mark, name, mode, waits: field.flag(cells[6], 'its waits') };
}

function parseRelease(tuple: readonly unknown[]): Command {
  const cells = field.tupleOf(tuple, 'a release', 6);
  const session = field.positive(cells[1], 'its session');
  const sequence = field.positive(cells[2], 'its sequence');
  const mark = markBelow(sequence, cells[3]);
  const name = field.lockName(cells[4], 'its name');
  return { kind: 'release', session, sequence, mark, name, token: field.positive(cells[5], 'its token') };
}
