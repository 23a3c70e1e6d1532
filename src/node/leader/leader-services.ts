import type { Configuration, Core, CoreStatus, MemberId, ProposalAnswer, Term } from '../../../raft/index.ts';
import {
  type Command,
  type CommandFilter,
  type Founders,
  knownLevels,
  type TableEvent,
  tokenFloor,
} from '../../commands/index.ts';
import type { AdminOutcome, AdminRequest, LeadQuestion } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import { ClusterBeginnings } from '../bootstrap/bootstrap.ts';
import type { Driver } from '../driver/driver.ts';
import { membersBelow } from '../levels/level-support.ts';
import { RaiseRequests } from '../levels/levelled-changes.ts';
import { MemberDuties } from '../membership/member-duties.ts';
import type { RuntimeOptions } from '../options.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { PendingRequests } from '../requests/pending-requests.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import { isDiskLow, makesTableGrow } from '../status/disk-watch.ts';
import { EnqueueDelay } from './enqueue-delay.ts';
import { answerToLeadQuestion } from './fitness-to-lead.ts';
import { reportForce } from './forced-ends.ts';
import { LeaderTransfers } from './leader-transfers.ts';
import { LeadershipAvoidance } from './leadership-avoidance.ts';
import { LockDelayTimers } from './lock-delay-timers.ts';
import { LoopWatch } from './loop-watch.ts';
import { MaxHoldTimers } from './max-hold-timers.ts';
import { ProposalBatcher } from './proposal-batcher.ts';
import { SessionDeadlines } from './session-deadlines.ts';

export interface LeaderServicesDeps {
  readonly options: RuntimeOptions;
  readonly core: Core;
  readonly driver: Driver;
  readonly reads: ReadBarriers;
  readonly requests: PendingRequests;
  readonly members: PeerRegistry;
  readonly isFounder: boolean;
  readonly loggedFounders: Founders | undefined;
  readonly table: () => Table;
  readonly askMember: (member: MemberId, request: AdminRequest, done: (outcome: AdminOutcome) => void) => void;
}

/** The text must differ from that of release 0.2.0, which `ReturnWait` recognises by it. */
const notLeader: AdminOutcome = {
  ok: false,
  failure: { code: 'CONNECTION', text: 'this node does not lead: try again' },
};

/**
 * The duties of a leader: proposes commands, enforces the deadlines of sessions, holds and lock delays, changes the
 * members, and hands leadership on.
 */
export class LeaderServices {
  readonly proposals: ProposalBatcher;
  readonly deadlines: SessionDeadlines;
  readonly #deps: LeaderServicesDeps;
  readonly #clock: Clock;
  readonly #holdTimers: MaxHoldTimers;
  readonly #delayTimers: LockDelayTimers;
  readonly #members: MemberDuties;
  readonly #raises: RaiseRequests;
  readonly #beginnings: ClusterBeginnings;
  readonly #loopWatch: LoopWatch;
  readonly #transfers: LeaderTransfers;
  readonly #avoidance: LeadershipAvoidance | undefined;

  constructor(deps: LeaderServicesDeps) {
    const { core, options, table, reads, requests } = deps;
    this.#deps = deps;
    this.#clock = options.clock;
    this.proposals = this.#newBatcher();
    this.deadlines = new SessionDeadlines({
      table,
      clock: options.clock,
      reads,
      requests,
      stallMs: options.timings.electionTimeout / 2,
      serves: (session) => this.#beginnings.serves(session),
      expire: (session, version, refused) => this.#propose({ kind: 'expire', session, version }, refused),
    });
    this.#holdTimers = new MaxHoldTimers(table, (command, refused) => this.#propose(command, refused));
    this.#delayTimers = new LockDelayTimers(table, (command, refused) => this.#propose(command, refused));
    this.#raises = new RaiseRequests({
      table,
      levels: options.levels ?? knownLevels,
      below: (level) => membersBelow(level, core.configuration, deps.members),
      propose: (command, refused) => this.#propose(command, refused),
      firstToken: () => (options.hasTimedTokens === true ? tokenFloor(options.clock.wall()) : 0),
      wake: () => deps.driver.wake(),
    });
    this.#beginnings = new ClusterBeginnings({
      options,
      table,
      status: () => core.status,
      isFounder: deps.isFounder,
      boot: deps.members.boot,
      loggedFounders: deps.loggedFounders,
      askMember: deps.askMember,
      ask: (request, done) => this.#raises.start(request, this.#present, done),
    });
    this.#members = new MemberDuties({
      ...deps,
      takeId: () => this.proposals.takeId(),
      awaitsFounders: () => this.#beginnings.fixesVoters,
      writeSettings: (settings, done) => this.#raises.start({ kind: 'settings', settings }, this.#present, done),
    });
    this.#loopWatch = new LoopWatch(options, deps.driver);
    this.#transfers = new LeaderTransfers({
      status: () => core.status,
      electionTimeout: options.timings.electionTimeout,
      introductionOf: (member) => deps.members.introductionOf(member),
      askMember: deps.askMember,
      handTo: (to) => deps.driver.feed({ kind: 'transfer', to }),
    });
    this.#avoidance = options.avoidsLeadership === true ? this.#newAvoidance() : undefined;
  }

  /** See `ClusterBeginnings.awaitsSeal`. */
  get awaitsSeal(): boolean {
    return this.#beginnings.awaitsSeal;
  }

  /** Changes the cluster itself, if this node leads. */
  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    if (request.kind === 'can-lead') return done(this.#answerTo(request));
    const answer = this.#beginnings.answerTo(request);
    if (answer !== undefined) return done(answer);
    if (this.#deps.core.role !== 'leader') return done(notLeader);
    switch (request.kind) {
      case 'level':
      case 'tokens':
      case 'unseal':
      case 'restore':
        return this.#raises.start(request, this.#present, done);
      case 'transfer':
        return this.#transfers.request(
          request,
          { mayAvoid: this.#avoidance !== undefined, now: this.#clock.now() },
          done,
        );
      case 'replace':
        return this.#members.replace(request.nodeId, done);
      default:
        return this.#members.administer(request, done);
    }
  }

  /** Adds the commands of administrators to the proposals of this turn. */
  flush(now: number): void {
    this.#raises.propose(this.#deps.core, now);
  }

  answered(answer: ProposalAnswer): void {
    if (!this.proposals.answered(answer)) this.#members.answered(answer);
  }

  onEvent(event: TableEvent): void {
    if (event.kind === 'session-opened') this.deadlines.opened(event.session, event.ttlMs, this.#clock.now());
    if (event.kind === 'session-ended') this.deadlines.ended(event.session);
    this.#holdTimers.onEvent(event);
    this.#beginnings.onEvent(event);
    if (event.kind === 'delayed') this.#delayTimers.onEvent(event, this.#clock.now());
    if (this.#deps.core.leads) reportForce(event, this.#deps.options.logger);
  }

  executed(command: Command): void {
    this.#beginnings.executed(command);
    if (command.kind === 'expire') this.deadlines.expiryExecuted(command.session, this.#clock.now());
    if (command.kind === 'begun') this.#holdTimers.begun(command, this.#clock.now());
    if (command.kind === 'unseal') this.#holdTimers.restored(this.#clock.now());
  }

  /** Call it at the end of each turn, with the resulting state. */
  turnEnded(status: Pick<CoreStatus, 'role' | 'term' | 'leads'>, applied: Configuration, now: number): void {
    this.deadlines.lead(status.leads, now);
    this.#holdTimers.lead(status.leads, now);
    this.#delayTimers.lead(status.leads, now);
    this.#members.turnEnded(applied, now);
    this.#raises.turnEnded(status);
    this.#transfers.turnEnded(status, now);
    if (status.leads) this.#beginnings.lead();
  }

  /** Call it once per heartbeat interval. */
  sweep(now: number): void {
    this.deadlines.sweep(now);
    this.#holdTimers.sweep(now);
    this.#delayTimers.sweep(now);
    this.#raises.sweep();
    this.#beginnings.sweep(now);
    this.#members.sweep(now);
    this.#loopWatch.check(this.#deps.core.status, now);
    this.#avoidance?.sweep(this.#deps.core.status, now);
  }

  /** Fails the requests of administrators that are under way. */
  stop(): void {
    this.#members.stop();
    this.#raises.close();
    this.#transfers.close();
  }

  #answerTo(question: LeadQuestion): AdminOutcome {
    const { options, core, members, driver } = this.#deps;
    return answerToLeadQuestion(question, {
      options,
      status: core.status,
      isConnected: (member) => members.introductionOf(member) !== undefined,
      writeMs: driver.writeMs,
      hasJustReturned: this.#beginnings.hasJustReturned(this.#clock.now()),
    });
  }

  #newAvoidance(): LeadershipAvoidance {
    const { logger, timings } = this.#deps.options;
    return new LeadershipAvoidance({
      transfers: this.#transfers,
      electionTimeout: timings.electionTimeout,
      logger,
      isBeginning: () => this.#beginnings.opensNoSession,
    });
  }

  #newBatcher(): ProposalBatcher {
    const { core, options, requests, table, driver } = this.#deps;
    const enqueueDelay = new EnqueueDelay({
      clock: options.clock,
      delayMs: options.timings.enqueueDelay ?? 0,
      hasWaiters: (name) => table().views.hasWaiters(name),
      wake: () => driver.wake(),
    });
    return new ProposalBatcher({
      core,
      options,
      requests,
      enqueueDelay,
      level: () => table().level,
      refused: () => this.#refusedCommands(),
      delayed: () => this.#beginnings.delayed,
    });
  }

  #refusedCommands(): CommandFilter | undefined {
    const isLow = isDiskLow(this.#deps.options);
    const isSealed = this.#deps.table().isSealed || this.#beginnings.opensNoSession;
    if (!isLow && !isSealed) return undefined;
    return (command) => (isLow && makesTableGrow(command)) || (isSealed && command.kind === 'open');
  }

  get #present(): { readonly term: Term; readonly now: number } {
    return { term: this.#deps.core.term, now: this.#clock.now() };
  }

  #propose(command: Command, refused: () => void): void {
    this.proposals.add([command], (receipt) => {
      if (receipt !== 'accepted') refused();
    });
  }
}
