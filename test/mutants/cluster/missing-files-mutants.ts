import type { Mutant } from '../mutant.ts';

const killer = { tests: ['test/sim/fleet/scenarios/folders.long.test.ts'] };

/** Bugs of a process in a fleet whose folder goes away while it runs. */
export const missingFilesMutants: readonly Mutant[] = [
  {
    id: 'away-files-not-awaited',
    guard: 'a process waits for its files before it starts a blank node',
    in: 'JoiningProcess',
    find: 'if (this.#files.areAwaited) return;',
    plant: '',
    killer,
  },
  {
    id: 'away-files-awaited-forever',
    guard: 'a look that does not find the files does not prolong the wait',
    in: 'MissingFiles',
    find: '(this.#awaitedUntil ?? now + waitMs)',
    plant: 'now + waitMs',
    killer,
  },
  {
    id: 'away-files-not-sought-later',
    guard: 'a process that no cluster serves goes on looking for its files after the wait',
    in: 'JoiningProcess',
    find: '!isBlank || !isServed',
    plant: '!isBlank',
    killer,
  },
  {
    id: 'late-data-not-sought',
    guard: 'a process that has started without data looks for them while no cluster serves it',
    in: 'JoiningProcess',
    find: 'isBlank && !isServed && !this.#isDamaged',
    plant: 'false',
    killer,
  },
  {
    id: 'late-data-judged-by-old-search',
    guard: 'data that appear later are compared with the clusters that run now',
    in: 'JoiningProcess',
    find: "(isBlank || isIncomplete) && data !== 'none'",
    plant: "false && data !== 'none'",
    killer,
  },
  {
    id: 'away-copy-started',
    guard: 'a process starts no node on other data in place of its files',
    in: 'JoiningProcess',
    find: 'if (areMissing) return this.#report(otherData);',
    plant: '',
    killer,
  },
  {
    id: 'away-copy-started-when-served',
    guard: 'a process that its cluster serves moves other data aside, and does not start on them',
    in: 'JoiningProcess',
    find: 'if (areMissing) return this.#replaceOtherData();',
    plant: '',
    killer,
  },
  {
    id: 'away-wait-after-set-aside',
    guard: 'a process does not wait for files after it has emptied its directory',
    in: 'JoiningProcess',
    find: 'this.#files.giveUp();',
    plant: '',
    killer,
  },
  {
    id: 'away-new-member-not-awaited',
    guard: 'the files of each new member get a wait of their own',
    in: 'JoiningProcess',
    find: 'if (hosting.node?.status().clusterId !== undefined) this.#files.looked(false);',
    plant: '',
    killer,
  },
];
