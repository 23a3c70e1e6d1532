/** The hosts whose provider reaches the cluster through a connection: a client, and a process that has a node only at times. */

export { ClientHost } from './client-host.ts';
export { SwitchingHost } from './switching-host.ts';
