import type { HoldfastClient } from '../../api/provider/index.ts';
import type { ExplainedLoss, LossList } from '../../api/queries/index.ts';
import { type ClientFlags, connectWith, mayContact } from '../common/connect.ts';
import { columns } from '../output/columns.ts';
import { holderText } from '../output/holder-text.ts';
import { ago, shownTime } from '../output/times.ts';

/** What `holdfast locks NAME` shows of the past. With `--json`, these are fields of its output. */
export interface LockLosses {
  /** The newest first. */
  readonly losses: readonly ExplainedLoss[];
  /** Also those that are not listed. */
  readonly lossCount: number;
  /** Every loss after this time is counted. */
  readonly lossesSince: number;
}

const listedMax = 10;

/** If the connected node remembers less than this, it may have restarted since the incident, so others are asked too. */
const longMemoryMs = 24 * 60 * 60_000;

/** How many other members are asked, and how long each may take to connect and to answer, in milliseconds. */
const othersMax = 6;
const otherMsMax = 1_000;

/** Reads the losses of one lock. With `--local`, only the connected node is asked. */
export async function lossesOfLock(
  client: Pick<HoldfastClient, 'recentLosses' | 'status'>,
  name: string,
  flags: ClientFlags & { readonly local?: boolean },
): Promise<LockLosses> {
  const isLocal = flags.local === true;
  const own = await client.recentLosses({ name, limit: listedMax, consistency: isLocal ? 'local' : 'linearizable' });
  if (isLocal || own.since <= Date.now() - longMemoryMs) return mergeLosses([own]);
  const { nodeId, clusterId, members } = await client.status();
  const others = members.filter(({ id, address }) => id !== nodeId && mayContact(address, flags)).slice(0, othersMax);
  // A member that does not answer only shortens the memory, and the output says how far back that reaches.
  const theirs = others.map(({ address }) => askMember(address, { name, clusterId }, flags).catch(() => null));
  return mergeLosses([own, ...(await Promise.all(theirs))]);
}

/** Joins the answers of several nodes about one lock. Each is complete from its own `since` up to the present. */
export function mergeLosses(answers: readonly [LossList, ...(LossList | null)[]]): LockLosses {
  const lists = answers.filter((list) => list !== null);
  const byToken = new Map(lists.flatMap(({ losses }) => losses.map((loss) => [loss.token, loss] as const)));
  const losses = [...byToken.values()].sort((one, other) => other.index - one.index || other.token - one.token);
  return {
    losses: losses.slice(0, listedMax),
    lossCount: Math.max(losses.length, ...lists.map(({ count }) => count)),
    lossesSince: Math.min(...lists.map(({ since }) => since)),
  };
}

export function lossesText({ losses, lossCount, lossesSince }: LockLosses): string {
  const since = `${shownTime(lossesSince)} (${ago(lossesSince)})`;
  if (losses.length === 0) return `no loss of this lock since ${since}; earlier ones are not remembered`;
  const rows = losses.map((loss) => [
    shownTime(loss.time),
    loss.session === 0 ? 'a lease or sticky hold' : holderText(loss),
    String(loss.session),
    loss.node ?? '',
    String(loss.token),
    loss.why,
  ]);
  const table = columns(['LOST AT', 'HOLDER', 'SESSION', 'NODE', 'TOKEN', 'WHY'], rows);
  const rest = lossCount > losses.length ? `these are the latest of ${lossCount}; ` : '';
  return `${table}\n${rest}losses are remembered since ${since}`;
}

/** The read is linearizable, because a member that lags behind would claim a time that it does not know. */
async function askMember(
  endpoint: string,
  { name, clusterId }: { readonly name: string; readonly clusterId: string | undefined },
  flags: ClientFlags,
): Promise<LossList | null> {
  const impatient = { ...flags, connectTimeout: otherMsMax };
  await using member = await connectWith(impatient, { endpoints: [endpoint], requireLeader: false });
  const signal = AbortSignal.timeout(otherMsMax);
  if ((await member.status({ signal })).clusterId !== clusterId) return null;
  return await member.recentLosses({ name, limit: listedMax, signal });
}
