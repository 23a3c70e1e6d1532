import type { Levels } from '../../src/api/locks/level-requests.ts';

/** For locks without a provider, whose cluster accepts every command. */
export const allLevels: Levels = { has: () => true, reach: () => Promise.resolve() };
