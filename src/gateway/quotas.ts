import { nameBytesMax, type QuotaName, type QuotaUsage, valueBytesMax } from '../commands/index.ts';

/** What the log and `holdfast doctor` say about a quota that is full, or almost. */
export interface QuotaShortage {
  readonly isFull: boolean;
  /** Whether calls fail because of it. */
  readonly refusesCalls: boolean;
  readonly message: string;
  readonly remedy: string;
}

/** Undefined while the quota has enough room. */
export function quotaShortageOf({ quota, used, limit }: QuotaUsage): QuotaShortage | undefined {
  if (used < warningShare * limit) return undefined;
  const { noun, itemMax = 1, milderEffect, remedy } = descriptions[quota];
  const isFull = used + itemMax > limit;
  const use = `${used} of ${limit} ${noun} (${Math.floor((100 * used) / limit)} %)`;
  const effect = milderEffect ?? 'calls that need more fail with LIMIT_EXCEEDED';
  return {
    isFull,
    refusesCalls: isFull && milderEffect === undefined,
    message: isFull
      ? `a quota is full: the cluster has ${use}, so ${effect}`
      : `a quota is almost full: the cluster has ${use}, and at the limit ${effect}`,
    remedy: `${remedy}: see "Quotas" in docs/administration.md`,
  };
}

export const isQuotaName = (name: string): name is QuotaName => Object.hasOwn(descriptions, name);

/** The alert `HoldfastQuotaLow` has the same. */
const warningShare = 0.8;

interface Description {
  readonly noun: string;
  /** The most that one item uses; by default 1. With less room the quota is full, because bytes rarely add up exactly. */
  readonly itemMax?: number;
  /** What happens at the limit, if it is no refusal. */
  readonly milderEffect?: string;
  readonly remedy: string;
}

const ofBytes = { itemMax: nameBytesMax + valueBytesMax };
const ofHolds = { remedy: 'find those that pile up with "holdfast locks", stop their source, and release them' };
const ofRegisters = { remedy: 'let your programs delete the registers that they no longer need' };
const ofResults = {
  milderEffect: 'new results are not kept',
  remedy: 'give single flights a shorter keepFor, fewer keys or smaller results',
};

const descriptions: Readonly<Record<QuotaName, Description>> = {
  sessions: {
    noun: 'sessions',
    remedy: 'find clients that are never closed with "holdfast sessions", and check the feature level',
  },
  locks: { noun: 'locks', ...ofHolds },
  leases: { noun: 'leases', ...ofHolds },
  sticky_holds: { noun: 'sticky holds', ...ofHolds },
  registers: { noun: 'registers', ...ofRegisters },
  register_bytes: { noun: 'bytes of registers', ...ofRegisters, ...ofBytes },
  results: { noun: 'results', ...ofResults },
  result_bytes: { noun: 'bytes of results', ...ofResults, ...ofBytes },
  node_ids: {
    noun: 'node ids',
    milderEffect: 'the starts of further nodes are not recorded',
    remedy: 'give new nodes the ids of former ones',
  },
};
