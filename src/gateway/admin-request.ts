import { type Cell, namedUnion, nested, nullable, omitted, optional, remaining, repeated } from '../commands/codec.ts';
import { FieldError, field, isNodeId, type RestorePart, restorePartCodec } from '../commands/index.ts';

/** The limits for the time after which a silent voter counts as dead: a minute, and a month. */
export const deadAfterMsMin = 60_000;
export const deadAfterMsMax: number = 30 * 24 * 3_600_000;

/** The most members that a cluster can have. */
export const membersMax = 9;

/** Undefined for an odd number of voters. */
export function evenVotersWarning(voters: number): string | undefined {
  if (voters % 2 === 1) return undefined;
  const fact = `${voters} voters survive no more failures than ${voters - 1}, and need ${voters / 2 + 1} for a majority`;
  return `${fact}: add another voter, or remove one`;
}

/**
 * An administrator's request to the leader. What is done already stays as it is, and counts as success. So those that only raise
 * something can be repeated without harm. The others could undo a later change, and have a `CallIdentity`.
 */
export type AdminRequest = ReplaceRequest | GeneralAdminRequest;

/** Is the same in all requests of one call. */
export interface CallIdentity {
  /** 128 random bits in hex. */
  readonly id: string;
  /** The log index of the latest change that was known when the call was made. It shows whether the cluster may have forgotten the call. */
  readonly since: number;
}

interface Identified {
  readonly call?: CallIdentity | undefined;
}

/** The requests that travel in the message `admin`. */
export type GeneralAdminRequest =
  RaiseRequest | SealRequest | MemberRequest | JoinRequest | TransferRequest | StopQuestion | LeadQuestion;

/**
 * Replaces a lost or quarantined node by the blank node with the same id that has asked to join. It travels in a message of
 * its own.
 */
export interface ReplaceRequest {
  readonly kind: 'replace';
  readonly nodeId: string;
}

/**
 * Tells the leader of `term` to hand leadership to the voter `to`, or to any other. Succeeds when that term has no leader
 * any more. Who leads then is decided by an election.
 */
export interface TransferRequest extends Identified {
  readonly kind: 'transfer';
  readonly term: number;
  readonly to: string | undefined;
  /** Set if it is no administrator that asks, but this member. */
  readonly cutOff?: CutOffMember;
}

/** A member that reaches a majority, but has had no leader for `ms`. */
export interface CutOffMember {
  readonly nodeId: string;
  readonly ms: number;
  /** Its term when it asked. The voter that passes the request on adds it. */
  readonly term?: number;
}

/** Asks the leader whether the other working voters are a majority without this node. A refusal names the missing ones. */
interface StopQuestion {
  readonly kind: 'can-stop';
  readonly nodeId: string;
}

/** Whether a voter can become leader. The other questions of `src/node/health/questions.ts` travel in this form too. */
export interface LeadQuestion {
  readonly kind: 'can-lead';
  /** Also if it has the option `avoidLeadership`. */
  readonly mayAvoid: boolean;
  /**
   * How slow the voter may be. `healthy`: it does not count as slow. `steady`: nor was it a slow leader lately. Absent: any
   * delay will do.
   */
  readonly delayMax?: Delay | 'healthy' | 'steady';
  /** In place of `delayMax`: the voter only has to stay, and to reach a majority without the node of this id. */
  readonly without?: string;
}

/** What a node waits for, and how long. */
export interface Delay {
  readonly cause: DelayCause;
  readonly ms: number;
}

export type DelayCause = (typeof delayCauses)[number];

export const delayCauses = ['disk', 'loop', 'links'] as const;

/** Asks for a place for a node that is about to join. Refused with `LIMIT_EXCEEDED` if the cluster needs no more members. */
export interface JoinRequest {
  readonly kind: 'join';
  readonly nodeId: string;
}

/** Restores a new cluster from a backup, or opens it without. */
export type SealRequest =
  /** Opens a sealed cluster for good; with `restore`, only if that is its latest restore. */
  | { readonly kind: 'unseal'; readonly restore?: string | undefined }
  /** One part of a restore. Seals the cluster first, if it has never had a session. */
  | RestorePart;

/** Raises the feature level or the counter of fencing tokens. */
export type RaiseRequest =
  /** The feature level, to the highest one that the leader knows. */
  | { readonly kind: 'level' }
  /** The feature level, because a call needs this one. It is refused while the level is held, and needs no administrator. */
  | { readonly kind: 'need-level'; readonly level: number }
  /** The counter of fencing tokens, so that all later tokens are higher than `above`. */
  | { readonly kind: 'tokens'; readonly above: number; readonly asksIfServesAll?: true };

/**
 * Asks a member whether it serves all sessions. It travels as a raise of the tokens above 1, which changes nothing
 * after the first grant.
 */
export const servesAllQuestion: RaiseRequest = { kind: 'tokens', above: 1, asksIfServesAll: true };

/**
 * What a new member is for. All roles replicate the lock table and serve clients. A `standby` votes when it is needed, and
 * an `observer` never.
 */
export type MemberRole = (typeof memberRoles)[number];

export const memberRoles = ['voter', 'standby', 'observer'] as const;

/** Changes which nodes are members. */
export type MemberRequest =
  | ChangeRequest
  /** A node that stops for good gives up its membership, if the cluster stays as safe without it. */
  | { readonly kind: 'leave'; readonly nodeId: string };

/** An administrator's change of the members, or of their policy. */
export type ChangeRequest = Identified & Change;

export const isChangeRequest = (request: AdminRequest): request is ChangeRequest =>
  request.kind === 'add' || request.kind === 'remove' || request.kind === 'resize' || request.kind === 'policy';

type Change =
  /** Admits blank nodes that have asked to join, or gives members another role. */
  | { readonly kind: 'add'; readonly nodeIds: readonly string[]; readonly role: MemberRole }
  /** `force`: also if they are running. */
  | { readonly kind: 'remove'; readonly nodeIds: readonly string[]; readonly force: boolean }
  /** Chooses who votes, so that there are this many voters. */
  | { readonly kind: 'resize'; readonly voters: number }
  /** Changes how the leader chooses voters by itself. What is undefined stays as it is. */
  | {
      readonly kind: 'policy';
      readonly hasAutoVoters: boolean | undefined;
      readonly replacesDead: boolean | undefined;
      readonly deadAfterMs: number | undefined;
    };

const nodeIds = nested(repeated(field.nodeId, 1, membersMax));

/** `call` is omitted here, because it is always the last cell. See `adminCells`. */
const requests = namedUnion<GeneralAdminRequest>({
  level: {},
  'need-level': { level: field.positive },
  tokens: { above: field.raisedToken, asksIfServesAll: omitted() },
  unseal: { restore: optional(nullable(field.nonce)) },
  restore: restorePartCodec,
  add: { nodeIds, role: field.oneOf(...memberRoles), call: omitted() },
  remove: { nodeIds, force: field.flag, call: omitted() },
  resize: { voters: field.between(1, membersMax), call: omitted() },
  policy: {
    hasAutoVoters: nullable(field.flag),
    replacesDead: nullable(field.flag),
    deadAfterMs: nullable(field.between(deadAfterMsMin, deadAfterMsMax)),
    call: omitted(),
  },
  leave: { nodeId: field.nodeId },
  'can-stop': { nodeId: field.nodeId },
  join: { nodeId: field.nodeId },
  transfer: {
    term: field.positive,
    to: nullable(field.nodeId),
    cutOff: optional(remaining(cutOffIn, cutOffCells)),
    call: omitted(),
  },
  'can-lead': remaining(leadQuestionIn, leadQuestionCells),
});

/** The last values of the messages that carry the request. */
export function adminCells(request: GeneralAdminRequest): readonly Cell[] {
  const call = 'call' in request ? request.call : undefined;
  return call === undefined ? requests.cells(request) : [...requests.cells(request), [call.id, call.since]];
}

/** Like `adminRequestOf`, for the request of another member. */
export function peerRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  const request = adminRequestOf(cells);
  return request?.kind === 'tokens' && request.above === 1 ? servesAllQuestion : request;
}

/** The inverse of `adminCells`; undefined for anything else. Values after the known ones are ignored. */
export function adminRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  const request = ownRequestOf(cells);
  const call = callIn(cells.at(-1));
  if (request === undefined || call === undefined) return request;
  return request.kind === 'transfer' || isChangeRequest(request) ? { ...request, call } : request;
}

function callIn(cell: unknown): CallIdentity | undefined {
  const [id, since]: readonly unknown[] = Array.isArray(cell) ? cell : [];
  return isRandomId(id) && (since === 0 || isPositive(since)) ? { id, since } : undefined;
}

function ownRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  try {
    return requests.read({ cells, at: 0 }, 'the request');
  } catch (error) {
    if (error instanceof FieldError) return undefined;
    throw error;
  }
}

function cutOffCells(cutOff: CutOffMember | undefined): readonly Cell[] {
  return cutOff === undefined ? [] : [cutOff.nodeId, cutOff.ms, ...(cutOff.term === undefined ? [] : [cutOff.term])];
}

/** Other values in this place are ignored, such as the identity of a call. */
function cutOffIn([nodeId, ms, term]: readonly unknown[]): CutOffMember | undefined {
  if (!isNodeId(nodeId) || !isPositive(ms)) return undefined;
  return isPositive(term) ? { nodeId, ms, term } : { nodeId, ms };
}

function leadQuestionCells({ mayAvoid, delayMax, without }: Omit<LeadQuestion, 'kind'>): readonly Cell[] {
  if (without !== undefined) return [mayAvoid, 'without', without];
  if (delayMax === undefined) return [mayAvoid];
  return typeof delayMax === 'string' ? [mayAvoid, delayMax] : [mayAvoid, delayMax.cause, delayMax.ms];
}

/** A cause that only a later version knows is ignored. */
function leadQuestionIn([first, name, value]: readonly unknown[]): Omit<LeadQuestion, 'kind'> {
  const mayAvoid = field.flag(first, 'its mayAvoid');
  if (name === 'without' && isNodeId(value)) return { mayAvoid, without: value };
  if (name === 'healthy' || name === 'steady') return { mayAvoid, delayMax: name };
  const cause = delayCauses.find((each) => each === name);
  return cause !== undefined && isPositive(value) ? { mayAvoid, delayMax: { cause, ms: value } } : { mayAvoid };
}

const isPositive = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value > 0;

const isRandomId = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);
