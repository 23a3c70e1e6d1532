import { z } from 'zod';
import { type Address, formatAddress, parseAddress } from '../../platform/index.ts';
import { durationMs } from '../common/duration.ts';
import { homePath } from '../common/home-path.ts';
import { flagName, logLevels, type SettingKey, settingKeys, variableName } from '../common/setting-names.ts';
import { type NodeFiles, nodeFiles } from '../common/tls-settings.ts';
import type { NameOf } from '../common/typed-names.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { type ConfigFile, configFileAt } from './config-file.ts';

/**
 * Validated settings of `holdfast serve`. Times are milliseconds. Undefined settings get the default of the library.
 */
export interface ServeSettings {
  readonly nodeId: string;
  readonly listen: string;
  readonly advertise: string | undefined;
  readonly dataDir: string;
  readonly dataDirTimeout: number;
  readonly members: Readonly<Record<string, string>> | undefined;
  readonly join: boolean | 'auto';
  /** For `join: 'auto'`, as in `JoiningOptions`. */
  readonly founders: Readonly<Record<string, string>> | string | undefined;
  readonly discover: string | undefined;
  readonly founded: boolean;
  readonly sealed: boolean;
  readonly avoidLeadership: boolean;
  /** The node leaves the cluster when a signal stops it. */
  readonly leaveOnStop: boolean;
  /** How long the node serves on after a stop signal, while `/readyz` answers 503. */
  readonly drain: number | undefined;
  readonly insecure: boolean;
  /** Undefined: no encryption. */
  readonly tls: (NodeFiles & { readonly nodeNames: readonly string[] | undefined }) | undefined;
  /** Undefined: every client may do everything. */
  readonly auth: string | undefined;
  readonly sessionTtl: number | undefined;
  readonly heartbeatInterval: number | undefined;
  readonly electionTimeout: number | undefined;
  readonly closeTimeout: number | undefined;
  /** Undefined: no dashboard. */
  readonly ui: UiSettings | undefined;
  /** Undefined: no health port. */
  readonly healthListen: string | undefined;
  readonly logLevel: LogLevel;
  /** Undefined: no trace file. */
  readonly journal: string | undefined;
  /** As in `HoldfastOptions.limits`. */
  readonly checkpointEntries: number | undefined;
  readonly keptEntries: number | undefined;
  readonly keptEvents: number | undefined;
}

export interface UiSettings {
  readonly listen: string;
  /** Undefined: no password, which is allowed on loopback only. */
  readonly tokenFile: string | undefined;
  /** The page can also release locks and close sessions. */
  readonly operate: boolean;
}

export type LogLevel = (typeof logLevels)[number];

/** Flags as the command line gives them: text, or true for a switch. */
export type ServeFlags = { readonly [key in SettingKey | 'config' | 'json']?: string | boolean };

const drainMsMax = 3_600_000;

/** Longer than a node needs to close, so that its next process can start before it has ended. */
const dataDirTimeoutMs = 15_000;

const duration = z.union([z.int().nonnegative(), z.string()], 'expected a duration').transform((given, context) => {
  const ms = typeof given === 'number' ? given : durationMs(given);
  if (ms !== undefined) return ms;
  context.addIssue(`expected a duration such as 250ms, 5s or 2m, got "${given}"`);
  return z.NEVER;
});

const address = z.string('expected host:port').transform((given, context) => {
  const found = parseAddress(given, 'lenient').address;
  if (found !== undefined) return found;
  context.addIssue(`expected host:port with a port from 0 to 65535, got "${given}"`);
  return z.NEVER;
});

const count = z
  .union([z.int(), z.string().regex(/^\d{1,9}$/, 'expected a whole number')], 'expected a whole number')
  .transform(Number);

const flag = z.union([z.boolean(), z.enum(['true', 'false', '1', '0'])], 'expected true or false');

const isOn = (given: boolean | string): boolean => given === true || given === 'true' || given === '1';

const memberList = z.union(
  [z.record(z.string(), z.string()), z.string()],
  'expected a=host:port,b=host:port or an object of them',
);

const members = memberList.transform(membersIn);

/** A template such as `holdfast-{0..2}.holdfast:7400` is expanded by the library. */
const founders = memberList.transform((given, context) =>
  typeof given === 'string' && given.includes('{') ? given : membersIn(given, context),
);

const path = z.string('expected a path').min(1, 'expected a path, got nothing').transform(homePath);

const names = z
  .union([z.array(z.string()), z.string()], 'expected names')
  .transform((given) => (typeof given === 'string' ? entriesIn(given) : given));

const schema = z.object({
  nodeId: z.string('expected a node id').min(1, 'expected a node id, got nothing').optional(),
  listen: address.optional(),
  advertise: address.transform(formatAddress).optional(),
  dataDir: path.optional(),
  dataDirTimeout: duration.optional(),
  members: members.optional(),
  join: z
    .union([z.literal('auto'), flag], 'expected true, false or auto')
    .transform((given) => (given === 'auto' ? given : isOn(given)))
    .optional(),
  founders: founders.optional(),
  discover: z.string('expected dns:name:port').optional(),
  founded: flag.transform(isOn).optional(),
  sealed: flag.transform(isOn).optional(),
  avoidLeadership: flag.transform(isOn).optional(),
  leaveOnStop: flag.transform(isOn).optional(),
  drain: duration.refine((ms) => ms <= drainMsMax, 'expected at most 1h').optional(),
  insecure: flag.transform(isOn).optional(),
  tlsDir: path.optional(),
  tlsCert: path.optional(),
  tlsKey: path.optional(),
  tlsCa: path.optional(),
  tlsNodeNames: names.optional(),
  auth: path.optional(),
  sessionTtl: duration.optional(),
  heartbeatInterval: duration.optional(),
  electionTimeout: duration.optional(),
  closeTimeout: duration.optional(),
  ui: z.union([flag.transform(isOn), address], 'expected host:port, or true for a port on this machine').optional(),
  uiTokenFile: path.optional(),
  uiOperate: flag.transform(isOn).optional(),
  healthListen: z.union([z.literal(['off', false]), address], 'expected host:port or off').optional(),
  logLevel: z.enum(logLevels, `expected one of ${logLevels.join(', ')}`).optional(),
  journal: path.optional(),
  checkpointEntries: count.optional(),
  keptEntries: count.optional(),
  keptEvents: count.optional(),
} satisfies Record<SettingKey, z.ZodType>);

type Checked = z.output<typeof schema>;

/**
 * Combines all sources of settings. Flags have precedence over the environment, the environment over the configuration
 * file, and the file over the defaults.
 */
export function serveSettings(
  flags: ServeFlags,
  environment: NodeJS.ProcessEnv,
  file: ConfigFile | undefined = configFileOf(flags, environment),
): ServeSettings {
  const layers = settingKeys.map((key) => layerOf(key, { flags, environment, file }));
  const checked = schema.safeParse(Object.fromEntries(layers.map(({ key, value }) => [key, value])));
  if (!checked.success)
    throw usageFailure(checked.error.issues.map((issue) => describeProblem(issue, layers)).join('\n'));
  return completed(checked.data);
}

/** Reads the configuration file, if one is named. It may be a pipe, which can be read only once. */
export function configFileOf(flags: ServeFlags, environment: NodeJS.ProcessEnv): ConfigFile | undefined {
  const path = flags.config ?? environment['HOLDFAST_CONFIG'];
  return typeof path === 'string' ? fileAt(homePath(path)) : undefined;
}

interface Layer {
  readonly key: SettingKey;
  readonly value: unknown;
  readonly where: string;
}

interface Sources {
  readonly flags: ServeFlags;
  readonly environment: NodeJS.ProcessEnv;
  readonly file: ConfigFile | undefined;
}

function layerOf(key: SettingKey, { flags, environment, file }: Sources): Layer {
  const variable = environment[variableName(key)];
  if (flags[key] !== undefined) return { key, value: flags[key], where: flagName(key) };
  if (variable !== undefined) return { key, value: variable, where: variableName(key) };
  return { key, value: file?.values.get(key), where: `${file?.whereIs(key)}: ${key}` };
}

/** Returns the name by which the user has given a setting, or its flag if it has its default. */
export function typedNames(
  flags: ServeFlags,
  environment: NodeJS.ProcessEnv,
  file: ConfigFile | undefined = configFileOf(flags, environment),
): NameOf {
  return (option) => {
    const keys = settingKeys.filter((key) => key === option || (option === 'tls' && key.startsWith('tls')));
    const layers = keys.map((key) => layerOf(key, { flags, environment, file }));
    const [first] = keys;
    return layers.find(({ value }) => value !== undefined)?.where ?? (first && flagName(first));
  };
}

const describeProblem = (issue: z.core.$ZodIssue, layers: readonly Layer[]): string => {
  const layer = layers.find(({ key }) => key === issue.path[0]);
  return layer === undefined ? issue.message : `${layer.where}: ${issue.message}`;
};

function fileAt(path: string): ConfigFile {
  const file = configFileAt(path);
  const unknown = [...file.values.keys()].find((key) => !settingKeys.some((known) => known === key));
  if (unknown === undefined) return file;
  throw usageFailure(`${file.whereIs(unknown)}: unknown setting "${unknown}"; known are ${settingKeys.join(', ')}`);
}

function completed(given: Checked): ServeSettings {
  const listen = given.listen ?? { host: '127.0.0.1', port: 7_400 };
  const ids = Object.keys(given.members ?? {});
  const joins = given.join === true || given.join === 'auto';
  const nodeId = given.nodeId ?? (ids.length > 1 || joins ? undefined : (ids[0] ?? 'a'));
  if (nodeId === undefined) {
    const expected = joins ? 'an id for the new node' : `which of ${ids.join(', ')} this node is`;
    throw usageFailure(`--node-id: expected ${expected}`);
  }
  const tls = nodeFiles(given);
  return {
    nodeId,
    listen: formatAddress(listen),
    advertise: given.advertise,
    dataDir: given.dataDir ?? `holdfast-data/${nodeId}`,
    dataDirTimeout: given.dataDirTimeout ?? dataDirTimeoutMs,
    members: given.members,
    join: given.join ?? false,
    founders: given.founders,
    discover: given.discover,
    founded: given.founded ?? false,
    sealed: given.sealed ?? false,
    avoidLeadership: given.avoidLeadership ?? false,
    leaveOnStop: given.leaveOnStop ?? false,
    drain: given.drain,
    insecure: given.insecure ?? false,
    tls: tls && { ...tls, nodeNames: given.tlsNodeNames },
    auth: given.auth,
    sessionTtl: given.sessionTtl,
    heartbeatInterval: given.heartbeatInterval,
    electionTimeout: given.electionTimeout,
    closeTimeout: given.closeTimeout,
    healthListen: healthAddress(given.healthListen, listen),
    ui: uiSettings(given, listen),
    logLevel: given.logLevel ?? 'info',
    journal: given.journal,
    checkpointEntries: given.checkpointEntries,
    keptEntries: given.keptEntries,
    keptEvents: given.keptEvents,
  };
}

function uiSettings({ ui, uiTokenFile, uiOperate }: Checked, listen: Address): UiSettings | undefined {
  if (ui === undefined || ui === false) {
    if (uiTokenFile === undefined && uiOperate !== true) return undefined;
    throw usageFailure('--ui-token-file, --ui-operate: expected --ui as well');
  }
  const port = listen.port === 0 ? 0 : listen.port + 2_000;
  if (ui === true && port > 65_535) {
    throw usageFailure(`--ui: expected an address, as ${listen.port} + 2000 is not a valid port`);
  }
  const at = ui === true ? { host: '127.0.0.1', port } : ui;
  if (uiTokenFile === undefined && !['localhost', '127.0.0.1', '::1'].includes(at.host)) {
    throw usageFailure(
      `--ui-token-file: expected a file with a password, as other machines can reach ${formatAddress(at)}`,
    );
  }
  return { listen: formatAddress(at), tokenFile: uiTokenFile, operate: uiOperate ?? false };
}

function healthAddress(given: Checked['healthListen'], listen: Address): string | undefined {
  if (given === 'off' || given === false) return undefined;
  if (given !== undefined) return formatAddress(given);
  // With port 0 the system chooses the port, so there is nothing to add 1,000 to.
  const port = listen.port === 0 ? 0 : listen.port + 1_000;
  if (port > 65_535)
    throw usageFailure(`--health-listen: expected an address, as ${listen.port} + 1000 is not a valid port`);
  return formatAddress({ host: listen.host, port });
}

function membersIn(given: z.output<typeof memberList>, context: z.RefinementCtx): Record<string, string> {
  const pairs = typeof given === 'string' ? entriesIn(given).map(pairIn) : Object.entries(given);
  const wrong = pairs.find(([id, at]) => id === '' || parseAddress(at, 'lenient').address === undefined);
  if (wrong !== undefined) {
    const entry = wrong[1] === '' ? wrong[0] : wrong.join('=');
    context.addIssue(`expected a=host:port,b=host:port, got ${entry === '' ? 'an empty entry' : `"${entry}"`}`);
  }
  const ids = pairs.map(([id]) => id);
  const twice = ids.find((id, at) => id !== '' && ids.indexOf(id) !== at);
  if (twice !== undefined) context.addIssue(`the member "${twice}" is listed twice`);
  return Object.fromEntries(pairs);
}

/** Splits a list at its commas. One may follow the last entry, as loops in templates leave it. */
const entriesIn = (list: string): readonly string[] =>
  list
    .replace(/,\s*$/, '')
    .split(',')
    .map((entry) => entry.trim());

function pairIn(text: string): [string, string] {
  const at = text.indexOf('=');
  return at === -1 ? [text.trim(), ''] : [text.slice(0, at).trim(), text.slice(at + 1).trim()];
}
