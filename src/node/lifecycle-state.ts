import type { Started } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import type { PeerTransport } from '../transport/index.ts';
import type { LoggedBootstrap } from './bootstrap/bootstrap-in-log.ts';
import type { PeerHandshakes } from './peer-handshakes.ts';
import type { LostCluster } from './peers/lost-cluster.ts';
import type { PeerRegistry } from './peers/peer-registry.ts';
import type { Replica } from './replica.ts';

/**
 * The states of a node. It can end at each step.
 *
 *   new > opening > opened > member                      with data
 *   new > opening > opened > blank > forming > member    without
 *
 * `opened` lasts only for the callback of the store.
 */
export type LifecycleState =
  | { readonly kind: 'new' | 'opening' }
  | { readonly kind: 'opened' | 'blank' | 'forming'; readonly members: PeerRegistry; readonly links: Links }
  | { readonly kind: 'member'; readonly members: PeerRegistry; readonly links: Links; readonly membership: MemberParts }
  | EndedState;

/**
 * A node that has ended keeps the parts that it had by then, because it still reports its status and answers handshakes.
 * `failed` and `stopped` are final. A quarantined node has its store open until it is stopped.
 */
export interface EndedState {
  readonly kind: 'quarantined' | 'failed' | 'stopped';
  readonly failure: Failure;
  readonly members: PeerRegistry | undefined;
  readonly links: Links | undefined;
  readonly membership: MemberParts | undefined;
}

/** What connects a node with its peers. */
export interface Links {
  readonly handshakes: PeerHandshakes;
  readonly transport: PeerTransport;
  /** Only in a cluster with founders. */
  readonly lostCluster: LostCluster | undefined;
}

export interface MemberParts {
  readonly replica: Replica;
  /** What the stored log adds to the stored lock table. */
  readonly logged: LoggedBootstrap | undefined;
  /** The starts of nodes that only the stored log had. */
  readonly starts: readonly Started[];
  /** Whether the start of this process is committed and applied here. */
  hasBegun: boolean;
}
