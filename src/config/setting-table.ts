// The settings of `holdfast serve` and `optionsFromEnv`. One row gives a setting its flag, variable, file key, type,
// validation, help and place in holdfast.schema.json. `--help` loads this file, so its imports must stay small.

import {
  defaultAddress,
  defaultCheckpointEntries,
  defaultCloseTimeoutMs,
  defaultDataFolder,
  defaultElectionTimeoutMs,
  defaultHeartbeatIntervalMs,
  defaultHost,
  defaultKeptEntries,
  defaultKeptEvents,
  defaultSessionTtlMs,
  healthPortOffset,
  uiPortOffset,
} from '../defaults.ts';
import { durationText } from './duration.ts';
import type { SettingKind } from './setting-kinds.ts';

export interface Setting {
  /** Its heading in `--help`. */
  readonly group: string;
  /** Which values it takes: see `setting-kinds.ts`. */
  readonly kind: SettingKind;
  /** What follows the flag in `--help`. A switch has nothing. */
  readonly value?: string;
  /** The default of `serve`, as a user would write it. Otherwise, and for `optionsFromEnv`, that of the library applies. */
  readonly default?: string | boolean;
  /**
   * - `options`, `limits`: `Holdfast.open` gets it under its own name, in `options` or `options.limits`.
   * - `serve`: only that command uses it.
   * - Absent: it becomes an option together with other settings, in `node-options.ts`.
   */
  readonly to?: 'options' | 'limits' | 'serve';
  readonly help: string;
}

/** The name of a setting in a configuration file. `sessionTtl` is also `--session-ttl` and `HOLDFAST_SESSION_TTL`. */
export type SettingKey = keyof typeof settingTable;

/** In the order of `--help`. A computed text is a getter, because `isolatedDeclarations` needs its type. */
export const settingTable = {
  nodeId: {
    group: 'This node',
    kind: 'nodeId',
    value: '<id>',
    to: 'options',
    help: 'the name of this node among the members',
  },
  listen: {
    group: 'This node',
    kind: 'hostAndPort',
    value: '<host:port>',
    get default(): string {
      return defaultAddress;
    },
    to: 'options',
    get help(): string {
      return `address for other nodes and clients; default ${this.default}`;
    },
  },
  advertise: {
    group: 'This node',
    kind: 'address',
    value: '<host:port>',
    to: 'options',
    help: 'the address that others use for this node; default: as in --members, or --listen',
  },
  dataDir: {
    group: 'This node',
    kind: 'path',
    value: '<path>',
    to: 'options',
    get help(): string {
      return `where the node keeps its data; default ${defaultDataFolder}/<node id>`;
    },
  },
  // Its default is longer than a node needs to close, so that the next process can start before the former has ended.
  dataDirTimeout: {
    group: 'This node',
    kind: 'duration',
    value: '<duration>',
    default: '30s',
    to: 'options',
    get help(): string {
      return `how long to wait for a data directory that is in use; default ${this.default}`;
    },
  },

  members: {
    group: 'Its cluster',
    kind: 'members',
    value: '<a=host:port,...>',
    help: 'the first members of the cluster; default: this node alone',
  },
  join: {
    group: 'Its cluster',
    kind: 'join',
    value: '[auto]',
    default: false,
    help: 'join the cluster of --members, which admits this node by "holdfast members add"; auto: join the cluster of --founders by itself',
  },
  founders: {
    group: 'Its cluster',
    kind: 'founders',
    value: '<a=host:port,...>',
    help: 'with --join auto: who founds the cluster, or a template like h-{0..2}.h:7400',
  },
  discover: {
    group: 'Its cluster',
    kind: 'discover',
    value: '<dns:name:port>',
    help: 'with --join auto: where else nodes of the cluster can be found',
  },
  founded: {
    group: 'Its cluster',
    kind: 'switch',
    default: false,
    help: 'with --join auto: the fleet has its cluster, so never found another',
  },
  onlyFoundersVote: {
    group: 'Its cluster',
    kind: 'switch',
    default: false,
    help: 'with --join auto: other processes become standbys or clients, but never voters',
  },
  sealed: {
    group: 'Its cluster',
    kind: 'switch',
    default: false,
    to: 'options',
    help: 'grant nothing in a new cluster before "holdfast restore" or "holdfast unseal"',
  },
  avoidLeadership: {
    group: 'Its cluster',
    kind: 'switch',
    default: false,
    to: 'options',
    help: 'transfer leadership whenever another voter can take it',
  },

  insecure: {
    group: 'Security',
    kind: 'switch',
    default: false,
    to: 'options',
    help: 'allow unencrypted connections beyond loopback, on a private network',
  },
  tlsDir: {
    group: 'Security',
    kind: 'path',
    value: '<path>',
    help: 'encrypt all connections: directory with tls.crt, tls.key and ca.crt',
  },
  tlsCert: {
    group: 'Security',
    kind: 'path',
    value: '<file>',
    help: 'certificate of this node; default: in --tls-dir',
  },
  tlsKey: { group: 'Security', kind: 'path', value: '<file>', help: 'its private key; default: in --tls-dir' },
  tlsCa: {
    group: 'Security',
    kind: 'path',
    value: '<file>',
    help: 'certificates of the trusted authorities; default: in --tls-dir',
  },
  tlsNodeNames: {
    group: 'Security',
    kind: 'names',
    value: '<name,...>',
    help: 'names that only certificates of nodes have, such as *.holdfast.prod.svc',
  },
  auth: {
    group: 'Security',
    kind: 'path',
    value: '<file>',
    to: 'options',
    help: 'JSON file that says what clients may do; default: everything',
  },

  drain: {
    group: 'Stopping',
    kind: 'durationUpToAnHour',
    value: '<duration>',
    to: 'serve',
    help: 'after a stop signal, fail /readyz first and serve on for this time; default: none',
  },
  leaveOnStop: {
    group: 'Stopping',
    kind: 'switch',
    default: false,
    to: 'serve',
    help: 'give up the membership when the node is stopped, if the cluster stays as safe',
  },
  closeTimeout: {
    group: 'Stopping',
    kind: 'duration',
    value: '<duration>',
    to: 'options',
    get help(): string {
      return `time limit for a graceful stop; default ${durationText(defaultCloseTimeoutMs)}, and up to 20s more with very many clients`;
    },
  },

  healthListen: {
    group: 'Monitoring',
    kind: 'addressOrOff',
    value: '<host:port|off>',
    to: 'options',
    get help(): string {
      return `address for HTTP /livez, /readyz and /metrics; default: the port of --listen + ${healthPortOffset}`;
    },
  },
  ui: {
    group: 'Monitoring',
    kind: 'addressOrSwitch',
    value: '[host:port]',
    to: 'serve',
    get help(): string {
      return `serve the dashboard; default: on ${defaultHost}, at the port of --listen + ${uiPortOffset}`;
    },
  },
  uiTokenFile: {
    group: 'Monitoring',
    kind: 'path',
    value: '<file>',
    to: 'serve',
    help: 'file with the secret of the dashboard; default: a new one at each start',
  },
  uiOperate: {
    group: 'Monitoring',
    kind: 'switch',
    default: false,
    to: 'serve',
    help: 'let the dashboard release locks and close sessions',
  },
  logLevel: {
    group: 'Monitoring',
    kind: 'logLevel',
    value: '<level>',
    default: 'info',
    to: 'serve',
    get help(): string {
      return `default ${this.default}; as JSON lines on stdout unless that is a terminal`;
    },
  },
  journal: {
    group: 'Monitoring',
    kind: 'path',
    value: '<file>',
    to: 'options',
    help: 'for debugging: append applied entries and votes to this file as JSON lines; default: none',
  },

  sessionTtl: {
    group: 'Tuning',
    kind: 'duration',
    value: '<duration>',
    to: 'options',
    get help(): string {
      return `session TTL of locks that this process holds; default ${durationText(defaultSessionTtlMs)}`;
    },
  },
  heartbeatInterval: {
    group: 'Tuning',
    kind: 'duration',
    value: '<duration>',
    to: 'options',
    get help(): string {
      return `interval between heartbeats of the leader; default ${durationText(defaultHeartbeatIntervalMs)}`;
    },
  },
  electionTimeout: {
    group: 'Tuning',
    kind: 'duration',
    value: '<duration>',
    to: 'options',
    get help(): string {
      return `time without heartbeats after which a new leader is elected; default ${durationText(defaultElectionTimeoutMs)}`;
    },
  },
  checkpointEntries: {
    group: 'Tuning',
    kind: 'count',
    value: '<count>',
    to: 'limits',
    get help(): string {
      return `number of log entries between two checkpoints of the table; default ${defaultCheckpointEntries}`;
    },
  },
  keptEntries: {
    group: 'Tuning',
    kind: 'count',
    value: '<count>',
    to: 'limits',
    get help(): string {
      return `number of log entries kept for nodes that are behind; default ${defaultKeptEntries}`;
    },
  },
  keptEvents: {
    group: 'Tuning',
    kind: 'count',
    value: '<count>',
    to: 'limits',
    get help(): string {
      return `number of events kept for watchers, 1024 to 1000000; default ${defaultKeptEvents}`;
    },
  },
} as const;

export const isSettingKey = (key: string): key is SettingKey => Object.hasOwn(settingTable, key);

export const settingKeys: readonly SettingKey[] = Object.keys(settingTable).filter(isSettingKey);

/** A row, with the fields that it leaves out. */
export const settingOf = (key: SettingKey): Setting => settingTable[key];
