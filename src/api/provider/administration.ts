import { isNodeId, knownLevels, type RestorePart, raisedTokenMax } from '../../commands/index.ts';
import { ConnectionError, OverloadedError, outOfRange, WrongClusterError, wrongType } from '../../errors.ts';
import {
  type AdminOutcome,
  type AdminRequest,
  type CallIdentity,
  type ChangeRequest,
  deadAfterMsMax,
  deadAfterMsMin,
  errorFor,
  type Failure,
  type FailureCode,
  failureBehind,
  type Gateway,
  isChangeRequest,
  type MemberRole,
  membersMax,
  type NodeStatus,
  upgradePending,
  withOutage,
} from '../../gateway/index.ts';
import { type Clock, sleep } from '../../platform/index.ts';
import { checkKeys, checkWhole, type SignalOptions } from '../arguments.ts';

/** Options of `raiseTokens`. */
export interface RaiseTokensOptions extends SignalOptions {
  /** The highest fencing token that must not be granted again. */
  readonly above: number;
}

/** Options of `addMember`. */
export interface AddMemberOptions extends SignalOptions {
  /** The new member replicates the lock table and serves clients, but never votes. Default false. */
  readonly observer?: boolean | undefined;
  /** The new member votes only when it is needed: see `setMemberPolicy`. Default false. */
  readonly standby?: boolean | undefined;
}

/** How the leader chooses voters by itself. It replaces voters or adds some; only a fleet also shrinks. See docs/administration.md#members. */
export interface MemberPolicy {
  /**
   * `auto`: the cluster has one voter with up to two members, three with up to four, and then five. `manual`, the
   * default: every new member votes, unless it was added as `standby` or `observer`.
   */
  readonly voters?: 'auto' | 'manual' | undefined;
  /** Gives the vote of a voter that is silent for `deadAfter` to a standby. Default false. */
  readonly replaceDead?: boolean | undefined;
  /** Milliseconds, from a minute to 30 days. Default 600,000, which is 10 minutes. */
  readonly deadAfter?: number | undefined;
}

/** Options of `removeMember`. */
export interface RemoveMemberOptions extends SignalOptions {
  /** Also removes a node that is running. Default false. */
  readonly force?: boolean | undefined;
}

/** One member of the cluster. */
export interface ClusterMember {
  /** The node id. */
  readonly id: string;
  /** `host:port`. */
  readonly address: string;
  /** A `standby` votes when it is needed, and an `observer` never. New members are standbys until they are up to date. */
  readonly role: 'leader' | MemberRole;
  /** Log entries that the member does not have yet. Known only to the leader. */
  readonly behind: number | undefined;
  /** Milliseconds since the leader last heard from the member. Known only to the leader. */
  readonly silentMs: number | undefined;
}

/** The members in the status of a node. */
export function membersIn({ leader, members }: NodeStatus): readonly ClusterMember[] {
  const newest = Math.max(0, ...members.map(({ matchIndex = 0 }) => matchIndex));
  return members.map(({ id, address, voter, observer, matchIndex, silentMs }) => ({
    id,
    address,
    role: id === leader ? 'leader' : voter ? 'voter' : observer === true ? 'observer' : 'standby',
    behind: matchIndex === undefined ? undefined : newest - matchIndex,
    silentMs,
  }));
}

/**
 * Throws if the members support different levels, or if that is unknown and the leader would not find out. A leader of an earlier
 * release reports success at its own highest level, without a look at the members.
 */
export function assertSameLevels({ members, leader, level = 0 }: NodeStatus): void {
  const highest = Math.max(...members.map(({ levels }) => levels?.max ?? 0));
  const below = members
    .filter(({ levels }) => levels === undefined || levels.max < highest)
    .map(({ id, levels }) => ({ nodeId: id, isConnected: levels !== undefined }));
  if (below.some(({ isConnected }) => isConnected))
    throw errorFor(upgradePending(highest, below), { outcome: 'not-applied' });
  const reachable = members.find(({ id }) => id === leader)?.levels?.max ?? level;
  if (below.length === 0 || reachable >= knownLevels.max) return;
  throw errorFor(upgradePending(knownLevels.max, below), { outcome: 'not-applied' });
}

/** How long a request is repeated that finds no leader, and how often, in milliseconds. */
const leaderlessMsMax = 10_000;
const againMs = 100;

/** How long a change that was interrupted waits for those of others, in milliseconds. The leader allows one that long. */
const turnMsMax = 600_000;

/** Failures before which the leader has changed nothing, unless it says so. */
const harmless: ReadonlySet<FailureCode> = new Set(['UPGRADE_PENDING', 'NOT_READY', 'OVERLOADED', 'INVALID_ARGUMENT']);

export interface AdministrationDeps {
  readonly gateway: Gateway;
  readonly clock: Clock;
  /** Aborts when the call has settled, for example because it was cancelled. Nothing is sent after that. */
  readonly ended: AbortSignal;
  /** Resolves when the connection or the leader changes. */
  readonly nextRoute: () => Promise<void>;
  /** 128 random bits in hex. */
  readonly newId: () => string;
}

/** Sends the requests of one call that changes the cluster itself. */
export class Administration {
  readonly #gateway: Gateway;
  readonly #clock: Clock;
  readonly #ended: AbortSignal;
  readonly #nextRoute: () => Promise<void>;
  readonly #newId: () => string;
  /** Set once a request with an identity may have acted. Until then, each request has a new one, from the latest view. */
  #begun: CallIdentity | undefined;
  /** The cluster that a call with an identity means: the first that this process knew of. */
  #clusterId: string | undefined;
  #mayHaveEffect = false;

  constructor({ gateway, clock, ended, nextRoute, newId }: AdministrationDeps) {
    this.#gateway = gateway;
    this.#clock = clock;
    this.#ended = ended;
    this.#nextRoute = nextRoute;
    this.#newId = newId;
  }

  /** Whether a request of this call was applied, or may be. A later refusal does not undo that. */
  get mayHaveEffect(): boolean {
    return this.#mayHaveEffect;
  }

  /** Throws if the call has ended. */
  assertWanted(): void {
    this.#ended.throwIfAborted();
  }

  /** Resolves after `ms` milliseconds. Rejects as soon as the call has ended. */
  pause(ms: number): Promise<void> {
    return sleep(this.#clock, ms, this.#ended);
  }

  /** Waits for a node that has not caught up yet, as long as a request looks for a leader. */
  async awaitLeader(catchingUp: Promise<void>, outage: () => Failure | undefined): Promise<void> {
    const isLate = await Promise.race([catchingUp.then(() => false), this.pause(leaderlessMsMax).then(() => true)]);
    if (!isLate) return;
    const text = withOutage('this node has not caught up with its cluster yet', outage());
    throw new ConnectionError(text, { outcome: 'not-applied' });
  }

  async replace(nodeId: string): Promise<void> {
    if (typeof nodeId !== 'string') throw wrongType('replace(nodeId): nodeId must be a string');
    if (!isNodeId(nodeId)) throw outOfRange('replace(nodeId): a node id has 1 to 64 characters of A-Z a-z 0-9 . _ -');
    await this.#ask({ kind: 'replace', nodeId });
  }

  async raiseTokens(options: RaiseTokensOptions): Promise<void> {
    checkKeys(options, ['above', 'signal'], 'raiseTokens');
    const above = checkWhole(options.above, 'raiseTokens({ above }): above', 1);
    if (above > raisedTokenMax) throw outOfRange(`raiseTokens({ above }): above must be at most 2^52, not ${above}`);
    await this.#repeat({ kind: 'tokens', above });
  }

  raiseLevel(): Promise<void> {
    return this.#repeat({ kind: 'level' });
  }

  /** `restore`: the id of the restore that has ended with this. */
  unseal(restore?: string): Promise<void> {
    return this.#repeat({ kind: 'unseal', restore });
  }

  restorePart(part: RestorePart): Promise<void> {
    return this.#repeat(part);
  }

  async addMembers(nodeIds: string | readonly string[], options: AddMemberOptions): Promise<void> {
    checkKeys(options, ['observer', 'standby', 'signal'], 'addMember');
    const isObserver = checkFlag(options.observer, 'addMember({ observer })');
    const isStandby = checkFlag(options.standby, 'addMember({ standby })');
    if (isObserver && isStandby) throw wrongType('addMember: a member is either an observer or a standby');
    const role = isObserver ? 'observer' : isStandby ? 'standby' : 'voter';
    await this.#change({ kind: 'add', nodeIds: checkNodeIds(nodeIds, 'addMember'), role });
  }

  async removeMembers(nodeIds: string | readonly string[], options: RemoveMemberOptions): Promise<void> {
    checkKeys(options, ['force', 'signal'], 'removeMember');
    const force = checkFlag(options.force, 'removeMember({ force })');
    await this.#change({ kind: 'remove', nodeIds: checkNodeIds(nodeIds, 'removeMember'), force });
  }

  async resizeMembers(voters: number): Promise<void> {
    const count = checkWhole(voters, 'resizeMembers(voters): voters', 1);
    if (count > membersMax) throw outOfRange(`resizeMembers(voters): at most ${membersMax}, not ${count}`);
    await this.#change({ kind: 'resize', voters: count });
  }

  async setPolicy(policy: MemberPolicy): Promise<void> {
    checkKeys(policy, ['voters', 'replaceDead', 'deadAfter'], 'setMemberPolicy');
    const { voters, replaceDead, deadAfter } = policy;
    if (voters !== undefined && voters !== 'auto' && voters !== 'manual') {
      throw wrongType("setMemberPolicy({ voters }) must be 'auto' or 'manual'");
    }
    const replacesDead =
      replaceDead === undefined ? undefined : checkFlag(replaceDead, 'setMemberPolicy({ replaceDead })');
    const deadAfterMs =
      deadAfter === undefined
        ? undefined
        : checkWhole(deadAfter, 'setMemberPolicy({ deadAfter }): deadAfter', deadAfterMsMin);
    if (deadAfterMs !== undefined && deadAfterMs > deadAfterMsMax) {
      throw outOfRange(`setMemberPolicy({ deadAfter }): at most ${deadAfterMsMax}, not ${deadAfterMs}`);
    }
    await this.#change({ kind: 'policy', hasAutoVoters: voters && voters === 'auto', replacesDead, deadAfterMs });
  }

  /**
   * Resolves with the node id of the new leader. A transfer ends with an election that any voter may win, so only the status
   * tells whether it has succeeded.
   */
  async transferLeader(to: string | undefined, status: () => Promise<NodeStatus>): Promise<string> {
    if (to !== undefined && !isNodeId(to)) {
      throw wrongType('transferLeader(nodeId): expected a node id of 1 to 64 characters of A-Z a-z 0-9 . _ -');
    }
    const until = this.#clock.now() + leaderlessMsMax;
    let former: string | undefined;
    for (;;) {
      const { leader, term } = await status();
      this.#assertSameCluster();
      former ??= leader;
      if (leader !== undefined && (to === undefined ? leader !== former : leader === to)) return leader;
      if (this.#clock.now() >= until) throw notTransferred(leader);
      if (leader !== undefined) await this.#askOnce({ kind: 'transfer', term, to });
      await this.pause(againMs);
    }
  }

  /** Also resolves if the leader or the connection has changed, so that the outcome is unknown. */
  async #askOnce(request: AdminRequest): Promise<void> {
    try {
      await this.#ask(request);
    } catch (error) {
      if (!(error instanceof ConnectionError) && !this.#canBeginAgain(error)) throw error;
    }
  }

  /** Another administrator's change may have begun during an interruption. That must not end this one, so it waits for its turn. */
  async #change(request: ChangeRequest): Promise<void> {
    const until = this.#clock.now() + turnMsMax;
    for (;;) {
      try {
        return await this.#repeat(request);
      } catch (error) {
        const isPassing = this.#canBeginAgain(error) || (error instanceof OverloadedError && this.#mayHaveEffect);
        if (!isPassing || this.#clock.now() >= until) throw error;
      }
      await this.pause(againMs);
    }
  }

  /** Whether the request was refused only because this process had not heard of the latest changes. */
  #canBeginAgain(error: unknown): boolean {
    return failureBehind(error)?.kind === 'outdated' && this.#begun === undefined;
  }

  /** Another cluster knows nothing of the call, and has other members. */
  #assertSameCluster(): void {
    if (this.#clusterId === undefined || this.#clusterId === this.#gateway.clusterId) return;
    const text =
      'a new cluster has taken the place of the one that was to be changed: see "holdfast members", and try again';
    throw new WrongClusterError(text, { outcome: 'not-applied' });
  }

  /** Repeats the request while the leader or the connection changes. It must do no harm if it arrives several times. */
  async #repeat(request: AdminRequest): Promise<void> {
    let failingSince = this.#clock.now();
    for (;;) {
      const [startedAt, rerouted] = [this.#clock.now(), this.#nextRoute()];
      try {
        return await this.#ask(request);
      } catch (error) {
        // A leader that worked on the request until it stepped down begins a new search.
        if (this.#clock.now() - startedAt > leaderlessMsMax / 2) failingSince = this.#clock.now();
        if (!(error instanceof ConnectionError) || this.#clock.now() - failingSince >= leaderlessMsMax) throw error;
      }
      await Promise.race([rerouted, this.pause(againMs)]);
    }
  }

  async #ask(request: AdminRequest): Promise<void> {
    this.assertWanted();
    this.#assertSameCluster();
    const { clusterId, lastChangeIndex: since = 0 } = this.#gateway;
    const needsIdentity = request.kind === 'transfer' || isChangeRequest(request);
    const call = needsIdentity ? (this.#begun ?? { id: this.#newId(), since }) : undefined;
    if (needsIdentity) this.#clusterId ??= clusterId;
    const sent = needsIdentity ? { ...request, call } : request;
    const outcome = await new Promise<AdminOutcome>((resolve) => this.#gateway.administer(sent, resolve));
    const isHarmless = !outcome.ok && harmless.has(outcome.failure.code) && outcome.failure.kind !== 'partly-done';
    this.#mayHaveEffect ||= !isHarmless;
    const mayHaveActed = !isHarmless && (outcome.ok || outcome.failure.isUnsent !== true);
    if (call !== undefined && mayHaveActed) this.#begun ??= call;
    if (!outcome.ok) throw errorFor(outcome.failure, { outcome: isHarmless ? 'not-applied' : 'unknown' });
  }
}

function notTransferred(leader: string | undefined): ConnectionError {
  const found = leader === undefined ? 'the cluster has no leader' : `${leader} leads the cluster`;
  const text = `leadership was not transferred within ${leaderlessMsMax} ms, and ${found}: see "holdfast status"`;
  return new ConnectionError(text, { outcome: 'unknown' });
}

function checkFlag(value: unknown, what: string): boolean {
  if (value === undefined || typeof value === 'boolean') return value ?? false;
  throw wrongType(`${what} must be true or false`);
}

function checkNodeIds(given: string | readonly string[], what: string): readonly string[] {
  const nodeIds: readonly unknown[] = Array.isArray(given) ? [...given] : [given];
  if (nodeIds.length === 0 || !nodeIds.every(isNodeId))
    throw wrongType(`${what}(nodeId): expected a node id of 1 to 64 characters of A-Z a-z 0-9 . _ -, or several`);
  const twice = nodeIds.find((nodeId, at) => nodeIds.indexOf(nodeId) !== at);
  if (twice !== undefined) throw wrongType(`${what}(nodeId): ${twice} is named twice`);
  if (nodeIds.length > membersMax)
    throw outOfRange(`${what}(nodeId): at most ${membersMax} nodes, not ${nodeIds.length}`);
  return nodeIds.map(String).sort();
}
