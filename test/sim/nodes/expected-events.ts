import type { CountedEvent } from '../invariant-checker.ts';

/** Events that must be frequent in a search of 1,000 seeds. Otherwise the search tests less than it should. */
export const expectedEvents: readonly CountedEvent[] = [
  ...([
    'elections',
    'commits',
    'grants',
    'losses',
    'events',
    'inspections',
    'truncations',
    'snapshots',
    'checkpoints',
  ] as const),
  ...([
    'crashes',
    'crashes at crash points',
    'stops',
    'pauses',
    'suspends',
    'clock steps',
    'partitions',
    'broken links',
    'blocked connections',
  ] as const),
  ...(['stalls', 'disk errors', 'damaged disks', 'replacements', 'moves', 'raised levels', 'removed members'] as const),
  ...(['moves of clients', 'disasters', 'restores'] as const),
  ...(['terms', 'proclamations', 'observations'] as const),
  ...([
    'upgrades',
    'downgrades',
    'composites',
    'deadlocks',
    're-entries',
    'local hand-offs',
    'forced ends',
    'contentions',
    'hand-overs',
    'orphans',
  ] as const),
  ...(['register writes', 'fenced writes', 'verifications'] as const),
  ...(['metadata', 'positions', 'full queues', 'bounded holds', 'delays'] as const),
];
