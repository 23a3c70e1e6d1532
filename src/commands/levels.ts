import { answerFormats } from './answer-formats.ts';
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

/** What each level introduced: all formats of the log, of stored rows and of messages. */
interface Formats {
  /** The first numbers of command tuples, also of those behind a guard. */
  readonly commands: readonly number[];
  /** The first letters of the keys of stored rows. */
  readonly rows: string;
  readonly raftMessages: readonly string[];
  /** Between clients and nodes, in both directions. */
  readonly clientMessages: readonly string[];
  /** Between nodes, other than those of Raft: forwarded requests and snapshots, with their answers. */
  readonly forwardedMessages: readonly string[];
  readonly snapshotMessages: readonly string[];
  /** Requests of administrators, in the messages `admin` and `replace` of clients and nodes. */
  readonly adminRequests: readonly string[];
  readonly answers: readonly string[];
  readonly queries: readonly string[];
}

const answersOf = (level: number): readonly string[] =>
  answerFormats.filter((format) => format.level === level).map(({ kind }) => kind);

/**
 * Every format, at the level that introduced it. A new format belongs to a new level, unless that level was never released.
 * The same is true if an existing command gets another effect: old nodes would compute another table.
 */
export const formatsByLevel: Readonly<Record<number, Formats>> = {
  1: {
    commands: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 20, 21, 22, 23, 30, 40, 41],
    rows: 'mnpqstuvwx',
    raftMessages: [
      'pre-vote',
      'pre-vote-reply',
      'vote',
      'vote-reply',
      'append',
      'append-reply',
      'heartbeat',
      'heartbeat-reply',
      'timeout-now',
      'read-request',
      'read-reply',
    ],
    clientMessages: [
      'open',
      'attach',
      'submit',
      'forget',
      'beat',
      'end',
      'query',
      'replace',
      'ping',
      'watch-hold',
      'unwatch-hold',
      'opened',
      'failed',
      'attached',
      'answer',
      'later',
      'taken',
      'revoke',
      'contended',
      'ended',
      'result',
      'replaced',
      'pong',
      'cluster',
    ],
    forwardedMessages: ['commands', 'beats', 'beat-acks', 'receipt', 'replace', 'address', 'replaced'],
    snapshotMessages: ['start', 'chunk', 'end', 'done', 'got'],
    adminRequests: ['replace'],
    answers: answersOf(1),
    queries: ['inspect', 'list', 'sessions', 'register', 'verify', 'events', 'status', 'position'],
  },
  2: {
    commands: [50, 51, 52, 53, 54, 55],
    rows: 'lry',
    raftMessages: [],
    clientMessages: ['admin'],
    forwardedMessages: ['admin'],
    snapshotMessages: [],
    adminRequests: ['level', 'tokens', 'unseal', 'restore', 'add', 'remove', 'resize', 'policy', 'leave'],
    answers: answersOf(2),
    queries: ['backup'],
  },
  3: {
    commands: [56],
    rows: 'o',
    raftMessages: [],
    clientMessages: [],
    forwardedMessages: [],
    snapshotMessages: [],
    adminRequests: ['join'],
    answers: answersOf(3),
    queries: [],
  },
  // The message `cluster` also has the level of the cluster, for clients that announce this level.
  4: {
    commands: [60, 61],
    rows: '',
    raftMessages: [],
    clientMessages: ['abandon'],
    forwardedMessages: [],
    snapshotMessages: [],
    adminRequests: ['transfer', 'can-lead'],
    answers: answersOf(4),
    queries: [],
  },
  // `open` has a higher limit. The messages `cluster` and `later` have a time, for clients that announce this level.
  5: {
    commands: [70, 71],
    rows: 'z',
    raftMessages: [],
    clientMessages: [],
    forwardedMessages: [],
    snapshotMessages: [],
    adminRequests: ['need-level'],
    answers: answersOf(5),
    queries: ['session-page', 'result'],
  },
  6: {
    commands: [80, 81, 82, 83, 84, 85, 86, 87, 88, 89],
    rows: '',
    raftMessages: [],
    clientMessages: [],
    forwardedMessages: ['disconnects', 'disconnect-acks', 'roll-call', 'roll-call-reply', 'overdue'],
    snapshotMessages: [],
    adminRequests: ['can-stop'],
    answers: answersOf(6),
    queries: [],
  },
  // Rows of requests at or below the mark of their session can have any answer. The changes of administrators have a row `y`.
  7: {
    commands: [90, 91, 92],
    rows: '',
    raftMessages: [],
    clientMessages: [],
    forwardedMessages: [],
    snapshotMessages: [],
    adminRequests: [],
    answers: answersOf(7),
    queries: [],
  },
};

/**
 * Sessions are opened only from this level on, and peers and clients must know it. A cluster below it raises itself; see
 * `LevelRise`. The lock table still replays each entry under the level at which it was written.
 */
export const servedLevel = 7;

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
export const knownLevels: LevelRange = { min: 1, max: Object.keys(formatsByLevel).length };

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
  Object.entries(formatsByLevel).flatMap(([level, { commands }]) =>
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
  facts.some((fact) => 'limitMs' in fact) ? leasesLevel : levelOfMessage('queries', 'backup');

/** The level that a node must know to understand this message or query. */
export function levelOfMessage(
  kind: 'clientMessages' | 'forwardedMessages' | 'adminRequests' | 'queries',
  message: string,
): number {
  const found = Object.entries(formatsByLevel).find(([, formats]) => formats[kind].includes(message));
  return found === undefined ? knownLevels.max : Number(found[0]);
}
