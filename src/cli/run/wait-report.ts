import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from '../../api/provider/index.ts';
import type { LockView } from '../../commands/index.ts';
import { Backoff, codeOf } from '../../platform/index.ts';
import { clusterOutage } from '../common/cluster-outage.ts';
import { ownLabel } from '../common/connect.ts';
import { messageFor } from '../output/exit-codes.ts';
import { holderText } from '../output/holder-text.ts';
import { printError } from '../output/output.ts';
import { localTime } from '../output/times.ts';
import { visible } from '../output/visible.ts';

/** The time before each poll. Most locks are free, and granted before the first. */
const pollRange = { minMs: 300, maxMs: 8_000 };

/**
 * Tells on standard error for whom this process waits and at which position, now and after each change. Ends when
 * `signal` aborts.
 */
export async function reportWait(client: HoldfastClient, names: readonly string[], signal: AbortSignal): Promise<void> {
  let last: string | undefined;
  const backoff = new Backoff(pollRange);
  while (!signal.aborted) {
    // The signal ends the pause by an error.
    await pause(backoff.next(), undefined, { signal, ref: false }).catch(() => undefined);
    const seen = signal.aborted ? [] : await Promise.all(names.map((name) => inspectWait(client, name)));
    const waits = seen.filter((wait) => wait !== undefined);
    // Of several locks, those that are free wait for the others.
    const blocked = waits.filter(({ isFree }) => !isFree);
    const shown = (blocked.length > 0 ? blocked : waits).map(({ text }) => visible(text)).join('\nholdfast: ');
    if (shown !== '' && shown !== last && !signal.aborted) printError(shown);
    last = shown;
  }
}

interface Wait {
  readonly text: string;
  /** Nobody holds the lock. */
  readonly isFree: boolean;
}

/** Undefined if this process does not wait for the lock. */
async function inspectWait(client: HoldfastClient, name: string): Promise<Wait | undefined> {
  try {
    return waitFor(await client.inspect(name));
  } catch (error) {
    // Without the permission to see the lock, the process still waits for it.
    const why =
      codeOf(error) === 'PERMISSION_DENIED' ? undefined : ((await clusterOutage(client)) ?? messageFor(error));
    return { text: `waiting for ${JSON.stringify(name)}${why === undefined ? '' : `: ${why}`}`, isFree: false };
  }
}

function waitFor({ name, holders, queue, waiting, lockDelay }: Omit<LockView, 'kind'>): Wait | undefined {
  const label = ownLabel();
  const own = queue.find((waiter) => waiter.label === label);
  // The view has only the first waiters of a long queue.
  if (own === undefined && queue.length === waiting) return undefined;
  const place = own === undefined ? `behind ${queue.length} others` : `position ${own.position} in the queue`;
  const [first, ...others] = holders;
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const holder =
    first === undefined ? nobody(lockDelay) : `held by ${holderText(first)}${more} since ${localTime(first.since)}`;
  return { text: `waiting for ${JSON.stringify(name)}: ${holder}; ${place}`, isFree: first === undefined };
}

const nobody = (lockDelay: number | null): string =>
  lockDelay === null ? 'held by nobody' : `free ${lockDelay} ms after its last holder was lost`;
