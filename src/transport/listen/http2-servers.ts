import type { Http2Server } from 'node:http2';
import { types } from 'node:util';
import type { Server } from '@grpc/grpc-js';

/**
 * gRPC has no public access to its HTTP/2 servers. If a later version stores them elsewhere, connections keep the default
 * receive window and get no pings, and tests fail.
 */
export function http2ServersOf(server: Server): readonly Http2Server[] {
  const servers: unknown = Reflect.get(server, 'http2Servers');
  return types.isMap(servers) ? [...servers.keys()].filter(isHttp2Server) : [];
}

const isHttp2Server = (value: unknown): value is Http2Server =>
  typeof value === 'object' && value !== null && 'updateSettings' in value && 'on' in value;
