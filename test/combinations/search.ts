import type { Coverage, EventCount, SearchCounts } from '../sim/coverage.ts';
import { absenceEvents } from '../sim/disconnects/absence-checker.ts';
import type { Rule } from './journal.ts';
import { run } from './run.ts';
import { levels, scenarioOf } from './scenario.ts';

export interface Violation {
  readonly seed: number;
  readonly rule: Rule;
  readonly text: string;
}

export interface SearchPlan {
  readonly from: number;
  /** Called before each seed, with the number of seeds that have run and the violations so far. */
  readonly goesOn: (seeds: number, violations: readonly Violation[]) => boolean;
  readonly ignored?: readonly string[];
  readonly onViolation?: (violation: Violation) => void;
}

export interface SearchResult extends SearchCounts {
  readonly violations: readonly Violation[];
}

/** Runs consecutive seeds. */
export async function search({ from, goesOn, ignored = [], onViolation }: SearchPlan): Promise<SearchResult> {
  const counts = new Map<string, EventCount>();
  const violations: Violation[] = [];
  let seeds = 0;
  for (; goesOn(seeds, violations); seeds += 1) {
    const seed = from + seeds;
    const journal = await run(scenarioOf(seed));
    for (const [situation, times] of journal.counts) {
      const before = counts.get(situation) ?? { times: 0, seeds: 0 };
      counts.set(situation, { times: before.times + times, seeds: before.seeds + 1 });
    }
    for (const [rule, text] of journal.violations) {
      if (ignored.includes(rule)) continue;
      violations.push({ seed, rule, text });
      onViolation?.({ seed, rule, text });
    }
  }
  return { seeds, counts, violations };
}

const each = (prefix: string, ...names: readonly (string | number)[]): string[] =>
  names.map((name) => `${prefix} ${name}`);

/** The features and situations that a search must reach. */
export const coverage: Coverage = {
  seedsMin: 500,
  frequent: [
    ...each('level', ...levels),
    ...each('first process:', 'client', 'follower', 'leader'),
    ...each('fault:', 'hold back', 'isolate', 'split nodes', 'pause', 'suspend', 'jump clock', 'kill'),
    ...each('grant:', 'acquire', 'try', 'use'),
    ...each('grant with', 'owner', 'reentrant', 'localHandOff', 'maxHold', 'lockDelay', 'transfer', 'timeout'),
    ...each('loss:', 'deadline', 'overdue', 'forced'),
    ...each('fault:', 'block'),
    'grant through a thread',
    'heartbeat of a thread',
    'three calls in a round trip',
    'requests that wait in a lane',
    'three messages in one turn',
    'single message delivered',
    'further entry',
    'upgrade',
    'release reports a loss',
    'lock is busy',
    ...each('clean at once:', 'acquire', 'release', 'flight'),
    'clean after a fault',
  ],
  rare: [
    'extension',
    'extension fails: LOCK_LOST',
    ...each('lease:', 'tryAcquire done', 'tryAcquire refused', 'extend done', 'extend refused', 'release done'),
    ...each('grant:', 'campaign', 'lead', 'tick', 'flight', 'mutex', 'web lock', 'steal', 'attach'),
    ...each('grant with', 'isScoped', 'endsWithHold'),
    ...each('loss:', 'session', 'handed-over', 'closed', 'failed'),
    ...each('error:', 'CANCELLED', 'TIMEOUT', 'DEADLOCK', 'SESSION_EXPIRED', 'SHUTTING_DOWN', 'NOT_HELD'),
    ...each('given up:', 'applied', 'not-applied', 'unknown'),
    ...each('callback:', 'lost', 'jeopardy', 'recovered', 'contended', 'revokeRequested', 'onQueued', 'onError'),
    ...each('listener for lost:', 'request again', 'release', 'close'),
    ...each('fault:', 'pause thread', 'end thread'),
    ...each('loss in a block:', 'forced', 'deadline', 'session'),
    ...absenceEvents,
    'views with other messages',
    'requests beyond the fixed bound',
    'heartbeats beside a backlog',
    'closes behind a backlog',
    'streams that a crowded node ends',
    'held in a block beyond the TTL',
    'hung holder loses its lock',
    'maxHold in a block',
    'suspend in a block',
    'thread ends in a block',
    'grant of several locks',
    'further turn',
    'downgrade',
    'slot was done',
    'result of another caller',
    'partition moves',
    ...each('clean at once:', 'try', 'use', 'campaign', 'lead', 'tick', 'mutex', 'web lock', 'partitions'),
    'clean-up that follows a fault',
    ...each('query:', 'events', 'inspect', 'result'),
    ...each('reader ends by', 'signal', 'return', 'break'),
    'work of a flight throws',
    ...each('flight runs', 'after failed work', 'beside hung work'),
    'error of another caller',
    'loss of another caller',
    'own throws',
    'partition moves after own has thrown',
    ...each('worker crashes', 'with partitions', 'without partitions'),
    'share is checked in a crash loop',
    'session closed by an operator',
    'further lock in a grace period',
    'release that meets a close',
    'release that its session leaves unconfirmed',
    'close at once',
    'close with a grace period',
    'level raised between steps',
    'clock jumps under a hold',
    'grant that is lost on arrival',
    'grant after a lock delay',
    'entry after the release of another',
    'two upgrades at once',
    'loss during an upgrade',
    'forced holder does not know yet',
    'sticky hold without a session',
    'attach is given up after it was sent',
    'ticket is void after a lost session',
  ],
};
