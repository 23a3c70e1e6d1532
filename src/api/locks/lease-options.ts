import { leaseTtlMs, unnoticedSuspendMs } from '../../commands/index.ts';
import { wrongType } from '../../errors.ts';
import { checkDuration, checkKeys, type SignalOptions } from '../arguments.ts';

/** Options of every call of a lease. */
export interface LeaseCallOptions extends SignalOptions {
  /** Milliseconds to wait for the cluster's answer. Without a finite value above 0, it is one session TTL. */
  readonly timeout?: number | undefined;
}

/** Options for taking or extending a lease, with the time that its holder needs. */
export interface LeaseOptions extends LeaseCallOptions {
  /** The minimum duration of the lease, in whole milliseconds from the call: 100 or more. The cluster adds a margin. */
  readonly ttl: number;
}

/** Options for taking or extending a lease, with the time after which others can have it. */
export interface ExpiringLeaseOptions extends LeaseCallOptions {
  /** Whole milliseconds after which the cluster ends the lease: more than 200. `remaining()` is shorter by a margin. */
  readonly expireAfter: number;
  /** Cannot be combined with `expireAfter`. */
  readonly ttl?: undefined;
}

const ttlMsMin = 100;

/** The time on which the holder can rely. Throws a TypeError or RangeError for invalid options. */
export function ttlMsIn(options: LeaseOptions | ExpiringLeaseOptions, method: string): number {
  const needsOne = `${method} of a lease needs its time: pass { ttl } or { expireAfter } in milliseconds`;
  if (typeof options !== 'object') throw wrongType(needsOne);
  checkKeys(options, ['ttl', 'expireAfter', 'timeout', 'signal'], `${method} of a lease`);
  const { ttl } = options;
  const expireAfter = 'expireAfter' in options ? options.expireAfter : undefined;
  if (ttl === undefined && expireAfter === undefined) throw wrongType(needsOne);
  if (expireAfter === undefined) return checkDuration(ttl, 'ttl', ttlMsMin);
  if (ttl !== undefined) throw wrongType(`${needsOne}, not both`);
  return leaseTtlMs(checkDuration(expireAfter, 'expireAfter', unnoticedSuspendMs + 1));
}
