import type { OpenSession, Started } from '../../commands/index.ts';

/** The current process of a node, and earlier incarnations of its data directory that are no valid members. */
export interface NodeRun {
  readonly node: string;
  incarnation: string;
  run: number;
  boot: string;
  /** Replaced incarnations, oldest first; at most `retiredMax`. */
  readonly retired: string[];
  /** See `ChangedRows`. */
  isPersisted: boolean;
}

const retiredMax = 64;

/** How a `started` command relates to the recorded run of its node. */
export type StartVerdict = 'new' | 'repeated' | 'refused';

/**
 * A higher run or a new incarnation replaces the recorded one. An old copy of the directory, a second start of the same
 * run, and an incarnation that was replaced earlier are refused.
 */
export function classifyStart(recorded: NodeRun, started: Started): StartVerdict {
  if (started.incarnation !== recorded.incarnation) {
    return recorded.retired.includes(started.incarnation) ? 'refused' : 'new';
  }
  if (started.run === recorded.run) return started.boot === recorded.boot ? 'repeated' : 'refused';
  return started.run > recorded.run ? 'new' : 'refused';
}

/** Records the started run as the current one. */
export function supersede(recorded: NodeRun, started: Started): void {
  if (started.incarnation !== recorded.incarnation) {
    recorded.retired.push(recorded.incarnation);
    if (recorded.retired.length > retiredMax) recorded.retired.shift();
  }
  recorded.incarnation = started.incarnation;
  recorded.run = started.run;
  recorded.boot = started.boot;
}

/**
 * Whether a session belongs to the current process of its node. Sessions of remote clients belong to no node and are
 * always current.
 */
export function isAtHome(home: OpenSession['home'], run: NodeRun | undefined): boolean {
  if (home === undefined) return true;
  return run !== undefined && run.incarnation === home.incarnation && run.run === home.run;
}
