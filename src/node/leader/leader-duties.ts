import type { Core, Term } from '../../../raft/index.ts';
import type { Command, TableEvent } from '../../commands/index.ts';
import type {
  AdminOutcome,
  BeatHandler,
  GeneralAdminRequest,
  LeadQuestion,
  SessionHeartbeat,
} from '../../gateway/index.ts';
import type { Bootstrap } from '../bootstrap/bootstrap.ts';
import type { Duty, DutyDeps, LeadershipEnd } from '../duty.ts';
import type { Fitness } from '../fitness/fitness.ts';
import { LevelledChanges, type LevelledRequest } from '../levels/levelled-changes.ts';
import { type AddressPauses, AddressWriter } from '../membership/address-writer.ts';
import { AutomaticMembers } from '../membership/automatic-members.ts';
import { ChangeRecords } from '../membership/change-records.ts';
import { LeaveRequests } from '../membership/leave-requests.ts';
import { MemberChanges } from '../membership/member-changes.ts';
import { MemberProposals, type MembershipDeps, type ProposeChange } from '../membership/member-proposals.ts';
import type { Replacements } from '../membership/replacements.ts';
import { SilenceLog } from '../membership/silence-log.ts';
import { VoterKeeper } from '../membership/voter-keeper.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import { Absences, type AbsencesDeps } from '../presence/absences.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import { StopChecks, type StopChecksDeps } from '../voters/stop-checks.ts';
import { ExpiryLog } from './expiry-log.ts';
import { LeaderTransfers, type LeaderTransfersDeps } from './leader-transfers.ts';
import { LimitDeadlines, type LimitDeadlinesDeps } from './limit-deadlines.ts';
import { SessionDeadlines } from './session-deadlines.ts';

/** All of this outlives a term. */
export interface LeaderDutiesDeps
  extends DutyDeps,
    Pick<LimitDeadlinesDeps, 'limitClock'>,
    Pick<LeaderTransfersDeps, 'transferTo'>,
    Pick<StopChecksDeps, 'voters' | 'proposeEmpty'>,
    Pick<AbsencesDeps, 'connections' | 'sendPresence'> {
  readonly fitness: Fitness;
  readonly core: Pick<Core, 'term' | 'leads'>;
  readonly reads: ReadBarriers;
  readonly members: PeerRegistry;
  readonly bootstrap: Bootstrap;
  readonly replacements: Replacements;
  readonly addressPauses: AddressPauses;
  readonly proposeChange: ProposeChange;
}

/** The requests that a duty executes. */
export type DutyRequest = Exclude<GeneralAdminRequest, LeadQuestion> | LevelledRequest;

/** One term in which this node leads, from its election until it steps down. Creates the duties, calls and closes them. */
export class LeaderDuties {
  readonly term: Term;
  readonly transfers: LeaderTransfers;
  readonly absences: Absences;
  readonly limits: LimitDeadlines;
  readonly #deps: LeaderDutiesDeps;
  readonly #deadlines: SessionDeadlines;
  readonly #levelled: LevelledChanges;
  readonly #leaves: LeaveRequests;
  readonly #keeper: VoterKeeper;
  readonly #automatic: AutomaticMembers;
  readonly #changes: MemberChanges;
  readonly #stopChecks: StopChecks;
  readonly #duties: readonly Duty[];
  /** For the methods that are called often: the duties that have them. Undefined until this leader has caught up. */
  #having: Readonly<Record<'flush' | 'onEvent' | 'executed' | 'turnEnded', readonly Duty[]>> | undefined;

  constructor(deps: LeaderDutiesDeps) {
    const { bootstrap, table, health } = deps;
    health.elected();
    const records = new ChangeRecords(deps, (id) => this.#changes.hasMoreToDo(id));
    const areVotersFixed = (): boolean => bootstrap.fixesVoters || this.#changes.isWritingSettings;
    const membership: MembershipDeps = {
      ...deps,
      settings: () => table().memberSettings,
      founders: () => table().founders,
      proposals: new MemberProposals(deps, records, areVotersFixed),
    };
    this.#deps = deps;
    this.term = deps.core.term;
    this.transfers = new LeaderTransfers(deps, records);
    this.#deadlines = new SessionDeadlines({
      sweepIntervalMs: deps.options.timings.heartbeatIntervalMs,
      ...deps,
      serves: (session) => bootstrap.serves(session),
    });
    this.absences = new Absences(deps);
    const { timeLimitsPerRead, timeLimitsPerStep } = deps.options.limits;
    this.limits = new LimitDeadlines({ ...deps, timeLimitsPerRead, timeLimitsPerStep });
    this.#levelled = new LevelledChanges(deps);
    this.#leaves = new LeaveRequests(membership);
    this.#keeper = new VoterKeeper(membership);
    this.#automatic = new AutomaticMembers(membership, deps.replacements);
    this.#changes = new MemberChanges(membership, this.#levelled, records);
    this.#stopChecks = new StopChecks(deps);
    // Duties are called in this order, and closed in the reverse order.
    this.#duties = [
      this.#deadlines,
      new ExpiryLog({ ...deps, silentMsOf: (session) => this.#deadlines.silentMsOf(session) }),
      this.limits,
      // Before the duties that ask it.
      health,
      new SilenceLog(deps),
      this.absences,
      records,
      this.#leaves,
      this.#keeper,
      this.#automatic,
      // Only one change of members can be proposed at a time. An administrator's request that is refused again and again
      // would keep out the automatic changes, so it comes after them.
      this.#changes,
      new AddressWriter(membership, deps.addressPauses),
      // Closed before `MemberChanges`, which may wait for its answer.
      this.#levelled,
      this.transfers,
      this.#stopChecks,
    ];
  }

  /** Also while this leader catches up. */
  administer(request: DutyRequest, done: (outcome: AdminOutcome) => void): void {
    const now = this.#deps.clock.now();
    switch (request.kind) {
      case 'need-level':
      case 'level':
      case 'tokens':
      case 'seal':
      case 'unseal':
      case 'restore':
      case 'founders':
      case 'settings':
        return this.#levelled.start(request, done);
      case 'add':
      case 'remove':
      case 'resize':
      case 'policy':
        return this.#changes.start(request, now, done);
      case 'join': {
        const failure = this.#automatic.ask(request.nodeId, now);
        return done(failure === undefined ? { ok: true } : { ok: false, failure });
      }
      case 'leave':
        this.#automatic.cancel(request.nodeId);
        this.#leaves.start(request.nodeId, now, done);
        return this.#deps.wake();
      case 'can-stop':
        return this.#stopChecks.start(request.nodeId, now, done);
      case 'transfer':
        this.#keeper.beforeTransfer(now);
        return this.transfers.request(request, now, done);
      default:
        request satisfies never;
    }
  }

  /** See `LeaderTransfers.resign`. */
  resign(askMs: number): void {
    this.#keeper.beforeTransfer(this.#deps.clock.now());
    this.transfers.resign(askMs);
  }

  /** While this leader catches up, heartbeats wait: their round begins in `flush`. */
  beat(beats: readonly SessionHeartbeat[], handler: BeatHandler): void {
    this.#deadlines.beat(beats, (acknowledged) => {
      this.absences.beatsAcknowledged(acknowledged);
      handler(acknowledged);
    });
  }

  flush(now: number): void {
    // The core may have stepped down earlier in this turn. The duties are closed only at its end.
    if (this.#having === undefined || !this.#deps.core.leads) return;
    for (const duty of this.#having.flush) duty.flush?.(now);
  }

  onEvent(event: TableEvent): void {
    if (this.#having !== undefined) for (const duty of this.#having.onEvent) duty.onEvent?.(event);
  }

  executed(command: Command): void {
    if (this.#having !== undefined) for (const duty of this.#having.executed) duty.executed?.(command);
  }

  turnEnded(now: number): void {
    if (this.#having === undefined && this.#deps.core.leads) this.#caughtUp(now);
    if (this.#having === undefined) for (const duty of this.#duties) duty.catchingUp?.(now);
    else for (const duty of this.#having.turnEnded) duty.turnEnded?.(now);
  }

  sweep(now: number): void {
    if (this.#having !== undefined) for (const duty of this.#duties) duty.sweep?.(now);
  }

  close(end: LeadershipEnd): void {
    this.#having = undefined;
    for (const duty of this.#duties.toReversed()) duty.close?.(end);
  }

  #caughtUp(now: number): void {
    const having = (method: keyof Duty): readonly Duty[] => this.#duties.filter((duty) => method in duty);
    this.#having = {
      flush: having('flush'),
      onEvent: having('onEvent'),
      executed: having('executed'),
      turnEnded: having('turnEnded'),
    };
    for (const duty of this.#duties) duty.caughtUp?.(now);
  }
}
