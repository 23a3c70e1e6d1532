import { z } from 'zod';
import { comparedPart } from '../../commands/index.ts';
import { decode, type Query, type RecentLosses } from '../../gateway/index.ts';
import { codeOf } from '../../platform/index.ts';
import type { QueryOptions } from './views.ts';

/** Which losses to read. Without `name` and `prefix`: those of all locks that the caller may inspect. */
export interface LossOptions extends QueryOptions {
  readonly name?: string | undefined;
  readonly prefix?: string | undefined;
  /** Only losses of the last so many milliseconds, a whole number. Default: all that the node remembers. */
  readonly withinMs?: number | undefined;
  /** The most losses to list, up to `lossesListedMax`. The others are only counted. */
  readonly limit: number;
}

/** Reads the losses that the serving node remembers. Null if it runs a version that remembers none. */
export async function readLosses(
  ask: (query: Query) => Promise<{ readonly value: unknown }>,
  { name, prefix = '', withinMs, limit, consistency = 'linearizable' }: LossOptions,
): Promise<RecentLosses | null> {
  const names = { prefix: comparedPart(name ?? prefix), isExact: name !== undefined };
  try {
    const { value } = await ask({ kind: 'losses', ...names, withinMs, limit, consistency });
    // See `lossesTuple`.
    return Array.isArray(value) ? null : decode(recentLosses, value);
  } catch (error) {
    if (codeOf(error) === 'UPGRADE_PENDING') return null;
    throw error;
  }
}

const loss = z.object({
  name: z.string(),
  token: z.number(),
  session: z.number(),
  label: z.string(),
  node: z.string().nullable(),
  ttlMs: z.number(),
  index: z.number(),
  time: z.number(),
  cause: z.string(),
  by: z.object({ session: z.number(), actor: z.string(), reason: z.string() }).nullable(),
});

const recentLosses = z.object({
  losses: z.array(loss),
  count: z.number(),
  countsByCause: z.record(z.string(), z.number()),
  since: z.number(),
});
