import type { HolderView } from '../../commands/index.ts';
import type { LockHolder } from '../../errors.ts';
import type { WaitReport } from '../../session/index.ts';
import { decodeLocks } from '../queries/index.ts';

/** What a `TimeoutError` says about the wait. */
export interface WaitAccount {
  readonly holders: readonly LockHolder[];
  readonly position: number | undefined;
  /** Empty, or text that follows the message. */
  readonly text: string;
}

/** The most holders that a message names. */
const namedMax = 3;

export const accountOf = (report: WaitReport | undefined): WaitAccount => {
  const locks = report === undefined ? [] : decoded(report.locks);
  const holders = locks.flatMap(({ name, holders: all }) =>
    all.map(({ label, node, owner, token, since }) => ({ lock: name, label, node, owner, token, since })),
  );
  const waiting = Math.max(0, ...locks.map((lock) => lock.waiting));
  const position = report?.position;
  const parts = [
    ...(holders.length === 0 ? [] : [`held by ${holdersText(locks.flatMap((lock) => lock.holders))}`]),
    ...(position === undefined ? [] : [`position ${position} of ${Math.max(position, waiting)} in the queue`]),
  ];
  return { holders, position, text: parts.length === 0 ? '' : `; ${parts.join(', ')}` };
};

function holdersText(holders: readonly HolderView[]): string {
  const named = holders.slice(0, namedMax).map(({ label, owner, token, lease }) => {
    if (lease === true) return `a lease (token ${token})`;
    const who = owner === null ? JSON.stringify(label) : `${JSON.stringify(label)} for ${JSON.stringify(owner)}`;
    return `${who} (token ${token})`;
  });
  const others = holders.length - named.length;
  return others === 0 ? named.join(' and ') : `${named.join(', ')} and ${others} more`;
}

/** These details are optional, so an answer that cannot be read must not replace the error. */
function decoded(locks: readonly unknown[]): ReturnType<typeof decodeLocks> {
  try {
    return decodeLocks(locks);
  } catch {
    return [];
  }
}
