import { z } from 'zod';
import { comparedPart } from '../../commands/index.ts';
import {
  decode,
  type Loss,
  type LossCause,
  type Query,
  type ReadPosition,
  type RecentLosses,
  schemaOf,
} from '../../gateway/index.ts';
import { readAt } from './view-positions.ts';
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

export interface ExplainedLoss extends Loss {
  /** The cause in words. Actor and reason are quoted, but may have invisible characters. */
  readonly why: string;
}

export interface LossList extends RecentLosses {
  readonly losses: readonly ExplainedLoss[];
}

/** Reads the losses that the serving node remembers. */
export async function readLosses(
  ask: (query: Query) => Promise<{ readonly value: unknown } & ReadPosition>,
  { name, prefix = '', withinMs, limit, consistency = 'linearizable' }: LossOptions,
): Promise<LossList> {
  const names = { prefix: comparedPart(name ?? prefix), isExact: name !== undefined };
  const { value, ...position } = await ask({ kind: 'losses', ...names, withinMs, limit, consistency });
  const recent = decode(recentLosses, value);
  return readAt(position, { ...recent, losses: recent.losses.map((each) => ({ ...each, why: whyLost(each) })) });
}

function whyLost({ cause, ttlMs, by }: Loss): string {
  const ttl = `${ttlMs / 1_000} s`;
  const actor = JSON.stringify(by?.actor ?? '');
  const because = by === null || by.reason === '' ? '' : `: ${JSON.stringify(by.reason)}`;
  const texts: Readonly<Record<LossCause, string>> = {
    expired: `its session expired: no heartbeat reached the leader for its TTL of ${ttl}`,
    abandoned: `it gave its session up: no heartbeat was acknowledged in time (TTL ${ttl}), or its shutdown ran out of time`,
    closed: 'it closed its session without a release: at a shutdown, or after a loss that only its own log explains',
    superseded: 'its node was started again',
    overdue: 'an adapter or a shutdown gave it up, or its maxHold had passed, or its clocks jumped',
    'session-closed': `${actor} closed its session${because}`,
    'force-released': `${actor} released it by force${because}`,
    stolen: `${actor} stole it${because}`,
    'handed-over': `${actor} took it over with its ticket`,
  };
  return new Map(Object.entries(texts)).get(cause) ?? cause;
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

const recentLosses = schemaOf<RecentLosses>()(
  z.object({
    losses: z.array(loss),
    count: z.number(),
    countsByCause: z.record(z.string(), z.number()),
    since: z.number(),
  }),
);
