/**
 * Messages between processes, over gRPC and bulk connections. Messages may be lost, but those of one stream are never
 * changed or reordered.
 */

export { type ConnectOptions, connectClient } from './clients/connect-client.ts';
export { LocalServer } from './clients/local-server.ts';
export { TransportError } from './errors.ts';
export { GrpcTransport } from './grpc-transport.ts';
export { sourcesIn } from './tls/certificate-sources.ts';
export { CertificateStore } from './tls/certificate-store.ts';
export type { TlsSecurity } from './tls/security.ts';
export { clientTlsOf, type NodeTls, nodeTlsOf } from './tls/tls-option.ts';
export type {
  ClientAcceptor,
  ClientChannel,
  ClientChannelHandlers,
  ClientHello,
  ClientProof,
  Hello,
  Inquiry,
  NamedLeader,
  Packet,
  PeerAddress,
  PeerAnswer,
  PeerHandlers,
  PeerQuestion,
  PeerTransport,
  RefusalCode,
  Refused,
  Rejection,
  ServerHello,
  Value,
} from './transport.ts';
