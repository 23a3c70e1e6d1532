import { type Configuration, type Member, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { BoundedMap, type Logger } from '../../platform/index.ts';
import type { Packet } from '../../transport/index.ts';
import { thresholdsFor } from '../health/thresholds.ts';
import type { PeerRegistry } from './peer-registry.ts';

interface OneWayPeersDeps {
  readonly members: Pick<PeerRegistry, 'self' | 'introductionOf'>;
  /** Undefined while this node is not a member. */
  readonly configuration: () => Configuration | undefined;
  readonly electionTimeoutMs: number;
  readonly logger: Logger;
  readonly now: () => number;
}

const peersMax = 100;

/**
 * Keeps a peer from leading that connects to this node, while this node cannot connect to it.
 *
 * Each node sends its requests on the connections that it has opened, and gets the replies there. So a leader whose port
 * is blocked sends heartbeats, gets their replies and commits entries, and Raft sees no fault. But the commands and session
 * heartbeats of its followers never arrive.
 *
 * After a while, this node therefore drops the packets of such a peer, as a partition would. It then knows no leader and is
 * not ready, and if a majority does the same, it elects another one. Raft tolerates any loss of packets, so safety does
 * not depend on this.
 */
export class OneWayPeers {
  readonly #deps: OneWayPeersDeps;
  readonly #oneWayMs: number;
  /** When a peer to which this node has no connection first acted as a leader or candidate. */
  readonly #peers = new BoundedMap<MemberId, { readonly since: number; isLogged: boolean }>(peersMax);

  constructor(deps: OneWayPeersDeps) {
    this.#deps = deps;
    this.#oneWayMs = thresholdsFor(deps.electionTimeoutMs).oneWayMs;
  }

  /** The connection that this node has opened to the member is ready. */
  connected(member: MemberId): void {
    this.#peers.delete(member);
  }

  /** Whether a packet that has arrived must be dropped. */
  ignores(from: MemberId, packet: Packet): boolean {
    const { logger, now } = this.#deps;
    const peer = this.#peers.get(from);
    if (peer === undefined) {
      if (claimsLeadership(packet) && !this.#reaches(from)) this.#peers.set(from, { since: now(), isLogged: false });
      return false;
    }
    if (now() - peer.since < this.#oneWayMs || !this.#canDoWithout(from)) return false;
    if (!peer.isLogged) {
      const nodeId = nodeIdOf(from);
      const remedy = 'check its advertised address, its port and the certificates';
      logger.warn(
        { peer: nodeId },
        `this node cannot connect to ${nodeId}, so it does not accept it as the leader: ${remedy}`,
      );
      peer.isLogged = true;
    }
    return true;
  }

  /** If the others cannot elect a leader, this one is better than none: it still serves those that reach it. */
  #canDoWithout(peer: MemberId): boolean {
    const configuration = this.#deps.configuration();
    // This node does not dial a member that it does not know yet. It learns of it only from the log.
    if (configuration === undefined || !membersOf(configuration).some(({ id }) => id === peer)) return false;
    const reachesMajority = (voters: readonly Member[]): boolean =>
      2 * voters.filter(({ id }) => id !== peer && this.#reaches(id)).length > voters.length;
    const { voters, outgoing } = configuration;
    return reachesMajority(voters) && (outgoing.length === 0 || reachesMajority(outgoing));
  }

  #reaches(member: MemberId): boolean {
    const { members } = this.#deps;
    return members.introductionOf(member) !== undefined || member === members.self;
  }
}

/** Appends are left out, because they are frequent, and a leader sends heartbeats as well. */
function claimsLeadership(packet: Packet): boolean {
  if (packet.kind !== 'raft') return false;
  const { kind } = packet.message;
  return kind === 'heartbeat' || kind === 'pre-vote' || kind === 'vote';
}
