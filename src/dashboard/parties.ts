import type { LockInspection } from '../api/queries/index.ts';
import type { Holder, Party, Waiter } from './answers.ts';
import type { KnownSessions } from './known-sessions.ts';

type HolderView = LockInspection['holders'][number];
type WaiterView = LockInspection['queue'][number];

const modes = { X: 'exclusive', R: 'read', U: 'upgradeable', W: 'write' } as const;

const partyOf = (view: HolderView | WaiterView): Party => ({
  session: view.session,
  label: view.label,
  node: view.node,
  owner: view.owner,
  since: view.since,
  mode: view.mode === 'S' ? `${view.permits} ${view.permits === 1 ? 'permit' : 'permits'}` : modes[view.mode],
  metadata: view.metadata,
  sticky: view.sticky,
});

export type SessionTtls = Pick<KnownSessions, 'ttlMsOf'>;

export const holderOf = (view: HolderView, ttls: SessionTtls): Holder => ({
  ...partyOf(view),
  token: view.token,
  ttlMs: ttls.ttlMsOf(view.session) ?? null,
});

export const waiterOf = (view: WaiterView): Waiter => ({ ...partyOf(view), position: view.position });
