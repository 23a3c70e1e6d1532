import { FieldError, isNodeId, partCells, partField, type RestorePart, raisedTokenMax } from '../commands/index.ts';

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

/** Is the same in all requests of one call. Releases up to 0.7.0 neither send nor read it. */
export interface CallIdentity {
  /** 128 random bits in hex. */
  readonly id: string;
  /** The log index of the latest change that was known when the call was made. It shows whether the cluster may have forgotten the call. */
  readonly since: number;
}

interface Identified {
  readonly call?: CallIdentity | undefined;
}

/** The requests that travel in the message `admin`, which came with feature level 2. */
export type GeneralAdminRequest =
  RaiseRequest | SealRequest | MemberRequest | JoinRequest | TransferRequest | StopQuestion | LeadQuestion;

/**
 * Replaces a lost or quarantined node by the blank node with the same id that has asked to join. It travels in a message of
 * its own, which release 0.1.0 knows too.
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
  /** Set if it is no administrator that asks, but this member. Release 0.3.0 ignores it. */
  readonly cutOff?: CutOffMember;
}

/** A member that reaches a majority, but has had no leader for `ms`. */
export interface CutOffMember {
  readonly nodeId: string;
  readonly ms: number;
  /** Its term when it asked. The voter that passes the request on adds it, from release 0.8.0 on. */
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
   * delay will do. Release 0.3.0 ignores this.
   */
  readonly delayMax?: Delay | 'healthy' | 'steady';
  /**
   * In place of `delayMax`: the voter only has to stay, and to reach a majority without the node of this id. Releases up to
   * 0.4.0 ignore this.
   */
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
 * Asks a member whether it serves all sessions. It travels as a raise of the tokens above 1, which release 0.2.0 knows
 * too, and which changes nothing after the first grant.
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

type Cell = string | number | boolean | null | readonly (string | number)[];

/** The last values of the messages that carry the request. The identity of a call comes last, where earlier releases ignore it. */
export function adminCells(request: GeneralAdminRequest): readonly Cell[] {
  const call = 'call' in request ? request.call : undefined;
  return call === undefined ? ownCells(request) : [...ownCells(request), [call.id, call.since]];
}

const ownCells = (request: GeneralAdminRequest): readonly Cell[] => {
  switch (request.kind) {
    case 'level':
      return [request.kind];
    case 'need-level':
      return [request.kind, request.level];
    case 'tokens':
      return [request.kind, request.above];
    case 'unseal':
      return [request.kind, request.restore ?? null];
    case 'restore':
      return [request.kind, ...partCells(request)];
    case 'add':
      return [request.kind, request.nodeIds, request.role];
    case 'remove':
      return [request.kind, request.nodeIds, request.force];
    case 'resize':
      return [request.kind, request.voters];
    case 'policy':
      return [request.kind, request.hasAutoVoters ?? null, request.replacesDead ?? null, request.deadAfterMs ?? null];
    case 'leave':
    case 'can-stop':
    case 'join':
      return [request.kind, request.nodeId];
    case 'transfer':
      return [request.kind, request.term, request.to ?? null, ...cutOffCells(request)];
    case 'can-lead':
      return [request.kind, request.mayAvoid, ...criteriaCells(request)];
    default:
      return request satisfies never;
  }
};

/** Like `adminRequestOf`, for the request of another member. */
export function peerRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  const request = adminRequestOf(cells);
  return request?.kind === 'tokens' && request.above === 1 ? servesAllQuestion : request;
}

/** The inverse of `adminCells`; undefined for anything else. */
export function adminRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  const request = ownRequestOf(cells);
  const call = callIn(cells.at(-1));
  if (request === undefined || call === undefined) return request;
  return request.kind === 'transfer' || isChangeRequest(request) ? { ...request, call } : request;
}

function callIn(cell: unknown): CallIdentity | undefined {
  const [id, since]: readonly unknown[] = Array.isArray(cell) ? cell : [];
  return isRandomId(id) && (since === 0 || isWhole(since, Number.MAX_SAFE_INTEGER)) ? { id, since } : undefined;
}

function ownRequestOf(cells: readonly unknown[]): GeneralAdminRequest | undefined {
  const [kind, first, second, third, fourth, fifth] = cells;
  switch (kind) {
    case 'level':
      return { kind };
    case 'need-level':
      return isWhole(first, Number.MAX_SAFE_INTEGER) ? { kind, level: first } : undefined;
    case 'tokens':
      return isWhole(first, raisedTokenMax) ? { kind, above: first } : undefined;
    case 'unseal':
      if (first === null) return { kind };
      return isRandomId(first) ? { kind, restore: first } : undefined;
    case 'restore':
      return partIn(cells.slice(1));
    case 'add':
      return areNodeIds(first) && isRole(second) ? { kind, nodeIds: first, role: second } : undefined;
    case 'remove':
      return areNodeIds(first) && typeof second === 'boolean' ? { kind, nodeIds: first, force: second } : undefined;
    case 'resize':
      return isWhole(first, membersMax) ? { kind, voters: first } : undefined;
    case 'policy': {
      const areFlags = isFlagOrNull(first) && isFlagOrNull(second);
      if (!areFlags || (third !== null && !(isWhole(third, deadAfterMsMax) && third >= deadAfterMsMin)))
        return undefined;
      return {
        kind,
        hasAutoVoters: first ?? undefined,
        replacesDead: second ?? undefined,
        deadAfterMs: third ?? undefined,
      };
    }
    case 'leave':
    case 'can-stop':
    case 'join':
      return isNodeId(first) ? { kind, nodeId: first } : undefined;
    case 'transfer':
      if (!isWhole(first, Number.MAX_SAFE_INTEGER) || (second !== null && !isNodeId(second))) return undefined;
      return { kind, term: first, to: second ?? undefined, ...cutOffIn(third, fourth, fifth) };
    case 'can-lead':
      return typeof first === 'boolean' ? { kind, mayAvoid: first, ...criteriaIn(second, third) } : undefined;
    default:
      return undefined;
  }
}

const cutOffCells = ({ cutOff }: TransferRequest): readonly Cell[] =>
  cutOff === undefined ? [] : [cutOff.nodeId, cutOff.ms, ...(cutOff.term === undefined ? [] : [cutOff.term])];

function cutOffIn(nodeId: unknown, ms: unknown, term: unknown): Pick<TransferRequest, 'cutOff'> {
  if (!isNodeId(nodeId) || !isWhole(ms, Number.MAX_SAFE_INTEGER)) return {};
  return { cutOff: isWhole(term, Number.MAX_SAFE_INTEGER) ? { nodeId, ms, term } : { nodeId, ms } };
}

function criteriaCells({ delayMax, without }: LeadQuestion): readonly Cell[] {
  if (without !== undefined) return ['without', without];
  if (delayMax === undefined) return [];
  return typeof delayMax === 'string' ? [delayMax] : [delayMax.cause, delayMax.ms];
}

/** A cause that only a later version knows is ignored. */
function criteriaIn(name: unknown, value: unknown): Pick<LeadQuestion, 'delayMax' | 'without'> {
  if (name === 'without' && isNodeId(value)) return { without: value };
  if (name === 'healthy' || name === 'steady') return { delayMax: name };
  const cause = delayCauses.find((each) => each === name);
  return cause !== undefined && isWhole(value, Number.MAX_SAFE_INTEGER) ? { delayMax: { cause, ms: value } } : {};
}

function partIn(cells: readonly unknown[]): RestorePart | undefined {
  try {
    return partField(cells);
  } catch (error) {
    if (error instanceof FieldError) return undefined;
    throw error;
  }
}

const isWhole = (value: unknown, max: number): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value > 0 && value <= max;

const isRandomId = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);

const isFlagOrNull = (value: unknown): value is boolean | null => value === null || typeof value === 'boolean';

const isRole = (value: unknown): value is MemberRole => memberRoles.some((role) => role === value);

const areNodeIds = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.length > 0 && value.length <= membersMax && value.every(isNodeId);
