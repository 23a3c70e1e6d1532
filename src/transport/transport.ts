import type { MemberId, Message } from '../../raft/index.ts';
import type { LevelRange } from '../commands/index.ts';

/** The types that a message body can contain. The codec limits depth and size; the receiver checks the meaning. */
export type Value = undefined | null | boolean | number | string | Uint8Array | readonly Value[];

/** A message between two members. Each class of packets has its own stream, so that none has to wait for another. */
export type Packet =
  /** Votes, heartbeats and reads use the `control` stream, and appends use `append`. */
  | { readonly kind: 'raft'; readonly message: Message }
  /**
   * Part of a snapshot transfer. The transport does not interpret the body. With `isReply`, it uses the stream that the
   * peer opened.
   */
  | { readonly kind: 'snapshot'; readonly isReply: boolean; readonly body: Value }
  /** Forwarded commands, session heartbeats and their answers. The receiver does not get the optional properties. */
  | {
      readonly kind: 'forward';
      readonly isReply: boolean;
      readonly body: Value;
      /** The request uses the bulk connection if it can. That is quicker, unless this node sends log entries there. */
      readonly prefersBulk?: true;
      /** Earlier requests with `prefersBulk` may be under way. This one uses their connection, to stay behind them. */
      readonly followsOthers?: boolean;
    };

/** The introduction of a node. It is the first message of each stream, and nothing else is accepted before it. */
export interface Hello {
  /** Undefined for a blank node. */
  readonly clusterId: string | undefined;
  readonly nodeId: string;
  readonly incarnation: string;
  readonly run: number;
  /** A random number per process. It distinguishes two processes that run on copies of the same directory. */
  readonly boot: string;
  readonly configIndex: number;
  /** A hash of the `members` option, which must be equal on all blank nodes. Empty if the node has no such option. */
  readonly membersHash: string;
  /** The address on which other nodes can connect to this node. */
  readonly address: string;
  /**
   * The first members of the cluster as (node id, incarnation, address), once it has been formed. From it, a blank peer
   * learns that it is a member.
   */
  readonly genesis: readonly (readonly [nodeId: string, incarnation: string, address: string])[];
  /** The feature levels that the node knows. Sent as a header. Undefined if it announces none, and is then refused. */
  readonly levels?: LevelRange | undefined;
}

/** Codes between peers. They are not part of the public API. */
export type RefusalCode =
  | 'PROTOCOL'
  | 'WRONG_CLUSTER'
  | 'WRONG_NODE'
  | 'UNKNOWN_MEMBER'
  | 'OTHER_INCARNATION'
  | 'OLD_RUN'
  | 'MEMBERS_DIFFER'
  | 'QUARANTINED'
  | 'NOT_READY'
  | 'UNAUTHENTICATED'
  | 'OVERLOADED'
  | 'SHUTTING_DOWN';

export interface Refused {
  readonly code: RefusalCode;
  /** A readable description of what was expected and what was found. */
  readonly text: string;
  /** Where a node that asks to join must ask, if another member leads. Sent as a header. */
  readonly leader?: NamedLeader | undefined;
  /** The term in which the side that refuses leads, if it does. Sent as a header. */
  readonly leaderTerm?: number | undefined;
  /** The refusal is part of normal operation, and no reason for a warning. Only the side that refuses knows that. */
  readonly isExpected?: boolean | undefined;
}

export interface NamedLeader {
  readonly nodeId: string;
  readonly address: string;
}

/** A refused handshake, and which side refused it. */
export interface Rejection extends Refused {
  readonly by: 'peer' | 'us';
}

/** A peer to connect to. Its incarnation is only known from its introduction. */
export interface PeerAddress {
  readonly nodeId: string;
  /**
   * The preferred address, as `host:port`. Names are resolved at each attempt. If a name does not lead to the peer,
   * the IP address from which the peer has connected is tried in its place.
   */
  readonly address: string;
  /** Further addresses, which are requested and tried in turn when the peer is not at `address`. */
  readonly alternatives?: (() => readonly string[]) | undefined;
}

/** What a process asks another beside their links. The asked one does not admit or record it for that. */
export interface PeerQuestion {
  /**
   * `original`: does another process run with the data of the sender's member?
   * `directory`: can you still make a synced write to your data directory?
   */
  readonly about: 'original' | 'directory';
  /** Who must answer: a node id for `original`, and the `boot` of a process for `directory`. */
  readonly to: string;
  readonly from: Hello;
}

export interface PeerAnswer {
  /** The address of the process that has made the write. Undefined means no. */
  readonly runsAt: string | undefined;
  readonly isLeader: boolean;
}

/** While a process asks its peers whether its original runs, it opens no link, and lets those that dial it wait. */
export interface Inquiry {
  /** Undefined if the peer was not reached at any of its addresses. */
  heard(nodeId: string, answer: PeerAnswer | undefined): void;
  whenOver(run: () => void): { cancel(): void };
}

/** Processes events of the transport. Called from the event loop, never within `send`. */
export interface PeerHandlers {
  /** The introduction of this node, requested for each handshake. */
  hello(): Hello;
  /**
   * Decides whether a peer is accepted. With `weDialled`, the peer has answered a connection of this node and has
   * thereby accepted it. From that, a blank node learns that it has become a member.
   */
  judge(hello: Hello, weDialled: boolean): Refused | undefined;
  /** Undefined once this process may link. Until then, the transport asks each peer about the `original`. */
  inquiry(): Inquiry | undefined;
  /** Calls `done` at most once. It refuses a question that is meant for another node or cluster. */
  answer(question: PeerQuestion, done: (answer: PeerAnswer | Refused) => void): void;
  receive(from: MemberId, packet: Packet): void;
  /** The control stream that this node opened to the member is ready. */
  linkUp(member: MemberId, hello: Hello): void;
  /**
   * The connection broke or an attempt failed; called for each failed attempt. `member` is the last member that
   * introduced itself on this link, if any. `wasRefused` means that the host refused the connection where the peer was
   * last reached. After a connection breaks, a new attempt follows at once to find that out.
   */
  linkDown(nodeId: string, member: MemberId | undefined, wasRefused: boolean): void;
  /**
   * Either side refused a handshake with one of the nodes of `setPeers`, whichever of them had dialled. Called for each
   * attempt, in place of `linkDown`.
   */
  refused(nodeId: string, rejection: Rejection): void;
}

/**
 * Sends messages without guarantees: they may be lost, repeated, reordered or delayed. They are never changed, and
 * their sender is always correct.
 */
export interface PeerTransport {
  /** Sets the peers to which this node maintains connections. Peers whose `address` is unchanged keep theirs. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Ends the connections that `member` has opened. When it connects again, its handshake is checked again. */
  disconnect(member: MemberId): void;
  /**
   * Never blocks, and never throws because of network problems. Packets are dropped if there is no open stream or the
   * queue is full.
   */
  send(to: MemberId, packets: readonly Packet[]): void;
  /** Asks on the link to this peer. The answer is undefined if there is no link, if that breaks, or after `limitMs`. */
  ask(nodeId: string, question: PeerQuestion, limitMs: number, done: (answer: PeerAnswer | undefined) => void): void;
}

/** The stream of a remote client, on either side. */
export interface ClientChannel {
  /** Set if client and node are in the same process. */
  readonly isInProcess?: true;
  /**
   * Returns false if the other side reads too slowly. The message is still queued, but the caller should wait for
   * `drained` before it sends another large one.
   */
  send(body: Value): boolean;
  /** Ends the stream after sending all accepted messages. */
  close(): void;
}

export interface ClientChannelHandlers {
  receive(body: Value): void;
  drained(): void;
  /** Called once, also after `close`. */
  closed(reason: ChannelEnd): void;
}

/** Why the stream of a client has ended, or could not be opened. */
export interface ChannelEnd {
  /** `refused`: nobody listens there. `expired`: the certificate there has. Absent for all other causes. */
  readonly kind?: 'refused' | 'timeout' | 'expired' | undefined;
  readonly text: string;
  /** Set if the other side refused the handshake, or is not trusted. */
  readonly refused: Refused | undefined;
}

/** The introduction of a client. */
export interface ClientHello {
  /** Undefined accepts any cluster. */
  readonly clusterId: string | undefined;
  /** A name to display, at most 128 bytes. */
  readonly label: string;
  /** If false, the client also accepts a node that belongs to no cluster, to query its status. */
  readonly requireLeader: boolean;
  /** As in `Hello`. */
  readonly levels?: LevelRange | undefined;
  /** Set by the node that accepts the connection, and never part of the message. */
  readonly proof?: ClientProof | undefined;
}

/** How a client proves who it is. */
export interface ClientProof {
  /** The name in its certificate, if that was issued by a trusted authority. */
  readonly certificate: string | undefined;
  readonly token: string | undefined;
  /** Whether a client without a certificate or token must be refused. */
  readonly isNeeded: boolean;
  /** Why its certificate is not trusted. */
  readonly certificateError: string | undefined;
}

/** The answer of a node that accepts a client. */
export interface ServerHello {
  /** Undefined if the node does not belong to a cluster yet. */
  readonly clusterId: string | undefined;
  readonly nodeId: string;
  /** As in `Hello`. */
  readonly levels?: LevelRange | undefined;
  /** Whether `attach` may name the last answers. A node that does not check them would end the stream. */
  readonly checksAnswers?: boolean | undefined;
}

export interface ClientAcceptor {
  /** Called after the client's introduction was validated. */
  accept(
    hello: ClientHello,
    channel: ClientChannel,
  ): { readonly hello: ServerHello; readonly handlers: ClientChannelHandlers } | Refused;
}

export { incarnationOf, memberId, nodeIdOf } from '../../raft/index.ts';
