import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import type { Clock } from '../../platform/index.ts';
import { DelayHistory } from './delay-history.ts';
import type { RoundTripRecord } from './peer.ts';
import type { PeerHealth } from './peer-health.ts';
import type { AskPeer } from './questions.ts';

export interface RoundTripsDeps {
  readonly clock: Pick<Clock, 'now'>;
  readonly status: () => CoreStatus;
  readonly health: PeerHealth;
  readonly askPeer: AskPeer;
}

/**
 * Measures how long the other members take to answer this node. A leader times its heartbeats. A follower sends nothing to
 * other followers, so it has figures only while it probes them.
 */
export class RoundTrips {
  readonly #deps: RoundTripsDeps;

  constructor(deps: RoundTripsDeps) {
    this.#deps = deps;
  }

  heartbeatSent(to: MemberId, round: number): void {
    this.#linkTo(to).awaited ??= { sentAt: this.#deps.clock.now(), round };
  }

  heartbeatAnswered(from: MemberId, round: number): void {
    const { link } = this.#deps.health.of(from);
    if (link?.awaited !== undefined && round >= link.awaited.round) this.#onAnswer(link);
  }

  /** Sends a probe to each voter that has none under way. */
  probe({ self, configuration }: CoreStatus, now: number): void {
    const { health, askPeer } = this.#deps;
    for (const { id } of configuration.voters) {
      if (id === self) continue;
      const link = this.#linkTo(id);
      link.awaited ??= { sentAt: now, round: 0 };
      if (!health.of(id).isConnected || link.isProbeUnderWay) continue;
      link.isProbeUnderWay = true;
      askPeer(id, { kind: 'ping' }, (answer) => {
        link.isProbeUnderWay = false;
        if (answer.ok || answer.failure.code !== 'CONNECTION') this.#onAnswer(link);
      });
    }
  }

  askVotersToProbe({ configuration }: CoreStatus): void {
    const { health, askPeer } = this.#deps;
    for (const { id } of configuration.voters) {
      if (health.of(id).isConnected) askPeer(id, { kind: 'start-probing' }, () => undefined);
    }
  }

  /** Rounds are counted anew in each term, and those of an earlier one are not answered any more. */
  forgetAwaited(): void {
    for (const { link } of this.#deps.health.all) if (link !== undefined) link.awaited = undefined;
  }

  /** Forgets the members that are not measured any more. */
  keepOnly(members: readonly { readonly id: MemberId }[]): void {
    for (const peer of this.#deps.health.all) {
      if (peer.link !== undefined && !members.some(({ id }) => id === peer.id)) peer.link = undefined;
    }
  }

  /** Adds a sample for each link. An answer that is still missing counts with its age. */
  endPeriod(now: number): void {
    for (const peer of this.#deps.health.all) {
      const { link } = peer;
      if (link === undefined) continue;
      const { history, awaited, longestMs } = link;
      const boot = peer.hello?.boot ?? link.boot;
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
    return this.#deps.health.of(member).link?.history ?? unmeasured;
  }

  /** The time in which a majority of the voters answers, this node included. `read` gives the time of one link. */
  toMajority(read: (history: DelayHistory) => number): number {
    const { self, configuration } = this.#deps.status();
    const times = configuration.voters.map(({ id }) => (id === self ? 0 : read(this.historyOf(id))));
    return times.sort((one, other) => one - other)[Math.floor(times.length / 2)] ?? 0;
  }

  #onAnswer(link: RoundTripRecord): void {
    if (link.awaited === undefined) return;
    link.longestMs = Math.max(link.longestMs ?? 0, this.#deps.clock.now() - link.awaited.sentAt);
    link.awaited = undefined;
  }

  #linkTo(member: MemberId): RoundTripRecord {
    const peer = this.#deps.health.of(member);
    peer.link ??= {
      history: new DelayHistory(),
      boot: peer.hello?.boot,
      awaited: undefined,
      longestMs: undefined,
      isProbeUnderWay: false,
    };
    return peer.link;
  }
}

const unmeasured = new DelayHistory();
