import type { LockInspection } from '../api/queries/index.ts';
import { partitionCountAt, partitionsText } from '../commands/index.ts';
import type { ChainParty, Holder, Party, Waiter } from './answers.ts';
import type { KnownSessions } from './known-sessions.ts';

export type HolderView = LockInspection['holders'][number];
export type WaiterView = LockInspection['queue'][number];

const modes = { X: 'exclusive', R: 'read', U: 'upgradeable', W: 'write' } as const;

/** Such as `12 partitions`, if this is the limit of the semaphore of their workers. */
export function partitionsAt(limit: number | null): string | null {
  const count = partitionCountAt(limit);
  return count === undefined ? null : partitionsText(count);
}

/** The permits and the metadata of a worker of partitions are encodings, which mean nothing to people. */
const partyOf = (view: HolderView | WaiterView, limit: number | null): Party =>
  partitionsAt(limit) === null ? plainPartyOf(view) : { ...plainPartyOf(view), mode: 'worker', metadata: null };

const plainPartyOf = (view: HolderView | WaiterView): Party => ({
  session: view.session,
  label: view.label,
  node: view.node,
  owner: view.owner,
  since: view.since,
  mode: view.mode === 'S' ? `${view.permits} ${view.permits === 1 ? 'permit' : 'permits'}` : modes[view.mode],
  metadata: view.metadata,
  sticky: view.sticky,
});

export const chainPartyOf = (view: HolderView | WaiterView): ChainParty => ({
  session: view.session,
  label: view.label,
  owner: view.owner,
  ...('lease' in view && { lease: true }),
});

/** A node or client can have several sessions at once. They have this number in common. */
export const processOf = ({ session, firstSession }: HolderView | WaiterView): number => firstSession ?? session;

/** Names a request in all its queues. */
export const requestKeyOf = ({ session, sequence }: Pick<WaiterView, 'session' | 'sequence'>): string =>
  `${session}/${sequence}`;

export type SessionTtls = Pick<KnownSessions, 'ttlMsOf'>;

/** `limit`: that of the lock. */
export const holderOf = (view: HolderView, limit: number | null, ttls: SessionTtls): Holder => ({
  ...partyOf(view, limit),
  token: view.token,
  ...(view.lease && { lease: view.lease }),
  ...(view.expiresIn !== undefined && { expiresIn: view.expiresIn }),
  ...(view.lockDelay !== undefined && { lockDelay: view.lockDelay }),
  ttlMs: ttls.ttlMsOf(view.session) ?? null,
});

export const waiterOf = (view: WaiterView, limit: number | null): Waiter => ({
  ...partyOf(view, limit),
  request: requestKeyOf(view),
  position: view.position,
  disconnected: view.disconnected ?? null,
});
