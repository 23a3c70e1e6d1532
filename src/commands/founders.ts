import { type Codec, record, repeated } from './codec.ts';
import * as field from './fields.ts';

/**
 * The node ids that can found a cluster of this fleet, and the longest session TTL.
 *
 * Voters with other names are always fewer than a majority. So when all founders have lost their disks and found a new
 * cluster, the old one has no majority any more. The new one grants nothing before `ttlMax` has passed.
 */
export interface Founders {
  readonly nodeIds: readonly string[];
  /** In milliseconds. No session with a longer TTL is opened. */
  readonly ttlMax: number;
}

/** The founders as a cluster has recorded them, once and for all. */
export interface RecordedFounders extends Founders {
  /**
   * The counters of tokens and versions were raised above it, as by `Seal`. It follows from the time, so of two clusters of
   * one fleet the later one has the higher value. 0 for a cluster that had sessions before.
   */
  readonly above: number;
}

/** Records the founders. Ignored if the cluster has recorded some already. Needs level 3. */
export interface RecordFounders extends RecordedFounders {
  readonly kind: 'founders';
}

/**
 * The longest session TTL in a cluster that processes join by themselves, in milliseconds. It is no option: a new cluster
 * waits this long before its first grant, so it must be the same in the lost cluster, whatever the options were then.
 */
export const fleetTtlMsMax = 10_000;

/** The most nodes that can found a cluster. */
export const foundersMax = 9;

/** The founders in a command or a row. */
export const foundersCodec: Codec<RecordedFounders> = record<RecordedFounders>({
  above: field.nonNegative,
  ttlMax: field.ttlMs,
  nodeIds: repeated(field.nodeId, 1, foundersMax),
});
