/**
 * The formats of the messages between clients and nodes. Nearly all traffic is `submit`, `answer` and `beat`. Those have
 * shortcuts, because reading fields by name would take several times as long.
 */

import { cell, mapped, namedUnion, nested, nullable, omitted, record, trailing } from '../commands/codec.ts';
import {
  commandTuple,
  field,
  type HoldName,
  isSessionRequest,
  nodeIdCharsMax,
  type OperatorAction,
  parseCommand,
  type RevokedHold,
  type SessionRequest,
} from '../commands/index.ts';
import {
  adminCells,
  adminRequestOf,
  changeFailureKinds,
  decodeFailure,
  type Failure,
  failureCodes,
  kindCells,
  type LastAnswers,
} from '../gateway/index.ts';
import { count, flag, oneOf, reading, refuse, shortText, text, tuples } from '../transport/codec/message-fields.ts';
import type { Value } from '../transport/index.ts';
import { answerTuple, readAnswer } from './answer-tuple.ts';
import type { ClientMessage, ClusterView, ServerMessage } from './client-protocol.ts';
import { queryCodec } from './query-tuple.ts';

/** An invalid message. `bad` describes the mistake in one line for the log. */
export interface BadMessage {
  readonly kind: 'bad';
  readonly bad: string;
}

/** The inverse is `parseClientMessage`. */
export function clientTuple(message: ClientMessage): Value {
  const { kind } = message;
  if (kind === 'submit' && message.carriedBy === undefined) return [kind, commandTuple(message.request)];
  return kind === 'beat' ? beatTuple(message) : clientMessages.cells(message);
}

/** The inverse is `parseServerMessage`. */
export function serverTuple(message: ServerMessage): Value {
  const { kind } = message;
  if (kind === 'answer') return [kind, message.session, message.sequence, answerTuple(message.answer)];
  return kind === 'beat' ? beatTuple(message) : serverMessages.cells(message);
}

/** Never throws for any input. */
export const parseClientMessage = (value: Value): ClientMessage | BadMessage => parse(readClientMessage, value);

/** Never throws for any input. */
export const parseServerMessage = (value: Value): ServerMessage | BadMessage => parse(readServerMessage, value);

/** Why a node would end the stream at this message; undefined if it is well-formed. */
export function whyMalformed(message: ClientMessage): string | undefined {
  const parsed = parseClientMessage(clientTuple(message));
  return parsed.kind === 'bad' ? parsed.bad : undefined;
}

function parse<T>(read: (cells: readonly unknown[]) => T, value: Value): T | BadMessage {
  const decoded = reading(() => read(field.tuple(value, 'the message')));
  return decoded.ok ? decoded.value : { kind: 'bad', bad: decoded.bad };
}

function readClientMessage(cells: readonly unknown[]): ClientMessage {
  if (cells[0] === 'submit' && cells.length === 2) return { kind: 'submit', request: readRequest(cells[1]) };
  return beatIn(cells) ?? clientMessages.parse(cells, 'the message');
}

function readServerMessage(cells: readonly unknown[]): ServerMessage {
  if (cells[0] !== 'answer' || cells.length !== 4) return beatIn(cells) ?? serverMessages.parse(cells, 'the message');
  const session = count(cells[1], 'its session');
  const sequence = count(cells[2], 'its sequence');
  return { kind: 'answer', session, sequence, answer: readAnswer(cells[3], 'its answer') };
}

type Beat = Extract<ClientMessage, { readonly kind: 'beat' }>;

const beatTuple = ({ kind, session, counter }: Beat): Value => [kind, session, counter];

const beatIn = (cells: readonly unknown[]): Beat | undefined =>
  cells[0] === 'beat' && cells.length === 3
    ? { kind: 'beat', session: count(cells[1], 'its session'), counter: count(cells[2], 'its counter') }
    : undefined;

const nonceCharsMax = 64;
const addressCharsMax = 300;
const membersMax = 64;

const id = count;
const session = count;
const sequence = count;
const nonce = text(nonceCharsMax);
const nodeId = text(nodeIdCharsMax);
const hold = record<HoldName>({ name: shortText, token: count });

/** Validates a request with the parser of the lock table. Clients may only send commands of sessions. */
function readRequest(value: unknown): SessionRequest {
  const command = parseCommand(value);
  if (command.kind === 'malformed') return refuse(command.reason);
  return isSessionRequest(command) ? command : refuse(`a client does not send the command ${command.kind}`);
}

const adminRequest = cell(
  (cells) =>
    (Array.isArray(cells) ? adminRequestOf(cells) : undefined) ?? refuse('the administrative request is unknown'),
  adminCells,
);

const clientMessages = namedUnion<ClientMessage>({
  open: { id, nonce, ttlMs: count, label: shortText },
  attach: { session, nonce, last: trailing(record<LastAnswers>({ grant: sequence, token: count, change: sequence })) },
  submit: { request: cell<SessionRequest>(readRequest, commandTuple), carriedBy: trailing(sequence) },
  forget: { session, sequence },
  beat: { session, counter: count },
  end: { session },
  abandon: { session },
  query: { id, query: nested(queryCodec), answerBytesMax: trailing(count) },
  replace: { id, nodeId },
  admin: { id, request: adminRequest },
  ping: { id },
  'watch-hold': { session, hold },
  'unwatch-hold': { session, hold },
});

/** Only the kinds of a failed change travel as a field. The receiver derives the others from code and text. */
const failure = mapped(
  record<Pick<Failure, 'code' | 'text'> & { readonly detail: ChangeFailureKind | undefined }>({
    code: oneOf(failureCodes),
    text: text(),
    detail: trailing(oneOf(changeFailureKinds)),
  }),
  ({ code, text, detail }): Failure => ({ ...decodeFailure(code, text), ...(detail && { kind: detail }) }),
  ({ code, text, kind }) => ({ code, text, detail: changeFailureKinds.find((each) => each === kind) }),
);

type ChangeFailureKind = (typeof changeFailureKinds)[number];

const by = record<OperatorAction>({ session, actor: shortText, reason: shortText });
const revoked = { name: shortText, token: count, by };

/** False is the same as no value. */
const isHandedOver = trailing<true | undefined>((value, what) => flag(value, what) || undefined);

const viewParts = record<ClusterView>({
  nodeId,
  role: oneOf(['leader', 'follower', 'candidate', 'learner', 'blank', 'quarantined', 'failed', 'stopped']),
  isReady: flag,
  isDiskLow: flag,
  leader: nullable(nodeId),
  members: tuples(record<ClusterView['members'][number]>({ id: nodeId, address: text(addressCharsMax) }), membersMax),
  level: trailing(count),
  isSealed: trailing(flag),
  spreadMs: trailing(count),
  lastChangeIndex: trailing(count),
});

/** An optional field can only be sent with all before it. `isSealed` is false only where it has to fill its place. */
function withoutGaps(view: ClusterView): ClusterView {
  if (view.level !== undefined && view.spreadMs !== undefined) return { ...view, isSealed: view.isSealed === true };
  const isSealed = (view.level !== undefined && view.isSealed) || undefined;
  return { ...view, isSealed, spreadMs: undefined, lastChangeIndex: undefined };
}

type SentMessage = Exclude<ServerMessage, { readonly kind: 'blocked' }>;

const sentMessages = namedUnion<SentMessage>({
  opened: { id, session },
  failed: { id, failure },
  attached: { session },
  answer: { session, sequence, answer: cell(readAnswer, answerTuple) },
  later: { session, sequence, retryAfterMs: trailing(count) },
  beat: { session, counter: count },
  taken: { session, taken: record<RevokedHold>({ ...revoked, isHandedOver }) },
  revoke: { session, taken: record<RevokedHold>({ ...revoked, isHandedOver: omitted() }) },
  contended: { session, hold },
  ended: { session, end: oneOf(['closed', 'expired', 'superseded', 'unknown', 'forgotten']), by: trailing(by) },
  result: { id, json: text(), appliedIndex: count },
  replaced: { id },
  pong: { id },
  cluster: { view: mapped(viewParts, (view) => view, withoutGaps) },
});

/** `blocked` travels as a `failed` with this id, which no request has. */
const blockedId = Number.MAX_SAFE_INTEGER - 1;

const serverMessages = mapped<SentMessage, ServerMessage>(
  sentMessages,
  (message) =>
    message.kind === 'failed' && message.id === blockedId && kindCells(message.failure).length === 0
      ? { kind: 'blocked', failure: message.failure }
      : message,
  (message) => (message.kind === 'blocked' ? { kind: 'failed', id: blockedId, failure: message.failure } : message),
);
