import type { Mode } from '../commands/index.ts';

/** How a lock is held. `several`: more than one lock in one request. */
export type HeldKind = 'exclusive' | 'read' | 'upgradeable' | 'write' | 'semaphore';
export type AcquiredKind = HeldKind | 'several' | 'lease';

export const heldKinds: Readonly<Record<Mode, HeldKind>> = {
  X: 'exclusive',
  R: 'read',
  U: 'upgradeable',
  W: 'write',
  S: 'semaphore',
};
