/**
 * Carries a gateway from a worker thread to the thread of the application, and keeps sessions alive while the application
 * is busy. It knows threads only as ports and clocks, so the simulator runs it in virtual time.
 */

export type { ApplicationWatch } from './application-watch.ts';
export type { CallBatch, ReplyBatch } from './batches.ts';
export { GatewayRelay, type RelayedGateway } from './gateway-relay.ts';
export type { Port } from './messages.ts';
export { ThreadGateway } from './thread-gateway.ts';
export { packed, unpacked } from './values.ts';
