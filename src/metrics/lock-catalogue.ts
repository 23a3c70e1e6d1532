import { packageVersion } from '../platform/index.ts';
import type { DurationSeries } from './duration-series.ts';
import type { LockMetrics } from './lock-metrics.ts';
import { each, type HistogramMetric, type Metric, single } from './metric.ts';

/** Metrics of the locks of one node or client. They can be added up over processes. */
export const lockCatalogue: readonly Metric[] = [
  {
    name: 'holdfast_build_info',
    help: 'Always 1. The label has the version of this package.',
    type: 'gauge',
    read: () => {
      const version = packageVersion();
      return version === undefined ? [] : [{ labels: { version }, value: 1 }];
    },
  },
  durations({
    name: 'holdfast_acquire_duration_seconds',
    help: 'Time from the call of an acquire to its end, by kind of lock and outcome.',
    labels: ['kind', 'outcome'],
    of: ({ acquires }) => acquires,
  }),
  durations({
    name: 'holdfast_hold_duration_seconds',
    help: 'Time for which locks were held, by kind of lock and how the hold ended.',
    labels: ['kind', 'end'],
    of: ({ holds }) => holds,
  }),
  {
    name: 'holdfast_acquires_contended_total',
    help: 'Acquires that had to wait in a queue.',
    type: 'counter',
    read: ({ sessions }) => single(sessions?.metrics.contended),
  },
  {
    name: 'holdfast_holds_lost_total',
    help: 'Locks that were lost before they were released, by reason.',
    type: 'counter',
    read: ({ sessions }) => each('reason', Object.entries(sessions?.metrics.losses ?? {})),
  },
  {
    name: 'holdfast_refusals_total',
    help: 'Acquires that failed other than by a timeout or an abort, by error code.',
    type: 'counter',
    read: ({ sessions }) => each('code', sessions?.metrics.refusals ?? []),
  },
  {
    name: 'holdfast_session_jeopardy_total',
    help: 'How often a session was in danger: a heartbeat was overdue, or the clocks jumped.',
    type: 'counter',
    read: ({ sessions }) => single(sessions?.metrics.jeopardies),
  },
  {
    name: 'holdfast_heartbeat_age_seconds',
    help: 'Time since the newest acknowledged heartbeat was sent. Locks are lost when it nears the session TTL.',
    type: 'gauge',
    read: ({ sessions }) => single(inSeconds(sessions?.heartbeatAgeMs)),
  },
  {
    name: 'holdfast_heartbeat_delay_seconds',
    help: 'How late heartbeats were sent, because the event loop was blocked or the process was paused.',
    type: 'histogram',
    read: ({ sessions }) => single(sessions?.metrics.heartbeatDelays),
    listen: ({ sessions }, record) =>
      sessions?.metrics.heartbeatDelays.listen((ms) => record({}, ms)) ?? (() => undefined),
  },
  {
    name: 'holdfast_open_requests',
    help: 'Requests of this process that have no final answer yet, waiting acquires included.',
    type: 'gauge',
    read: ({ sessions }) => single(sessions?.openRequests),
  },
  {
    name: 'holdfast_unsent_requests',
    help: 'Requests that wait in this process until the cluster can take them.',
    type: 'gauge',
    read: ({ sessions }) => single(sessions?.unsentRequests),
  },
  {
    name: 'holdfast_partitions_owned',
    help: 'Partitions on which this process works.',
    type: 'gauge',
    read: ({ sessions }) => single(sessions?.metrics.partitions('owned')),
  },
  {
    name: 'holdfast_partitions_unowned',
    help: 'Partitions that are assigned to this process, but wait for their former owner or for a retry.',
    type: 'gauge',
    read: ({ sessions }) => single(sessions?.metrics.partitions('unowned')),
  },
];

const inSeconds = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : ms / 1_000);

interface SeriesMetric {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly [string, string];
  readonly of: (metrics: LockMetrics) => DurationSeries<string, string>;
}

function durations({ name, help, labels: [one, other], of }: SeriesMetric): HistogramMetric {
  return {
    name,
    help,
    type: 'histogram',
    read: ({ sessions }) =>
      sessions === undefined
        ? []
        : Array.from(of(sessions.metrics), ([first, second, value]) => ({
            labels: { [one]: first, [other]: second },
            value,
          })),
    listen: ({ sessions }, record) =>
      sessions === undefined
        ? () => undefined
        : of(sessions.metrics).listen((first, second, ms) => record({ [one]: first, [other]: second }, ms)),
  };
}
