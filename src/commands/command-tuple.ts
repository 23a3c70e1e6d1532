import { changeCells, changeField } from './admin-changes.ts';
import type {
  AdminCommand,
  Command,
  HoldName,
  OpenSession,
  SessionId,
  SessionRequest,
  WriteRegister,
} from './command.ts';
import * as field from './fields.ts';
import { FieldError } from './fields.ts';
import { foundersCells, foundersField } from './founders.ts';
import { markedPerCommandMax } from './limits.ts';
import { memberSettingsField } from './member-settings.ts';
import { exclusiveField } from './modes.ts';
import { partCells, partField } from './recovery.ts';
import { bodyCells, parseBody, type RequestBody, requestLayout, type WriteBody } from './request-body.ts';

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

/** The format numbers of all other commands. They are stored in logs and must not change. */
const layout = {
  started: 1,
  open: 2,
  close: 3,
  expire: 4,
  overdue: 15,
  delayOver: 16,
  raiseLevel: 50,
  raiseTokens: 51,
  memberSettings: 52,
  seal: 53,
  unseal: 54,
  restore: 55,
  founders: 56,
  abandonSession: 61,
  resultOver: 71,
  timePassed: 80,
  disconnected: 81,
  absent: 82,
  returned: 83,
  hosted: 84,
  overdueExtended: 85,
  beginChange: 91,
  completeChange: 92,
} as const;

/** Encodes a command as a flat tuple. `parseCommand` restores an equal command. */
export function commandTuple(command: Command): CommandTuple {
  switch (command.kind) {
    case 'started':
      return [layout.started, command.node, command.incarnation, command.run, command.boot];
    case 'open':
      return [layout.open, command.nonce, command.ttlMs, command.label, ...homeTuple(command.home)];
    case 'close':
      return [layout.close, command.session];
    case 'abandon-session':
      return [layout.abandonSession, command.session];
    case 'expire':
      return [layout.expire, command.session, command.version];
    case 'disconnected':
    case 'absent':
    case 'returned':
      return [layout[command.kind], ...command.sessions];
    case 'hosted':
      return [layout.hosted, command.session, ...homeTuple(command.host)];
    case 'overdue':
      return command.extensions === undefined
        ? [layout.overdue, command.name, command.token]
        : [layout.overdueExtended, command.name, command.token, command.extensions];
    case 'delay-over':
      return [layout.delayOver, command.name, command.token];
    case 'result-over':
      return [layout.resultOver, command.name, command.token];
    case 'time-passed':
      return [layout.timePassed, command.fromMs, command.ms];
    case 'raise-level':
      return [layout.raiseLevel, command.level];
    case 'raise-tokens':
      return [layout.raiseTokens, command.above];
    case 'member-settings': {
      const { hasAutoVoters, replacesDead, deadAfterMs, observers } = command;
      return [layout.memberSettings, hasAutoVoters, replacesDead, deadAfterMs, ...observers];
    }
    case 'begin-change':
      return [layout.beginChange, ...changeCells(command)];
    case 'complete-change':
      return [layout.completeChange, command.id];
    case 'seal':
      return [layout.seal, command.above];
    case 'unseal':
      return [layout.unseal, command.restore ?? null];
    case 'restore':
      return [layout.restore, ...partCells(command)];
    case 'founders':
      return [layout.founders, ...foundersCells(command)];
    default:
      return requestTuple(command);
  }
}

/**
 * Encodes a request: format number, session, sequence, mark, and then its body. Acquire and release are by far the most
 * frequent commands, and each node encodes and parses them several times. So they have separate, faster code.
 */
function requestTuple(request: SessionRequest | WriteRegister): CommandTuple {
  const { session, sequence, mark } = request;
  if (request.kind === 'acquire') {
    return [requestLayout.acquire, session, sequence, mark, request.name, request.mode, request.waits];
  }
  if (request.kind === 'release') {
    return [requestLayout.release, session, sequence, mark, request.name, request.token];
  }
  if (request.kind === 'guarded') {
    return [requestLayout.guarded, request.guard.name, request.guard.token, ...requestTuple(request.request)];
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
  switch (tuple[0]) {
    case requestLayout.acquire:
      return parseAcquire(tuple);
    case requestLayout.release:
      return parseRelease(tuple);
    case layout.started:
      return parseStarted(tuple);
    case layout.open:
      return parseOpen(tuple);
    case layout.close:
      return { kind: 'close', session: parseSession(tuple, 'a close') };
    case layout.abandonSession:
      return { kind: 'abandon-session', session: parseSession(tuple, 'an abandon-session') };
    case layout.expire:
      return parseExpire(tuple);
    case layout.disconnected:
      return { kind: 'disconnected', sessions: parseSessions(tuple) };
    case layout.absent:
      return { kind: 'absent', sessions: parseSessions(tuple) };
    case layout.returned:
      return { kind: 'returned', sessions: parseSessions(tuple) };
    case layout.hosted:
      return parseHosted(tuple);
    case layout.overdue:
      return { kind: 'overdue', ...parseHold(tuple, 'an overdue') };
    case layout.overdueExtended:
      return parseOverdueExtended(tuple);
    case layout.delayOver:
      return { kind: 'delay-over', ...parseHold(tuple, 'a delay over') };
    case layout.resultOver:
      return { kind: 'result-over', ...parseHold(tuple, 'a result over') };
    case layout.timePassed:
      return parseTimePassed(tuple);
    default:
      return parseAdministration(tuple) ?? parseRequest(tuple);
  }
}

/** Undefined unless it is a command that changes the cluster itself. */
function parseAdministration(tuple: readonly unknown[]): AdminCommand | undefined {
  switch (tuple[0]) {
    case layout.beginChange:
      return { kind: 'begin-change', ...changeField(tuple.slice(1)) };
    case layout.completeChange:
      return { kind: 'complete-change', id: field.nonce(field.tupleOf(tuple, 'a completed change', 2)[1], 'its id') };
    case layout.raiseLevel: {
      const [, level] = field.tupleOf(tuple, 'a raise of the level', 2);
      return { kind: 'raise-level', level: field.positive(level, 'its level') };
    }
    case layout.raiseTokens: {
      const [, above] = field.tupleOf(tuple, 'a raise of the tokens', 2);
      return { kind: 'raise-tokens', above: field.raisedToken(above, 'its token') };
    }
    case layout.memberSettings:
      return { kind: 'member-settings', ...memberSettingsField(tuple.slice(1), 'it') };
    case layout.seal: {
      const [, above] = field.tupleOf(tuple, 'a seal', 2);
      return { kind: 'seal', above: field.nonNegative(above, 'its token') };
    }
    case layout.unseal:
      return parseUnseal(tuple);
    case layout.restore:
      return partField(tuple.slice(1));
    case layout.founders:
      return { kind: 'founders', ...foundersField(tuple.slice(1), 'it') };
    default:
      return undefined;
  }
}

function parseRequest(tuple: readonly unknown[]): SessionRequest {
  // A guard is followed by a complete request.
  const at = tuple[0] === requestLayout.guarded ? 3 : 0;
  if (at > 0 && tuple[at] === requestLayout.guarded) {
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

function parseStarted(tuple: readonly unknown[]): Command {
  const [, node, incarnation, run, boot] = field.tupleOf(tuple, 'a started', 5);
  return {
    kind: 'started',
    node: field.nodeId(node, 'its node'),
    incarnation: field.nonce(incarnation, 'its incarnation'),
    run: field.positive(run, 'its run'),
    boot: field.boot(boot, 'its boot'),
  };
}

function parseOpen(tuple: readonly unknown[]): Command {
  const [, nonce, ttlMs, label, ...home] = field.tupleOf(tuple, 'an open', 7);
  return {
    kind: 'open',
    nonce: field.nonce(nonce, 'its nonce'),
    ttlMs: field.ttlMs(ttlMs, 'its TTL'),
    home: parseHome(home),
    label: field.label(label, 'its label'),
  };
}

function parseExpire(tuple: readonly unknown[]): Command {
  const [, session, version] = field.tupleOf(tuple, 'an expire', 3);
  return {
    kind: 'expire',
    session: field.positive(session, 'its session'),
    version: field.nonNegative(version, 'its version'),
  };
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

function parseSession(tuple: readonly unknown[], what: string): SessionId {
  const [, session] = field.tupleOf(tuple, what, 2);
  return field.positive(session, 'its session');
}

function parseHosted(tuple: readonly unknown[]): Command {
  const [, session, ...host] = field.tupleOf(tuple, 'a hosted', 5);
  return { kind: 'hosted', session: field.positive(session, 'its session'), host: parseHome(host) };
}

function parseSessions(tuple: readonly unknown[]): readonly SessionId[] {
  const count = tuple.length - 1;
  if (count < 1 || count > markedPerCommandMax) {
    throw new FieldError(`it has ${count} sessions, expected 1 to ${markedPerCommandMax}`);
  }
  return Array.from(tuple.slice(1), (session) => field.positive(session, 'one of its sessions'));
}

/** Reads a command of the leader that refers to a hold only by its token. */
function parseHold(tuple: readonly unknown[], what: string): HoldName {
  const [, name, token] = field.tupleOf(tuple, what, 3);
  return { name: field.lockName(name, 'its name'), token: field.positive(token, 'its token') };
}

function parseOverdueExtended(tuple: readonly unknown[]): Command {
  const extensions = field.positive(field.tupleOf(tuple, 'an overdue', 4)[3], 'its extensions');
  return { kind: 'overdue', ...parseHold(tuple.slice(0, 3), 'an overdue'), extensions };
}

function parseTimePassed(tuple: readonly unknown[]): Command {
  const cells = field.tupleOf(tuple, 'a time passed', 3);
  const fromMs = field.nonNegative(cells[1], 'its start');
  const ms = field.positive(cells[2], 'its time');
  field.positive(fromMs + ms, 'its end');
  return { kind: 'time-passed', fromMs, ms };
}

function parseUnseal(tuple: readonly unknown[]): AdminCommand {
  const [, restore] = field.tupleOf(tuple, 'an unseal', 2);
  return { kind: 'unseal', restore: restore === null ? undefined : field.nonce(restore, 'its restore') };
}

/** Three values. All are null for a session that does not belong to a node. */
export const homeTuple = (home: OpenSession['home']): CommandTuple =>
  home === undefined ? [null, null, null] : [home.node, home.incarnation, home.run];

export function parseHome(values: readonly unknown[]): OpenSession['home'] {
  const [node, incarnation, run] = values;
  if (node === null && incarnation === null && run === null) return undefined;
  return {
    node: field.nodeId(node, 'its home'),
    incarnation: field.nonce(incarnation, "its home's incarnation"),
    run: field.positive(run, "its home's run"),
  };
}
