import { formatDuration } from '../common/duration.ts';
import { type DemoCluster, sessionTtlMs } from './cluster.ts';

/** The result of the demo; `--json` prints these fields. */
export interface DemoSummary {
  /** Whether all checks passed. */
  readonly ok: boolean;
  /** Number of critical sections. */
  readonly grants: number;
  /** Number of overlapping critical sections under the same lock. */
  readonly overlaps: number;
  /** Number of writes that were refused because a higher token had been seen. */
  readonly staleRefused: number;
  /** The longest time in which no critical section started, in milliseconds. */
  readonly longestGapMs: number;
  /** Whether the tokens of each lock rose from holder to holder. */
  readonly tokensMonotonic: boolean;
  /** Number of accepted writes. */
  readonly increments: number;
  /** The sum of all counters. It is lower than `increments` if two holders ever read the same value. */
  readonly counted: number;
  readonly killedLeader: string | undefined;
  readonly newLeader: string | undefined;
  /** Milliseconds from the kill to the first grant that was requested after it. */
  readonly failoverMs: number | undefined;
  /** Number of critical sections after the kill. */
  readonly grantsAfterKill: number;
  /** Number of critical sections on the killed node after its restart. */
  readonly grantsAfterRestart: number;
  /** Descriptions of the failed checks. */
  readonly broken: readonly string[];
}

/** What happened during the demo, as input for the summary. */
export interface DemoHistory {
  readonly killed: string | undefined;
  /** Monotonic milliseconds. Undefined if no leader was killed. */
  readonly killedAt: number | undefined;
  readonly restartedAt: number | undefined;
  readonly newLeader: string | undefined;
  readonly closedWell: boolean;
}

export function summarize(cluster: DemoCluster, history: DemoHistory): DemoSummary {
  const { sections } = cluster;
  const counters = [...cluster.counters.values()];
  const { killed, killedAt, restartedAt, newLeader } = history;
  const next = killedAt === undefined ? undefined : sections.firstRequestedSince(killedAt);
  const found = {
    grants: sections.grants,
    overlaps: sections.overlaps().length,
    staleRefused: sum(counters.map(({ refused }) => refused)),
    longestGapMs: Math.round(sections.longestGapMs()),
    tokensMonotonic: sections.tokensRise,
    increments: sum(counters.map(({ increments }) => increments)),
    counted: sum(counters.map(({ value }) => value)),
    killedLeader: killed,
    newLeader,
    failoverMs: killedAt === undefined || next === undefined ? undefined : Math.round(next - killedAt),
    grantsAfterKill: killedAt === undefined ? 0 : sections.grantsSince(killedAt),
    grantsAfterRestart: restartedAt === undefined ? 0 : sections.grantsSince(restartedAt, killed),
  };
  const broken = claims(found, history).flatMap(([holds, otherwise]) => (holds ? [] : [otherwise]));
  return { ok: broken.length === 0, ...found, broken };
}

type Found = Omit<DemoSummary, 'ok' | 'broken'>;

const claims = (found: Found, history: DemoHistory): readonly (readonly [holds: boolean, otherwise: string])[] => [
  [found.grants > 0, 'no worker entered a critical section'],
  [found.overlaps === 0, `${found.overlaps} critical sections overlapped`],
  [found.tokensMonotonic, 'a fencing token did not rise'],
  [found.counted === found.increments, `${found.increments} increments, but the counters say ${found.counted}`],
  [found.killedLeader !== undefined, 'there was no leader to kill'],
  [found.newLeader !== undefined && found.newLeader !== found.killedLeader, 'no other node took over the leadership'],
  [found.grantsAfterKill > 0, 'no lock was granted after the kill'],
  [found.grantsAfterRestart > 0, 'the restarted node did not take part again'],
  [history.closedWell, 'a node did not close in time'],
];

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

function sectionsText({ grants, increments }: DemoSummary): string {
  const cutShort = grants - increments;
  return cutShort > 0 ? `${grants}, of which the kill or a lost lock cut ${cutShort} short` : `${grants}`;
}

/** Formats the summary as text. */
export function summaryText(summary: DemoSummary): string {
  const { failoverMs } = summary;
  const rows: readonly (readonly [string, string])[] = [
    ['critical sections', sectionsText(summary)],
    ['overlaps', `${summary.overlaps}`],
    ['tokens rise', summary.tokensMonotonic ? 'yes, from every holder to the next' : 'NO'],
    [
      'shared counters',
      `${summary.counted} after ${summary.increments} increments; each section that finished made one`,
    ],
    ['late writes refused', `${summary.staleRefused}; the workers make them on purpose, with an old token`],
    ['leader killed', `${summary.killedLeader ?? 'none'}, then ${summary.newLeader ?? 'nobody'} led`],
    ['next grant after', failoverMs === undefined ? 'never' : formatDuration(failoverMs)],
    [
      'longest gap',
      `${formatDuration(summary.longestGapMs)}; a killed process keeps its locks for a TTL of ${formatDuration(sessionTtlMs)}`,
    ],
    ['after its restart', `${summary.grantsAfterRestart} critical sections on the killed node`],
  ];
  const verdict = summary.ok ? 'Everything held.' : `Broken: ${summary.broken.join('; ')}.`;
  return [...rows.map(([name, value]) => `  ${name.padEnd(21)}${value}`), '', verdict].join('\n');
}
