import { formatsByLevel } from '../../src/commands/levels.ts';
import type { knownFormats } from './known-formats.ts';

type Formats = (typeof formatsByLevel)[number];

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
