/** Distinguishes numbers or strings with different meanings. Plain literals can still be assigned. */
type Flavor<T, Name extends string> = T & { readonly __idea?: Name };

/** The number of a leader's term; 0 before the first. It never falls on a node, not even after a restart. */
export type Term = Flavor<number, 'term'>;

/** A position in the log. The first entry has index 1; 0 is the position before it. */
export type LogIndex = Flavor<number, 'index'>;

/**
 * Identifies one incarnation of a node; opaque to the core. It consists of the node's name and the incarnation of its
 * data directory. A node with an erased disk is therefore another member, and its earlier votes and acknowledgements do
 * not count.
 */
export type MemberId = Flavor<string, 'member'>;

/** A checksum of a whole log prefix (see `EntryBody`). If it is equal on two nodes, so are their prefixes. */
export type Chain = Flavor<number, 'chain'>;

/**
 * `noop` is the first entry of a leader's term, `configuration` contains an encoded `Configuration`, and `commands` is
 * opaque to the core.
 */
export type EntryKind = 'noop' | 'configuration' | 'commands';

/** The input of the chain checksum: `chain(i) = checksum(chain(i - 1), body(i))`. */
export interface EntryBody {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** Must not be modified. */
  readonly payload: Uint8Array;
}

/** A log entry, as it is stored and sent. */
export interface Entry extends EntryBody {
  readonly chain: Chain;
}

/** The end of a log prefix. The empty log has `{ index: 0, term: 0, chain: 0 }`. */
export interface Position {
  readonly index: LogIndex;
  readonly term: Term;
  readonly chain: Chain;
}

/** The state besides the log that must survive a crash. `votedFor` is undefined until this member votes in `term`. */
export interface HardState {
  readonly term: Term;
  readonly votedFor: MemberId | undefined;
}

/** Computes the next chain value. The driver provides it, because the core contains no checksum function. */
export type ChainOf = (previous: Chain, body: EntryBody) => Chain;

/** The format is `<node id>@<incarnation>`. The core itself treats a member id as opaque. */
export const memberId = (nodeId: string, incarnation: string): MemberId => `${nodeId}@${incarnation}`;

export const nodeIdOf = (member: MemberId): string => member.slice(0, member.lastIndexOf('@'));

export const incarnationOf = (member: MemberId): string => member.slice(member.lastIndexOf('@') + 1);
