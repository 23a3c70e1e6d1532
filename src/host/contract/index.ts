/**
 * The contract between a provider and its host: what the provider can ask, and what the host tells it. It is the same for
 * every way to open, with and without a thread.
 */

export type { Host, HostListener, NodeReader } from './host.ts';
export { HostInbox, type InboxReader } from './host-inbox.ts';
export { measuredFleetProcess, measuredNode } from './measured.ts';
