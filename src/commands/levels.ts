import { type Command, withoutGuard } from './command.ts';
import type { Fact } from './fact.ts';

/**
 * Feature levels. A level is a number for everything that the nodes and clients of a cluster must understand of each
 * other. The cluster has one level, which only rises. Nothing of a higher level is written or sent before that, so a
 * node can return to an earlier version until a new feature is used.
 */
export interface LevelRange {
  readonly min: number;
  readonly max: number;
}

/**
 * The first numbers of command tuples, also of those behind a guard, at the level that introduced them. A new format of any kind
 * belongs to a new level, unless that level was never released. The same is true if an existing command gets another effect: old
 * nodes would compute another table.
 */
export const commandsByLevel: Readonly<Record<number, readonly number[]>> = {
  1: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 20, 21, 22, 23, 30, 40, 41],
  2: [50, 51, 52, 53, 54, 55],
  3: [56],
  4: [60, 61],
  5: [70, 71],
  6: [80, 81, 82, 83, 84, 85, 86, 87, 88, 89],
  7: [90, 91, 92],
};

/**
 * Sessions are opened only from this level on, and peers and clients must know it. A cluster below it raises itself; see
 * `LevelRise`. The lock table still replays each entry under the level at which it was written.
 */
export const servedLevel = 7;

/** From this level on, there are backups. */
const backupsLevel = 2;

/** From this level on, a cluster can have `sessionsMax` sessions. */
export const manySessionsLevel = 5;

/** From this level on, a holder can give up a hold or its session as lost. */
export const abandonLevel = 4;

/** Whether the command gives up a hold or a session as lost, and so needs `abandonLevel`. */
export function abandons(command: Command): boolean {
  const { kind } = withoutGuard(command);
  return kind === 'abandon' || kind === 'abandon-session';
}

/** From this level on, the table stores the results of single flights. */
export const resultsLevel = 5;

/**
 * From this level on, the leader logs time records, and the `maxHold` of a sticky hold begins at the latest
 * when its session ends.
 */
export const timeLimitsLevel = 6;

/** From this level on, the leader marks disconnected sessions, and their waiters are passed over. */
export const absenceLevel = 6;

/** From this level on, there are leases, and time limits can be extended. */
export const leasesLevel = 6;

/** From this level on, the mark of a session can pass a request that waits. See `Confirm`. */
export const confirmLevel = 7;

/** The level that a node must know before a command of a session is sent to it. It is cheaper than `levelOfTuple`. */
export function levelToSend(command: Command): number {
  switch (withoutGuard(command).kind) {
    case 'publish':
      return resultsLevel;
    case 'extend':
    case 'take-lease':
    case 'extend-lease':
    case 'release-lease':
      return leasesLevel;
    case 'confirm':
      return confirmLevel;
    default:
      return abandons(command) ? abandonLevel : firstLevel;
  }
}

/**
 * The levels that this version knows. It announces all of them, because a peer that has just restarted shows the level of its
 * last checkpoint, and would refuse a node that does not know that one.
 */
export const knownLevels: LevelRange = { min: 1, max: Object.keys(commandsByLevel).length };

/**
 * A semaphore whose limit says whether the feature level is held. So the hold is in the lock table of every level, and
 * survives changes of leader.
 */
export const levelHold = { name: 'holdfast/level-hold', held: 1, free: 2 } as const;

/** Whether the feature level is held. `semaphore`: what the lock table shows under `levelHold.name`. */
export const isLevelHeld = (semaphore: { readonly limit?: number | null | undefined } | undefined): boolean =>
  semaphore?.limit === levelHold.held;

/** The level of a new lock table, and of nodes and clients that do not announce any. */
export const firstLevel = 1;

const levelsOfCommands: ReadonlyMap<unknown, number> = new Map(
  Object.entries(commandsByLevel).flatMap(([level, commands]) =>
    commands.map((number) => [number, Number(level)] as const),
  ),
);

/** The level that a command needs, by its tuple. A guarded request comes after its guard, and can need a higher one. */
export function levelOfTuple(tuple: readonly unknown[]): number {
  if (tuple[0] === restoreNumber && tuple.some(isFactWithLimit)) return leasesLevel;
  const level = levelsOfCommands.get(tuple[0]) ?? knownLevels.max;
  return tuple[0] === guardNumber ? Math.max(level, levelsOfCommands.get(tuple[3]) ?? knownLevels.max) : level;
}

const guardNumber = 40;
const restoreNumber = 55;

/** Whether the cell is the JSON of a lease or an extended hold. No value can match, because its quotes are escaped. */
const isFactWithLimit = (cell: unknown): boolean => typeof cell === 'string' && cell.includes('"limitMs":');

/** The level that a reader of these facts must know. It refuses a backup that states a higher one than its own. */
export const levelOfFacts = (facts: readonly Fact[]): number =>
  facts.some((fact) => 'limitMs' in fact) ? leasesLevel : backupsLevel;
