import { count, toggle } from '../options.ts';
import { attempt, chosenParts, type Suite } from '../suite.ts';
import { blocked } from './blocked.ts';
import { pairs } from './pairs.ts';
import { fullSizes, quickSizes } from './sizes.ts';
import { snapshot } from './snapshot.ts';
import { start } from './start.ts';

interface Settings {
  readonly rounds: number;
  readonly locks: number;
  readonly quick: boolean;
}

const parts = [blocked, pairs, snapshot, start];

export const threadSuite: Suite<Settings> = {
  name: 'thread',
  about: 'what the option thread gains and costs',
  parts,
  takesCompare: true,
  needsLinux: true,
  options: {
    rounds: count('rounds of pairs'),
    locks: count('locks in the snapshot'),
    quick: toggle('only shows that the parts work'),
  },
  defaults: { rounds: fullSizes.rounds, locks: fullSizes.locks, quick: false },
  defaultsFor: ({ quick }) => (quick === true ? { rounds: quickSizes.rounds, locks: quickSizes.locks } : {}),
  measure: async (run, { rounds, locks, quick }) => {
    const sizes = { ...(quick ? quickSizes : fullSizes), rounds, locks };
    for (const part of chosenParts(run, parts)) await attempt(run, part.name, () => part.measure({ ...run, sizes }));
  },
};
