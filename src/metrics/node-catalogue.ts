import { each, type Metric, type NumberMetric, single } from './metric.ts';
import type { HostFigures, NodeFigures } from './source.ts';

type Read = (figures: NodeFigures & HostFigures) => ReturnType<NumberMetric['read']>;

const number = (type: 'counter' | 'gauge', name: string, help: string, read: Read): Metric => ({
  name: `holdfast_node_${name}`,
  help,
  type,
  read: ({ node }) => {
    const figures = node?.();
    return figures === undefined ? [] : read(figures);
  },
});

const flag = (isSet: boolean): number => (isSet ? 1 : 0);

/** Metrics of one node. A client has none of them. */
export const nodeCatalogue: readonly Metric[] = [
  number('gauge', 'info', 'Always 1. The labels have the role and the feature level.', ({ role, level }) => [
    { labels: { role, level: level === undefined ? '' : String(level) }, value: 1 },
  ]),
  number('gauge', 'has_leader', '1 if the node knows a leader, otherwise 0.', ({ hasLeader }) =>
    single(flag(hasLeader)),
  ),
  number('gauge', 'is_leader', '1 if the node is the leader, otherwise 0.', ({ role }) =>
    single(flag(role === 'leader')),
  ),
  number('counter', 'leader_changes_total', 'How often the node learned of another leader.', ({ member }) =>
    single(member?.leaderChanges),
  ),
  number('gauge', 'term', 'The Raft term.', ({ term }) => single(term)),
  number('gauge', 'log_commit_index', 'Index of the last log entry that is known to be committed.', ({ commitIndex }) =>
    single(commitIndex),
  ),
  number('gauge', 'log_applied_index', 'Index of the last log entry that was executed.', ({ appliedIndex }) =>
    single(appliedIndex),
  ),
  number('gauge', 'log_bytes', 'Size of the log entries in memory.', ({ member }) => single(member?.logBytes)),
  {
    name: 'holdfast_node_disk_write_duration_seconds',
    help: 'Duration of the synced writes to the log. Every grant waits for one on a majority of the voters.',
    type: 'histogram',
    read: ({ node }) => single(node?.()?.member?.diskWrites),
    listen: ({ node }, record) => node?.()?.member?.diskWrites.listen((ms) => record({}, ms)) ?? (() => undefined),
  },
  number('gauge', 'disk_write_age_seconds', 'Time since the current write began; 0 if there is none.', ({ member }) =>
    single(member && member.writeMs / 1_000),
  ),
  {
    name: 'holdfast_node_event_loop_delay_seconds',
    help: 'How late timers fire, because the event loop is blocked or the process is paused. Everything else is then late, too.',
    type: 'histogram',
    read: ({ node }) => single(node?.()?.loopDelays),
    listen: ({ node }, record) => node?.()?.loopDelays?.listen((ms) => record({}, ms)) ?? (() => undefined),
  },
  {
    name: 'holdfast_node_application_loop_delay_seconds',
    help: 'How late the timers of the application fire. Only if the node has a thread, and so an event loop of its own.',
    type: 'histogram',
    read: ({ node }) => single(node?.()?.applicationLoop?.delays),
    listen: ({ node }, record) => node?.()?.applicationLoop?.delays.listen((ms) => record({}, ms)) ?? (() => undefined),
  },
  number(
    'gauge',
    'application_loop_blocked_seconds',
    'For how long the event loop of the application has been blocked. Only if the node has a thread.',
    ({ applicationLoop }) => single(applicationLoop && applicationLoop.blockedMs / 1_000),
  ),
  number('gauge', 'disk_free_bytes', 'Free space on the disk of the data directory.', ({ diskFreeBytes }) =>
    single(diskFreeBytes),
  ),
  number('gauge', 'disk_reserve_bytes', 'With less free space, no new locks are accepted.', ({ diskReserveBytes }) =>
    single(diskReserveBytes),
  ),
  number('gauge', 'heap_used_bytes', "Used heap of the node's process or thread, garbage included.", ({ heap }) =>
    single(heap?.usedBytes),
  ),
  number('gauge', 'heap_limit_bytes', 'That process or thread ends when its heap has about this size.', ({ heap }) =>
    single(heap?.limitBytes),
  ),
  number(
    'gauge',
    'application_heap_used_bytes',
    'Used heap of the application. Only if the node has a thread.',
    (all) => single(all.applicationHeap?.usedBytes),
  ),
  number('gauge', 'application_heap_limit_bytes', 'The application ends when its heap has about this size.', (all) =>
    single(all.applicationHeap?.limitBytes),
  ),
  number('gauge', 'container_used_bytes', 'Memory of this process. Only if its container has a limit.', (all) =>
    single(all.container?.usedBytes),
  ),
  number('gauge', 'container_limit_bytes', 'The memory limit of the container.', ({ container }) =>
    single(container?.limitBytes),
  ),
  number(
    'gauge',
    'certificate_expiry_timestamp_seconds',
    'When the certificate of the node expires, in seconds since 1970.',
    ({ certificateExpiresAt }) => single(certificateExpiresAt && certificateExpiresAt / 1_000),
  ),
  number('gauge', 'peer_up', '1 if the node is connected to this member, otherwise 0.', ({ peers }) =>
    each(
      'peer',
      peers.map(({ id, isConnected }) => [id, flag(isConnected)]),
    ),
  ),
  number('gauge', 'peer_lag_entries', 'Committed entries that the peer lacks. Only at the leader.', ({ peers }) =>
    each(
      'peer',
      peers.flatMap(({ id, lagEntries }) => (lagEntries === undefined ? [] : [[id, lagEntries] as const])),
    ),
  ),
];
