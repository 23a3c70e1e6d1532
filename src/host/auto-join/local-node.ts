import type { HostedNode } from '../../client/index.ts';
import type { LockService } from '../../server/index.ts';
import type { AutoJoinNode } from '../embedded/index.ts';

/** A node in this process, from its start on. */
export interface LocalNode extends HostedNode {
  readonly service: LockService;
  readonly runtime: AutoJoinNode;
  /** Transfers leadership and closes everything. Calls `done` shortly after `leftMs` at the latest. */
  stop(leftMs: number, done: () => void): void;
}

/** How a node starts: it founds a cluster with the other founders, or joins the one of these members. */
export type StartNode =
  { readonly kind: 'found' } | { readonly kind: 'join'; readonly members: Readonly<Record<string, string>> };
