import type { HoldfastClient } from '../../api/provider/index.ts';
import type { LockSummary } from '../../commands/index.ts';
import { columns } from '../output/columns.ts';
import { holderText } from '../output/holder-text.ts';
import { printJson, printTable } from '../output/output.ts';
import { ago } from '../output/times.ts';

export interface WaitsFlags {
  readonly json?: boolean;
  readonly prefix?: string;
  readonly limit: number;
}

/** As many locks as a node lists at once. */
const pageSize = 10_000;

/** Of more locks with waiting requests, only those with the most of them are looked at. */
const inspectedMax = 200;

/** Prints the locks that others wait for, with the longest wait first. */
export async function showWaits(client: HoldfastClient, flags: WaitsFlags, consistency: Consistency): Promise<void> {
  const awaited: Omit<LockSummary, 'kind'>[] = [];
  for (let after: string | undefined; ; ) {
    const { locks } = await client.list({ prefix: flags.prefix ?? '', limit: pageSize, after, consistency });
    awaited.push(...locks.filter(({ waiting }) => waiting > 0));
    after = locks.at(-1)?.name;
    if (locks.length < pageSize) break;
  }
  awaited.sort((one, other) => other.waiting - one.waiting);
  const looked = await Promise.all(
    awaited.slice(0, inspectedMax).map(({ name }) => client.inspect(name, { consistency })),
  );
  const waits = looked
    .flatMap(({ name, holders, waiting, queue: [first] }) =>
      first === undefined ? [] : [{ name, waiting, since: first.since, waiter: first.label, holders }],
    )
    .sort((one, other) => one.since - other.since)
    .slice(0, flags.limit);
  if (flags.json === true) return printJson({ waits });
  const rows = waits.map(({ name, waiting, since, holders }) => {
    const [holder] = holders;
    const others = holders.length > 1 ? ` and ${holders.length - 1} more` : '';
    const held = holder === undefined ? ['nobody', ''] : [`${holderText(holder)}${others}`, ago(holder.since)];
    return [name, ago(since), String(waiting), ...held];
  });
  const table = columns(['LOCK', 'FIRST WAITS SINCE', 'WAITING', 'HOLDER', 'HOLDS SINCE'], rows);
  printTable(table, { isEmpty: rows.length === 0, empty: 'nobody waits for a lock' });
}

type Consistency = 'local' | 'linearizable';
