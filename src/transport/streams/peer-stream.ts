import type { StreamClass } from '../codec/frame-codec.ts';
import type { Hello, Refused } from '../transport.ts';
import type { Outbox } from './outbox.ts';

/** A stream or a bulk connection that a peer opened to this node. */
export interface PeerStream {
  /** The class of a gRPC stream, or `bulk` for a connection that carries log entries and snapshots. */
  readonly kind: StreamClass | 'bulk';
  /** Undefined before the handshake. */
  readonly hello: Hello | undefined;
  /** The queue for replies of a class that it carries. */
  outboxOf(streamClass: StreamClass): Outbox;
  /** Ends the stream after sending all accepted replies. */
  end(): void;
  /** Refuses the peer, regardless of its introduction. */
  refuse(refused: Refused): void;
}

export interface PeerStreamEvents {
  /** Why the connection does not prove that the other side is this process; undefined if it does. */
  distrust(hello: Hello): Refused | undefined;
  /** The other side speaks this protocol, so an early end of its connection needs no warning. */
  recognised(): void;
  /** The peer has introduced itself and was accepted. */
  accepted(stream: PeerStream): void;
  /** The peer has accepted this node, too, and uses the stream. Replies can be sent. */
  opened(stream: PeerStream, hello: Hello): void;
  refused(hello: Hello, refused: Refused): void;
  closed(stream: PeerStream): void;
}
