import { type Metadata, ServerInterceptingCall, type ServerInterceptor } from '@grpc/grpc-js';

interface RemoteEnd {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

/** The other side of an accepted connection: a stream of gRPC, or the name of the connection. */
export type Caller = { readonly metadata: Metadata } | string;

/** The name of an accepted connection, which is unique among the open ones. */
export const nameOf = ({ remoteAddress, remotePort }: RemoteEnd): string => `${remoteAddress}:${remotePort}`;

/** The name of the connection that a caller uses. */
export const connectionOf = (caller: Caller): string =>
  typeof caller === 'string' ? caller : String(caller.metadata.getOpaque(nameKey));

/** gRPC tells only interceptors the connection of a call. The text of `getPeer` has no promised form. */
export const nameConnection: ServerInterceptor = (_method, call) =>
  new ServerInterceptingCall(call, {
    start: (listen) =>
      listen({
        onReceiveMetadata: (metadata, next) => {
          metadata.setOpaque(nameKey, nameOf(call.getConnectionInfo()));
          next(metadata);
        },
      }),
  });

/** Opaque entries never cross the network, so a caller cannot set this one. */
const nameKey = 'holdfast-connection';
