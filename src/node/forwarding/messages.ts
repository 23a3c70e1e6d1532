import { type Command, commandTuple, parseCommand, type Release } from '../../commands/index.ts';
import {
  type AdminOutcome,
  type AdminRequest,
  changeFailureKinds,
  decodeFailure,
  type Failure,
  failureCodes,
  peerRequestOf,
} from '../../gateway/index.ts';
import type { Value } from '../../transport/index.ts';
import { isPositive } from '../integers.ts';
import type { ProcessAddress } from '../peers/peer-addresses.ts';
import { type PresenceMessage, parsePresence } from '../presence/messages.ts';
import type { CommandBatch, PendingRequest } from '../requests/pending-request.ts';
import type { Receipt } from '../requests/pending-requests.ts';
import type { ForwardedHeartbeat } from './delayed-acknowledgements.ts';

/** The decoded body of a `forward` packet. */
export type ForwardedMessage =
  | ({ readonly kind: 'commands'; readonly id: number } & CommandBatch)
  | { readonly kind: 'beats' | 'beat-acks'; readonly beats: readonly ForwardedHeartbeat[] }
  /** For a batch of commands, or for an admin request. */
  | { readonly kind: 'receipt'; readonly id: number; readonly receipt: Receipt }
  | { readonly kind: 'admin'; readonly id: number; readonly request: AdminRequest }
  | { readonly kind: 'admin-answer'; readonly id: number; readonly outcome: AdminOutcome }
  | { readonly kind: 'address'; readonly process: ProcessAddress }
  | { readonly kind: 'overdue'; readonly index: number }
  | PresenceMessage
  /** `reason` is for the log. */
  | { readonly kind: 'malformed'; readonly reason: string };

/**
 * The size limit of a forwarded batch, counted in names of locks. A name has up to 512 bytes, and a request for several
 * locks has several.
 */
export const batchNamesMax = 2_048;

/** One invalid part makes the whole message malformed. Extra fields are ignored, so that later releases can add some. */
export function parseForwarded(body: Value): ForwardedMessage {
  if (!Array.isArray(body)) return malformed('it is not a tuple');
  const kind: unknown = body[0];
  switch (kind) {
    case 'commands':
      return parseCommands(body);
    case 'beats':
    case 'beat-acks':
      return parseBeats(kind, body);
    case 'receipt':
      return parseReceipt(body);
    case 'replace':
      return parseReplace(body);
    case 'admin':
      return parseAdmin(body);
    case 'address':
      return parseProcessAddress(body);
    case 'overdue':
      return parseOverdue(body);
    case 'replaced':
      return parseAdminAnswer(body);
    case 'disconnects':
    case 'disconnect-acks':
    case 'roll-call':
    case 'roll-call-reply':
      return parsePresence(body) ?? malformed('its sessions or members are invalid');
    default:
      return malformed(`its kind is ${String(kind).slice(0, 32)}`);
  }
}

/** Carried releases are a further field, each with the index of its write. A leader may ignore them. */
export function commandsMessageOf(id: number, requests: readonly PendingRequest[]): Value {
  const message = ['commands', id, requests.map(({ command }) => commandTuple(command))];
  if (requests.every(({ carries }) => carries === undefined)) return message;
  return [...message, requests.flatMap(({ carries }, at) => (carries ? [[at, commandTuple(carries)]] : []))];
}

/** `no-space` travels as `slow-down` with a further value. */
export function receiptOf(id: number, receipt: Receipt): Value {
  if (receipt === 'no-space') return ['receipt', id, receipts.indexOf('slow-down'), receipt];
  return ['receipt', id, receipts.indexOf(receipt)];
}

const receipts: readonly Receipt[] = ['accepted', 'try-there', 'slow-down'];

function parseReceipt([, id, code, detail]: readonly unknown[]): ForwardedMessage {
  const receipt = typeof code === 'number' ? receipts[code] : undefined;
  if (!isPositive(id) || receipt === undefined) return malformed('it is not a receipt');
  return { kind: 'receipt', id, receipt: receipt === 'slow-down' && detail === 'no-space' ? detail : receipt };
}

function parseCommands([, id, tuples, releases]: readonly unknown[]): ForwardedMessage {
  if (!isPositive(id) || !Array.isArray(tuples) || tuples.length > batchNamesMax)
    return malformed('its commands are not a batch');
  const commands: Command[] = [];
  for (const tuple of tuples) {
    const command = parseCommand(tuple);
    // The whole batch is refused. A malformed command in the log would stop every node, at each restart again.
    if (command.kind === 'malformed') return malformed(command.reason);
    // The leader raises the level itself, after it has checked all members.
    if (command.kind === 'raise-level') return malformed('it raises the level');
    commands.push(command);
  }
  if (releases === undefined) return { kind: 'commands', id, commands };
  const carried = parseCarried(releases, commands);
  return carried ? { kind: 'commands', id, commands, carried } : malformed('its carried releases are invalid');
}

function parseCarried(rows: unknown, commands: readonly Command[]): CommandBatch['carried'] {
  if (!Array.isArray(rows)) return undefined;
  const carried = new Map<Command, Release>();
  for (const row of rows) {
    const [at, tuple]: readonly unknown[] = Array.isArray(row) ? row : [];
    const [write, release] = [typeof at === 'number' ? commands[at] : undefined, parseCommand(tuple)];
    if (write === undefined || release.kind !== 'release') return undefined;
    carried.set(write, release);
  }
  return carried;
}

function parseBeats(kind: 'beats' | 'beat-acks', [, rows]: readonly unknown[]): ForwardedMessage {
  if (!Array.isArray(rows)) return malformed('its heartbeats are not a list');
  const beats: ForwardedHeartbeat[] = [];
  for (const row of rows) {
    if (!Array.isArray(row)) return malformed('a heartbeat in it is not a pair');
    const [session, counter, index]: readonly unknown[] = row;
    if (!isPositive(session) || !isPositive(counter)) return malformed('a heartbeat in it has no session or counter');
    if (index !== undefined && !isPositive(index)) return malformed('a heartbeat in it has an invalid index');
    beats.push({ session, counter, revokedUntil: index ?? 0 });
  }
  return { kind, beats };
}

const parseReplace = ([, id, nodeId]: readonly unknown[]): ForwardedMessage =>
  adminMessage(id, typeof nodeId === 'string' ? { kind: 'replace', nodeId } : undefined);

const parseAdmin = ([, id, cells]: readonly unknown[]): ForwardedMessage =>
  adminMessage(id, Array.isArray(cells) ? peerRequestOf(cells) : undefined);

const adminMessage = (id: unknown, request: AdminRequest | undefined): ForwardedMessage =>
  isPositive(id) && request !== undefined ? { kind: 'admin', id, request } : malformed('its request is unknown');

function parseAdminAnswer([, id, isDone, text, code, named]: readonly unknown[]): ForwardedMessage {
  if (!isPositive(id) || typeof isDone !== 'boolean' || typeof text !== 'string')
    return malformed('it is not an answer');
  // A leader of another version may use an unknown code. Its text is still shown.
  const known = failureCodes.find((candidate) => candidate === code) ?? 'INVALID_ARGUMENT';
  const kind = changeFailureKinds.find((candidate) => candidate === named);
  const failure: Failure = kind === undefined ? decodeFailure(known, text) : { code: known, text, kind };
  const outcome: AdminOutcome = isDone ? { ok: true } : { ok: false, failure };
  return { kind: 'admin-answer', id, outcome };
}

function parseProcessAddress([, member, run, address]: readonly unknown[]): ForwardedMessage {
  if (typeof member !== 'string' || !isPositive(run) || typeof address !== 'string')
    return malformed('it is not an address');
  return { kind: 'address', process: { member, run, address } };
}

const parseOverdue = ([, index]: readonly unknown[]): ForwardedMessage =>
  isPositive(index) ? { kind: 'overdue', index } : malformed('its index is invalid');

const malformed = (reason: string): ForwardedMessage => ({ kind: 'malformed', reason });
