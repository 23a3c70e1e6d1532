import { readFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { HoldfastNode, HoldfastOptions } from 'holdfast';
import { freePorts } from '../../test/support/ports.ts';
import { libraryAt } from '../adapters/holdfast.ts';
import { cpuUsByThread, familyOf } from '../processes/cost.ts';
import { sum } from '../statistics.ts';
import type { PartSettings, RowTitle, Side } from './messages.ts';

export interface Row extends RowTitle {
  /** Processor time for each call, in microseconds. A wrong answer fails it. */
  time(side: Side): Promise<number>;
}

/** Prepares the rows of a part. What it adds to `cleanUp` is closed after them. */
export type OpenRows = (settings: PartSettings, cleanUp: AsyncDisposableStack) => Promise<readonly Row[]>;

/** So long that nothing expires during a run, and that heartbeats cost nothing. */
export const sessionTtl = 3_600_000;

const nothing = (): void => undefined;

export const logger = { debug: nothing, info: nothing, warn: nothing, error: nothing };

export const scaled = ({ scale }: PartSettings, count: number): number => Math.ceil(count * scale);

export const countText = (count: number): string => count.toLocaleString('en-US');

export const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

/** A cluster of one node in this process. */
export async function openNode(
  { root, folder }: PartSettings,
  options: Pick<HoldfastOptions, 'auth' | 'insecure'> = {},
): Promise<{ readonly node: HoldfastNode; readonly endpoints: readonly string[] }> {
  const { Holdfast } = await libraryAt(root);
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const dataDir = await mkdtemp(join(folder, 'node-'));
  return { node: await Holdfast.open({ dataDir, listen, logger, sessionTtl, ...options }), endpoints: [listen] };
}

/** The processor time of this process and all its descendants during `work`, in microseconds. */
export async function cpuUsDuring(work: () => Promise<unknown>): Promise<number> {
  const othersBefore = descendantsUs();
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system + descendantsUs() - othersBefore;
}

/** Linux counts the time of children that have ended in hundredths of a second. */
function descendantsUs(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const endedUs = (Number(fields[13]) + Number(fields[14])) * 10_000;
  return endedUs + sum([...cpuUsByThread(familyOf(process.pid).slice(1)).values()]);
}
