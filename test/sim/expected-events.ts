/** Events that must be frequent in a search of 1,000 seeds. Otherwise the search tests less than it should. */
export const expectedEvents: readonly string[] = [
  ...(['elections', 'commits', 'acknowledged', 'reads', 'truncations', 'snapshots', 'checkpoints'] as const),
  ...(['crashes', 'pauses', 'partitions', 'replacements', 'transfers', 'voter changes'] as const),
  'commits by followers',
  'bare majorities',
  'truncated configurations',
  'paused majorities of disks',
  'slow majorities of disks',
  'elections won by a late vote',
  'messages of an earlier term',
  'leaders that were elected again',
  'late answers to a leader that was elected again',
];

/** Rare branches that such a search must reach at least once. */
export const rareEvents: readonly string[] = [
  'bare majorities of joint configurations',
  'bare majorities with strangers',
  'candidates that are being removed',
  'campaigns after a split vote',
  'votes for strangers',
  'votes for strangers despite a lost change',
  'snapshots that keep a suffix',
];
