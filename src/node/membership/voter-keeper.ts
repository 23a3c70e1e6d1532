import {
  type Configuration,
  type Member,
  type MemberChange,
  type MemberId,
  nodeIdOf,
  waitingLearner,
} from '../../../raft/index.ts';
import type { Duty } from '../duty.ts';
import { votersFor } from './change-goals.ts';
import { areEnoughFounders, chooseVoters, fleetVotersMin, isFounder, votersMax } from './founder-rule.ts';
import type { MembershipDeps } from './member-proposals.ts';
import { byPreference, namesOf, readyStandbysIn, setVoters, type View } from './member-view.ts';
import { withoutSilentOthers } from './silent-others.ts';
import { StoppingVoters } from './stopping-voters.ts';

/** The shortest time between two changes, and between an election and the first one, in milliseconds. */
const pauseMs = 60_000;

/** The same for a cluster that its processes join by themselves. It grows and heals while they start. */
const automaticPauseMs = 5_000;

/** The pause after the core has refused a change, in milliseconds. It leaves room for other changes, which may help. */
const retryMs = 1_000;

interface Plan {
  readonly change: MemberChange;
  /** For the log. */
  readonly reason: string;
}

/**
 * The changes of voters that a leader makes by itself. It lists the useful ones, the most urgent first, and makes the first
 * that the rules allow.
 *
 * Without founders, the number of voters never falls: a cluster that shrank while nodes were down could end with one node
 * that decides alone, and only an administrator could make it grow again.
 */
export class VoterKeeper implements Duty {
  readonly #deps: MembershipDeps;
  readonly #stopping: StoppingVoters;
  /** When this node began to lead, or last changed the voters. */
  #changedAt: number | undefined;
  #retryAt = 0;
  /** How far the learner of a replacement has come, and when. */
  #newcomer: { readonly id: MemberId; readonly match: number; readonly at: number } | undefined;

  constructor(deps: MembershipDeps) {
    this.#deps = deps;
    this.#stopping = new StoppingVoters(deps);
  }

  sweep(now: number): void {
    const { status, proposals, founders } = this.#deps;
    this.#changedAt ??= now;
    if (!proposals.isIdle) return;
    // Outside a fleet, each change needs a member that does not vote yet.
    if (founders() === undefined && status().configuration.learners.length === 0) {
      this.#newcomer = undefined;
      return;
    }
    const view: View = { ...status(), now };
    const waiting = waitingLearner(view.configuration);
    if (waiting !== undefined) return this.#watchReplacement(waiting, view);
    this.#newcomer = undefined;
    if (now < this.#retryAt) return;
    const hasPaused = now - this.#changedAt >= (founders() === undefined ? pauseMs : automaticPauseMs);
    this.#proposeFirst(this.#plans(view, hasPaused), now);
  }

  /**
   * Call it before this leader transfers leadership. If it stops, it takes the votes of silent voters now, because its successor
   * would first have to listen to them. The core completes that change before the transfer.
   */
  beforeTransfer(now: number): void {
    const { status, settings } = this.#deps;
    if (!this.#isStoppingInGoodHealth) return;
    const view: View = { ...status(), now };
    this.#proposeFirst(this.#withoutSilentOthers(view, readyStandbysIn(view, settings())), now);
  }

  /** A change would delay the transfer of a sick leader. */
  get #isStoppingInGoodHealth(): boolean {
    const { fitness } = this.#deps;
    return fitness.isStopping && fitness.sickness === undefined;
  }

  #proposeFirst(plans: Iterable<Plan>, now: number): void {
    const { proposals, logger } = this.#deps;
    for (const { change, reason } of plans) {
      const proposed = proposals.propose(change, (answer) => {
        if (answer.kind !== 'accepted') {
          this.#retryAt = now + retryMs;
          return;
        }
        this.#changedAt = now;
        logger.info({ index: answer.index }, reason);
      });
      if (typeof proposed === 'string') return;
    }
  }

  /** No other change can begin during a replacement, so one is given up if its new node has ended or cannot write. */
  #watchReplacement({ id }: Member, { progress, now }: View): void {
    const { settings, health, proposals, logger } = this.#deps;
    const { match = 0, mode } = progress.find((peer) => peer.id === id) ?? {};
    if (this.#newcomer?.id !== id || this.#newcomer.match !== match || mode === 'snapshot') {
      this.#newcomer = { id, match, at: now };
    }
    const stuckMs = Math.max(health.of(id).silentMs(now), now - this.#newcomer.at);
    if (stuckMs < settings().deadAfterMs) return;
    proposals.propose({ kind: 'remove-learner', member: id }, (answer) => {
      const text = `the replacement of ${nodeIdOf(id)} was abandoned: its new node has made no progress for ${seconds(stuckMs)}`;
      if (answer.kind === 'accepted') logger.warn({ index: answer.index }, text);
    });
  }

  *#plans(view: View, hasPaused: boolean): Generator<Plan> {
    const standbys = readyStandbysIn(view, this.#deps.settings());
    yield* this.#withoutSilentOthers(view, standbys);
    if (!hasPaused) return;
    yield* this.#onlyFounders(view, standbys);
    yield* this.#majorityForFounders(view, standbys);
    yield* this.#withoutDeadVoter(view, standbys);
    yield* this.#growth(view.configuration.voters, standbys);
  }

  /**
   * Silent voters that are not founders must not make a fleet weaker than its founders alone. If the next stop would end the
   * majority, or a voter is about to stop, they all lose their votes in one change.
   */
  *#withoutSilentOthers(view: View, standbys: readonly Member[]): Generator<Plan> {
    const { voters, silent } = withoutSilentOthers({ voters: view.configuration.voters, standbys }, view, this.#deps);
    if (silent.length === 0) return;
    const urgency = this.#urgency(view);
    if (urgency === undefined) return this.#stopping.ask(view.configuration.voters);
    const why = `${urgency} while ${namesOf(silent)} did not answer`;
    yield { change: setVoters(voters, silent), reason: `the voters are ${namesOf(voters)} now: ${why}` };
  }

  /** Why the fleet cannot wait for silent voters; undefined if it can. */
  #urgency(view: View): string | undefined {
    if (!this.#canSpareVoter(view)) return 'no voter could be spared';
    const { self, configuration, now } = view;
    const stopping = this.#isStoppingInGoodHealth ? self : this.#stopping.findIn(configuration.voters, now)?.id;
    return stopping && `${nodeIdOf(stopping)} was about to stop`;
  }

  /** Whether a majority is left if one more voter stops. One that is stopping closes its connections before it is silent. */
  #canSpareVoter({ configuration: { voters }, now }: View): boolean {
    const peers = voters.map(({ id }) => this.#deps.health.of(id));
    const running = peers.filter((peer) => !peer.isSilent(now) && peer.isReachable);
    return running.length - 1 > voters.length / 2;
  }

  /** Converts a fleet to the option `onlyFoundersVote`. It waits for founders that are away, whom the others stand in for. */
  *#onlyFounders({ configuration: { voters }, progress, self }: View, standbys: readonly Member[]): Generator<Plan> {
    const founders = this.#deps.founders();
    if (founders === undefined || this.#deps.options.onlyFoundersVote !== true) return;
    if (voters.every((voter) => isFounder(voter, founders))) return;
    const chosen = [...voters, ...standbys].filter((member) => isFounder(member, founders));
    const isReady = ({ id }: Member): boolean => id === self || progress.some((peer) => peer.id === id && peer.mayVote);
    if (chosen.length < fleetVotersMin || !chosen.every(isReady)) return;
    yield { change: setVoters(chosen), reason: `the voters are ${namesOf(chosen)} now: only founders vote` };
  }

  /** A configuration that release 0.2.0 has stored can give too many votes to other members. As many voters stay as possible. */
  *#majorityForFounders(view: View, standbys: readonly Member[]): Generator<Plan> {
    const founders = this.#deps.founders();
    const { voters } = view.configuration;
    if (areEnoughFounders(voters, founders)) return;
    const candidates = [...byPreference(voters, view, this.#deps.health), ...standbys];
    for (let count = voters.length; count > 0; count -= 1) {
      const chosen = chooseVoters(candidates, count, founders);
      yield { change: setVoters(chosen), reason: `the voters are ${namesOf(chosen)} now: too few were founders` };
    }
  }

  /**
   * A standby takes the vote. In a fleet without one, the voter leaves unless it is a founder: its name may never return, and
   * each dead voter is a failure that the others can no longer survive. The fleet grows again when a process joins.
   */
  *#withoutDeadVoter({ configuration: { voters }, now }: View, standbys: readonly Member[]): Generator<Plan> {
    const { hasAutoVoters, replacesDead, deadAfterMs } = this.#deps.settings();
    const founders = this.#deps.founders();
    for (const dead of replacesDead ? voters : []) {
      const silentMs = this.#deps.health.of(dead.id).silentMs(now);
      if (silentMs < deadAfterMs) continue;
      const others = voters.filter((voter) => voter !== dead);
      const which = `${nodeIdOf(dead.id)}, which has been silent for ${seconds(silentMs)}`;
      for (const standby of standbys) {
        yield { change: setVoters([...others, standby]), reason: `${nodeIdOf(standby.id)} votes in place of ${which}` };
      }
      if (founders !== undefined && hasAutoVoters && !isFounder(dead, founders) && others.length >= fleetVotersMin) {
        yield { change: setVoters(others), reason: `the cluster goes on without ${which}` };
      }
    }
  }

  *#growth(voters: readonly Member[], ready: readonly Member[]): Generator<Plan> {
    if (!this.#deps.settings().hasAutoVoters) return;
    const founders = this.#deps.founders();
    const isOpenToAll = founders === undefined || this.#deps.options.onlyFoundersVote !== true;
    const standbys = ready.filter((standby) => isOpenToAll || isFounder(standby, founders));
    const most = Math.min(votersFor(voters.length + standbys.length), votersMax(founders));
    for (let count = most; count > voters.length; count -= 2) {
      const chosen = chooseVoters([...voters, ...standbys], count, founders);
      if (voters.some((voter) => !chosen.includes(voter))) continue;
      const names = chosen.filter((member) => !voters.includes(member)).map(({ id }) => nodeIdOf(id));
      yield { change: setVoters(chosen), reason: `${names.join(' and ')} vote as well: the cluster has grown` };
    }
  }
}

/**
 * The voters that become standbys when this joint configuration ends: those whose votes pass to nodes with other names. So a
 * voter that was taken for dead can come back, whichever leader completes the change.
 */
export function demotedIn({ voters, outgoing }: Configuration): readonly Member[] {
  if (voters.length !== outgoing.length) return [];
  return outgoing.filter(({ id }) => !voters.some((voter) => nodeIdOf(voter.id) === nodeIdOf(id)));
}

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`;
