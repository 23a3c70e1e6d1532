import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import type { DutyDeps } from '../duty.ts';
import { answersLeadQuestions } from '../levels/level-support.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import { DelayHistory } from './delay-history.ts';

export interface RoundTripsDeps extends Pick<DutyDeps, 'clock' | 'status' | 'askPeer'> {
  readonly members: Pick<PeerRegistry, 'introductionOf'>;
}

interface Link {
  readonly history: DelayHistory;
  /** The process of the peer that the history is about. */
  boot: string | undefined;
  /** The first message since the last answer. `round` is 0 for a probe. */
  awaited: { readonly sentAt: number; readonly round: number } | undefined;
  /** The longest round trip that has ended in this period. */
  longestMs: number | undefined;
  isProbeUnderWay: boolean;
}

/**
 * Measures how long the other members take to answer this node. A leader times its heartbeats. A follower sends nothing to
 * other followers, so it has figures only while it probes them.
 */
export class RoundTrips {
  readonly #deps: RoundTripsDeps;
  readonly #links = new Map<MemberId, Link>();

  constructor(deps: RoundTripsDeps) {
    this.#deps = deps;
  }

  heartbeatSent(to: MemberId, round: number): void {
    this.#linkTo(to).awaited ??= { sentAt: this.#deps.clock.now(), round };
  }

  heartbeatAnswered(from: MemberId, round: number): void {
    const link = this.#links.get(from);
    if (link?.awaited !== undefined && round >= link.awaited.round) this.#onAnswer(link);
  }

  /** Sends a probe to each voter that has none under way. */
  probe({ self, configuration }: CoreStatus, now: number): void {
    const { members, askPeer } = this.#deps;
    for (const { id } of configuration.voters) {
      if (id === self) continue;
      const link = this.#linkTo(id);
      link.awaited ??= { sentAt: now, round: 0 };
      const hello = members.introductionOf(id);
      if (hello === undefined || link.isProbeUnderWay) continue;
      if (!answersLeadQuestions(hello)) {
        // An open connection is all that can be known of an earlier release.
        this.#onAnswer(link);
        continue;
      }
      link.isProbeUnderWay = true;
      askPeer(id, { kind: 'ping' }, (answer) => {
        link.isProbeUnderWay = false;
        if (answer.ok || answer.failure.code !== 'CONNECTION') this.#onAnswer(link);
      });
    }
  }

  askVotersToProbe({ configuration }: CoreStatus): void {
    const { members, askPeer } = this.#deps;
    for (const { id } of configuration.voters) {
      if (!answersLeadQuestions(members.introductionOf(id) ?? {})) continue;
      askPeer(id, { kind: 'start-probing' }, () => undefined);
    }
  }

  /** Rounds are counted anew in each term, and those of an earlier one are not answered any more. */
  forgetAwaited(): void {
    for (const link of this.#links.values()) link.awaited = undefined;
  }

  /** Forgets the members that are not measured any more. */
  keepOnly(members: readonly { readonly id: MemberId }[]): void {
    for (const id of this.#links.keys()) if (!members.some((member) => member.id === id)) this.#links.delete(id);
  }

  /** Adds a sample for each link. An answer that is still missing counts with its age. */
  endPeriod(now: number): void {
    for (const [id, link] of this.#links) {
      const { history, awaited, longestMs } = link;
      const boot = this.#deps.members.introductionOf(id)?.boot ?? link.boot;
      link.longestMs = undefined;
      if (boot !== link.boot) {
        // The time for which a peer was down says nothing about its link.
        link.boot = boot;
        link.awaited = undefined;
        history.forgetBefore(now);
      } else if (awaited !== undefined || longestMs !== undefined) {
        history.add(Math.max(longestMs ?? 0, now - (awaited?.sentAt ?? now)), now);
      }
    }
  }

  historyOf(member: MemberId): DelayHistory {
    return this.#links.get(member)?.history ?? unmeasured;
  }

  /** The time in which a majority of the voters answers, this node included. `read` gives the time of one link. */
  toMajority(read: (history: DelayHistory) => number): number {
    const { self, configuration } = this.#deps.status();
    const times = configuration.voters.map(({ id }) => (id === self ? 0 : read(this.historyOf(id))));
    return times.sort((one, other) => one - other)[Math.floor(times.length / 2)] ?? 0;
  }

  #onAnswer(link: Link): void {
    if (link.awaited === undefined) return;
    link.longestMs = Math.max(link.longestMs ?? 0, this.#deps.clock.now() - link.awaited.sentAt);
    link.awaited = undefined;
  }

  #linkTo(member: MemberId): Link {
    const known = this.#links.get(member);
    if (known !== undefined) return known;
    const link: Link = {
      history: new DelayHistory(),
      boot: this.#deps.members.introductionOf(member)?.boot,
      awaited: undefined,
      longestMs: undefined,
      isProbeUnderWay: false,
    };
    this.#links.set(member, link);
    return link;
  }
}

const unmeasured = new DelayHistory();
