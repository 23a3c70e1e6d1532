import {
  type Configuration,
  type Core,
  type Input,
  incarnationOf,
  type MemberId,
  nodeIdOf,
  type ProposalAnswer,
} from '../../../raft/index.ts';
import type { MemberSettings } from '../../commands/index.ts';
import { type AdminOutcome, type AdminRequest, evenVotersWarning, type MemberRequest } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';
import type { Driver } from '../driver/driver.ts';
import type { RuntimeOptions } from '../options.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import { AddressWriter } from './address-writer.ts';
import { AutomaticMembers } from './automatic-members.ts';
import { LeaveRequests } from './leave-requests.ts';
import { type ChangeRequest, MemberChanges } from './member-changes.ts';
import { MemberProposals } from './member-proposals.ts';
import { Replacements } from './replacements.ts';
import { SilentMembers } from './silent-members.ts';
import { VoterKeeper } from './voter-keeper.ts';

type Done = (outcome: AdminOutcome) => void;

export interface MemberDutiesDeps {
  readonly options: RuntimeOptions;
  readonly core: Core;
  readonly driver: Driver;
  readonly members: PeerRegistry;
  readonly table: () => Table;
  /** An id for a proposal. */
  readonly takeId: () => number;
  /** Whether the founders are about to be recorded. */
  readonly awaitsFounders: () => boolean;
  readonly writeSettings: (settings: MemberSettings, done: Done) => void;
}

/** The duties of a leader that concern the members: it admits, removes and replaces them, and updates their addresses. */
export class MemberDuties {
  readonly #deps: MemberDutiesDeps;
  readonly #proposals: MemberProposals;
  readonly #silence: SilentMembers;
  readonly #replacements = new Replacements();
  readonly #changes: MemberChanges;
  readonly #leaves: LeaveRequests;
  readonly #voters: VoterKeeper;
  readonly #automatic: AutomaticMembers;
  readonly #addresses: AddressWriter;

  constructor(deps: MemberDutiesDeps) {
    const { core, options, members, table } = deps;
    const { logger, timings } = options;
    const { electionTimeout } = timings;
    const status = (): Core['status'] => core.status;
    const founders = (): Table['founders'] => table().founders;
    const joinRequestOf: PeerRegistry['joinRequestOf'] = (nodeId) => members.joinRequestOf(nodeId);
    this.#deps = deps;
    this.#proposals = new MemberProposals({
      status,
      founders,
      areVotersFixed: () => deps.awaitsFounders() || this.#changes.isWritingSettings,
      feed: (change) => this.#feed((id) => ({ kind: 'change-members', id, change })),
    });
    this.#silence = new SilentMembers({
      status,
      logger,
      electionTimeout,
      hasStarted: (member) => this.#hasStarted(member),
      isFleet: () => options.founders !== undefined,
    });
    const common = {
      status,
      founders,
      settings: (): MemberSettings => table().memberSettings,
      proposals: this.#proposals,
      silence: this.#silence,
      electionTimeout,
      logger,
    };
    this.#changes = new MemberChanges({
      ...common,
      joinRequestOf,
      writeSettings: deps.writeSettings,
      hasBeenMember: (nodeId) => table().views.runOf(nodeId) !== undefined,
    });
    this.#leaves = new LeaveRequests(common);
    this.#voters = new VoterKeeper(common);
    this.#automatic = new AutomaticMembers({
      ...common,
      joinRequestOf,
      hasFounders: options.founders !== undefined,
      isConnected: (member) => members.introductionOf(member) !== undefined,
      replace: (nodeId, done) => this.replace(nodeId, done),
    });
    this.#addresses = new AddressWriter({
      moved: () => members.moved(),
      hasStarted: (member) => this.#hasStarted(member),
      write: (member) => this.#feed((id) => ({ kind: 'update-address', id, member })),
    });
  }

  /** Call it only while this node leads. */
  replace(nodeId: string, done: Done): void {
    const { core, members, driver, options, takeId } = this.#deps;
    const id = takeId();
    const isConnected = (member: MemberId): boolean => members.provenProcess(member) !== undefined;
    const joinRequest = members.joinRequestOf(nodeId);
    const context = { configuration: core.configuration, joinRequest, isConnected, id, now: options.clock.now() };
    const change = this.#replacements.start(nodeId, context, done);
    if (change !== undefined) driver.feed({ kind: 'replace', id, ...change });
  }

  /** Call it only while this node leads. */
  administer(request: MemberRequest | Extract<AdminRequest, { readonly kind: 'join' }>, done: Done): void {
    const now = this.#deps.options.clock.now();
    if (request.kind === 'join') {
      const failure = this.#automatic.ask(request.nodeId, now);
      return done(failure === undefined ? { ok: true } : { ok: false, failure });
    }
    if (request.kind !== 'leave') return this.#change(request, now, done);
    this.#automatic.cancel(request.nodeId);
    this.#leaves.start(request.nodeId, now, done);
    this.#deps.driver.wake();
  }

  answered(answer: ProposalAnswer): void {
    this.#replacements.answered(answer);
    this.#proposals.answered(answer);
    this.#addresses.answered(answer);
  }

  /** Call it at the end of each turn, with the configuration that was applied last. */
  turnEnded(applied: Configuration, now: number): void {
    const { role, leads } = this.#deps.core;
    this.#replacements.settle(applied, role === 'leader', now);
    this.#leaves.turnEnded(now);
    this.#changes.turnEnded(leads, now);
  }

  /** Call it once per heartbeat interval. */
  sweep(now: number): void {
    const { core, options } = this.#deps;
    this.#silence.sweep(now);
    this.#replacements.sweep(core.status, options.timings, now);
    this.#leaves.sweep();
    // Only one proposal can be open. A request that is refused again and again would keep out those that are made only here,
    // so it comes after them. It also goes on at the end of each turn.
    this.#voters.sweep(now);
    this.#automatic.sweep(now);
    this.#changes.sweep(now);
    this.#addresses.sweep(core.status, now);
  }

  /** Fails the requests that are under way. */
  stop(): void {
    this.#replacements.close();
    this.#leaves.close();
    this.#changes.close();
  }

  #hasStarted(member: MemberId): boolean {
    const { views } = this.#deps.table();
    const nodeId = nodeIdOf(member);
    return views.runOf(nodeId)?.incarnation === incarnationOf(member) || !views.canRecordStartOf(nodeId);
  }

  /** Warns if the request has left an even number of voters. */
  #change(request: ChangeRequest, now: number, done: Done): void {
    const { core, options } = this.#deps;
    const before = core.configuration.voters.length;
    this.#changes.start(request, now, (outcome) => {
      const { length } = core.configuration.voters;
      const warning = outcome.ok && length !== before ? evenVotersWarning(length) : undefined;
      if (warning !== undefined) options.logger.warn({ voters: length }, warning);
      done(outcome);
    });
  }

  /** Passes a request to the core. Returns the id of its answer. */
  #feed(input: (id: number) => Input): number {
    const id = this.#deps.takeId();
    this.#deps.driver.feed(input(id));
    return id;
  }
}
