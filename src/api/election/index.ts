/** Leader election, built on exclusive locks. */

export { CampaignLoop, mayPass } from './campaign-loop.ts';
export { type CampaignOptions, Election, type RunOptions } from './election.ts';
export type { Leaders, ObserveOptions } from './leader-iterator.ts';
export type { ElectionView, LedView, QueryCluster, VacantView } from './leader-watch.ts';
export { Leadership } from './leadership.ts';
