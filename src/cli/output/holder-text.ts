import type { HolderView } from '../../commands/index.ts';

/** Describes a holder or waiter. Session 0 is that of a lease, or of a sticky hold whose session has ended. */
export function holderText({ label, session, lease }: Pick<HolderView, 'label' | 'session' | 'lease'>): string {
  if (lease === true) return 'a lease';
  if (session === 0) return 'nobody (sticky)';
  return label === '' ? `session ${session}` : label;
}
