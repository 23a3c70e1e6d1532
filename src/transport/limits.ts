/** The limits of the transport. Whatever exceeds a limit is refused or dropped, so no queue grows without bound. */
export interface TransportLimits {
  /** Maximum size of a gRPC message, sent or received. */
  readonly messageBytesMax: number;
  /** Maximum number of arrays, strings and numbers in one message. */
  readonly elementsMax: number;
  /** Maximum nesting depth of arrays. */
  readonly depthMax: number;
  /** Maximum queue of a slow stream between peers. Further packets are dropped. */
  readonly queueBytesMax: number;
  readonly queueMessagesMax: number;
  /** Maximum queue of a slow client. Beyond it the client is disconnected, because its messages must not be dropped. */
  readonly clientQueueBytesMax: number;
  /** Maximum number of client streams of this node. Further ones are refused with `OVERLOADED`. */
  readonly clientStreamsMax: number;
  /** Maximum number of gRPC streams per connection. */
  readonly streamsPerConnectionMax: number;
  /**
   * Maximum number of connections of this node, including peers and clients. Beyond it, the oldest one without a handshake
   * is closed.
   */
  readonly connectionsMax: number;
  /** The same for the connections without a handshake alone, which limits the memory that strangers can take. */
  readonly unidentifiedMax: number;
  /** Maximum number of bytes that a connection may send before its first handshake is completed. */
  readonly unidentifiedBytesMax: number;
}

export const defaultTransportLimits: TransportLimits = {
  messageBytesMax: 4 * 1024 * 1024,
  elementsMax: 262_144,
  depthMax: 16,
  queueBytesMax: 8 * 1024 * 1024,
  queueMessagesMax: 1_024,
  clientQueueBytesMax: 8 * 1024 * 1024,
  clientStreamsMax: 50_000,
  streamsPerConnectionMax: 100,
  connectionsMax: 52_000,
  unidentifiedMax: 12_000,
  unidentifiedBytesMax: 256 * 1024,
};

/** Timeouts and intervals of the transport, in milliseconds. */
export interface TransportTiming {
  /** From the opening of a stream or connection to the end of its handshake. It grows after timeouts, see `LinkTiming`. */
  readonly helloMs: number;
  /**
   * The same for each step of what others open to this node. It cannot grow for a stranger, so it is long enough for
   * distant and overloaded ones.
   */
  readonly inboundHelloMs: number;
  /** Timeout of a TCP connect. gRPC does not have one. It grows too. */
  readonly probeMs: number;
  /** The delay between two connection attempts to a peer. It begins with `redialMsMin` and doubles up to `redialMsMax`. */
  readonly redialMsMin: number;
  readonly redialMsMax: number;
  /** If a bulk connection is not open after this time, gRPC carries the log entries until it is. */
  readonly bulkConnectWaitMs: number;
  /**
   * The delay until a bulk connection that has failed is opened again. Meanwhile gRPC carries the log entries. It begins
   * with `bulkRetryMsMin` and doubles up to `bulkRetryMsMax`. After a connection broke in use, it begins with `bulkRetryMsMax`.
   */
  readonly bulkRetryMsMin: number;
  readonly bulkRetryMsMax: number;
  /** Interval of pings on a link, and the maximum time for each reply. It grows for distant peers. */
  readonly keepaliveMs: number;
  /**
   * The same for connections that others opened to this node, which get pings only while they are silent. So an
   * unresponsive client occupies a connection for two to three times as long.
   */
  readonly inboundKeepaliveMs: number;
  /** A connection without streams is closed after this time. */
  readonly idleMs: number;
  /** How long `close` waits for streams to end. */
  readonly closeGraceMs: number;
}

export const defaultTransportTiming: TransportTiming = {
  helloMs: 2_000,
  inboundHelloMs: 10_000,
  probeMs: 400,
  redialMsMin: 50,
  redialMsMax: 250,
  bulkConnectWaitMs: 200,
  bulkRetryMsMin: 1_000,
  bulkRetryMsMax: 60_000,
  keepaliveMs: 500,
  inboundKeepaliveMs: 10_000,
  idleMs: 10_000,
  closeGraceMs: 500,
};
