/**
 * The sidecar: locks over HTTP and JSON on a Unix socket, for programs in other languages. It takes its locks through the
 * public interface of a client.
 */

export { createSidecarServer } from './server.ts';
export { Sidecar } from './sidecar.ts';
export { listenAt } from './socket-file.ts';
export { socketPath } from './socket-path.ts';
