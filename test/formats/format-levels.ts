import { answerFormats } from '../../src/commands/answer-formats.ts';
import { commandsByLevel } from '../../src/commands/levels.ts';
import type { knownFormats } from './known-formats.ts';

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

/** Every format, at the level that introduced it. */
export const formatsByLevel: Readonly<Record<number, Formats>> = {
  1: {
    commands: commandsByLevel[1] ?? [],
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
    commands: commandsByLevel[2] ?? [],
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
    commands: commandsByLevel[3] ?? [],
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
    commands: commandsByLevel[4] ?? [],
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
    commands: commandsByLevel[5] ?? [],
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
    commands: commandsByLevel[6] ?? [],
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
    commands: commandsByLevel[7] ?? [],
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

/** Where the table of levels has the formats that the sources use. */
export const places: Readonly<Record<keyof typeof knownFormats, keyof Formats>> = {
  command: 'commands',
  request: 'commands',
  row: 'rows',
  'message of Raft': 'raftMessages',
  'message of a client or node': 'clientMessages',
  'forwarded body': 'forwardedMessages',
  'snapshot body': 'snapshotMessages',
  'snapshot reply': 'snapshotMessages',
  'request of an administrator': 'adminRequests',
  answer: 'answers',
  query: 'queries',
};

/** The levels that name this format. */
export const levelsOf = (kind: keyof typeof knownFormats, format: string): readonly string[] =>
  Object.entries(formatsByLevel).flatMap(([level, formats]) =>
    [...formats[places[kind]]].some((known) => String(known) === format) ? [level] : [],
  );
