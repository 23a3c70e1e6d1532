import type { CountedEvent } from './invariant-checker.ts';

/** Events that must be frequent in a search of 1,000 seeds. Otherwise the search tests less than it should. */
export const expectedEvents: readonly CountedEvent[] = [
  ...(['elections', 'commits', 'acknowledged', 'reads', 'truncations', 'snapshots', 'checkpoints'] as const),
  ...(['crashes', 'pauses', 'partitions', 'replacements', 'transfers', 'voter changes'] as const),
  'commits by followers',
];
