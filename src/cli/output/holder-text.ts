import type { HolderView } from '../../commands/index.ts';

/** Describes a holder or waiter. Session 0 is that of a sticky hold whose session has ended. */
export function holderText({ label, session }: Pick<HolderView, 'label' | 'session'>): string {
  if (session === 0) return 'nobody (sticky)';
  return label === '' ? `session ${session}` : label;
}
