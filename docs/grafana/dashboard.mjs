// Writes holdfast.json, the dashboard for Grafana, from this table of panels: node docs/grafana/dashboard.mjs

import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

// Remote clients do not know the id of their cluster, so an empty label counts as well.
const ours = 'cluster=~"$cluster|"';
const perSecond = (metric, labels = '') => `rate(${metric}{${ours}${labels}}[$__rate_interval])`;
const perHour = (metric) => `increase(${metric}{${ours}}[1h])`;
const quantile = (share, metric, by = 'le', labels = '') =>
  `histogram_quantile(${share}, sum by (${by}) (${perSecond(`${metric}_bucket`, labels)}))`;
const granted = ',outcome="granted"';

/** Each panel: title, unit, and the lines by legend. A row has four panels at most. */
const rows = {
  'Can I rely on it?': [
    ['A leader is known', 'bool_yes_no', { '{{cluster}}': `max by (cluster) (holdfast_node_has_leader{${ours}})` }],
    [
      'Voters that may still fail',
      'short',
      { '{{cluster}}': `max by (cluster) (holdfast_cluster_spare_voters{${ours}})` },
    ],
    ['Locks lost per hour', 'short', { '{{reason}}': `sum by (reason) (${perHour('holdfast_holds_lost_total')})` }],
    ['Longest wait', 's', { '{{cluster}}': `max by (cluster) (holdfast_cluster_oldest_wait_seconds{${ours}})` }],
  ],
  Waiting: [
    [
      'Time to acquire',
      's',
      {
        p50: quantile(0.5, 'holdfast_acquire_duration_seconds', 'le', granted),
        p95: quantile(0.95, 'holdfast_acquire_duration_seconds', 'le', granted),
        p99: quantile(0.99, 'holdfast_acquire_duration_seconds', 'le', granted),
      },
    ],
    [
      'Acquires by outcome',
      'ops',
      { '{{outcome}}': `sum by (outcome) (${perSecond('holdfast_acquire_duration_seconds_count')})` },
    ],
    [
      'Acquires that had to wait',
      'percentunit',
      {
        share: `sum(${perSecond('holdfast_acquires_contended_total')}) / sum(${perSecond('holdfast_acquire_duration_seconds_count')})`,
      },
    ],
    ['Time held, p99', 's', { '{{kind}}': quantile(0.99, 'holdfast_hold_duration_seconds', 'kind, le') }],
  ],
  'The lock table': [
    ['Holds', 'short', { '{{cluster}}': `max by (cluster) (holdfast_cluster_holds{${ours}})` }],
    ['Waiters', 'short', { '{{cluster}}': `max by (cluster) (holdfast_cluster_waiters{${ours}})` }],
    ['Sessions', 'short', { '{{cluster}}': `max by (cluster) (holdfast_cluster_sessions{${ours}})` }],
    ['Acquires refused', 'ops', { '{{code}}': `sum by (code) (${perSecond('holdfast_refusals_total')})` }],
  ],
  'Processes with locks': [
    [
      'Age of the last heartbeat',
      's',
      { '{{node}}{{client}}': `max by (node, client) (holdfast_heartbeat_age_seconds{${ours}})` },
    ],
    [
      'Delay of heartbeats, p99',
      's',
      { '{{node}}{{client}}': quantile(0.99, 'holdfast_heartbeat_delay_seconds', 'node, client, le') },
    ],
    [
      'Sessions in danger per hour',
      'short',
      { '{{node}}{{client}}': `sum by (node, client) (${perHour('holdfast_session_jeopardy_total')})` },
    ],
    ['Open requests', 'short', { '{{node}}{{client}}': `max by (node, client) (holdfast_open_requests{${ours}})` }],
  ],
  Nodes: [
    ['Free disk space', 'bytes', { '{{node}}': `max by (node) (holdfast_node_disk_free_bytes{${ours}})` }],
    ['Disk writes, p99', 's', { '{{node}}': quantile(0.99, 'holdfast_node_disk_write_duration_seconds', 'node, le') }],
    ['Entries behind', 'short', { '{{peer}}': `max by (peer) (holdfast_node_peer_lag_entries{${ours}})` }],
    [
      'New leaders per hour',
      'short',
      { '{{node}}': `max by (node) (${perHour('holdfast_node_leader_changes_total')})` },
    ],
  ],
  Quotas: [
    [
      'Share in use',
      'percentunit',
      {
        '{{cluster}} {{quota}}': `max by (cluster, quota) (holdfast_cluster_quota_used{${ours}} / holdfast_cluster_quota_limit{${ours}})`,
      },
    ],
  ],
};

const datasource = { type: 'prometheus', uid: '$datasource' };
const height = 8;
const width = 6;

const panelOf = ([title, unit, lines], { id, x, y }) => ({
  id,
  type: 'timeseries',
  title,
  datasource,
  gridPos: { h: height, w: width, x, y },
  fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
  targets: Object.entries(lines).map(([legendFormat, expr], at) => ({
    refId: String.fromCharCode(65 + at),
    datasource,
    expr,
    legendFormat,
  })),
});

const panels = Object.entries(rows).flatMap(([title, row], at) => {
  const y = at * (height + 1);
  const heading = {
    id: 10 * (at + 1),
    type: 'row',
    title,
    collapsed: false,
    gridPos: { h: 1, w: 24, x: 0, y },
    panels: [],
  };
  return [heading, ...row.map((panel, of) => panelOf(panel, { id: heading.id + of + 1, x: of * width, y: y + 1 }))];
});

export const dashboard = {
  uid: 'holdfast',
  title: 'Holdfast',
  tags: ['holdfast'],
  schemaVersion: 39,
  refresh: '30s',
  time: { from: 'now-6h', to: 'now' },
  templating: {
    list: [
      { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
      {
        name: 'cluster',
        label: 'Cluster',
        type: 'query',
        datasource,
        query: { query: 'label_values(holdfast_node_info, cluster)', refId: 'cluster' },
        refresh: 2,
        includeAll: true,
        multi: true,
        allValue: '.*',
        current: { text: 'All', value: '$__all' },
      },
    ],
  },
  panels,
};

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(new URL('holdfast.json', import.meta.url), `${JSON.stringify(dashboard, null, 2)}\n`);
}
