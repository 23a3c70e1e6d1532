import { hostname } from 'node:os';
import { basename, isAbsolute } from 'node:path';
import { z } from 'zod';
import type { ThreadFiles } from '../storage/index.ts';
import { AccessControl, type AccessRules } from './access/index.ts';
import { type Founders, isNodeId, ttlMsMax, ttlMsMin, validateText } from './commands/index.ts';
import {
  defaultCloseTimeoutMs,
  defaultElectionTimeoutMs,
  defaultHeartbeatIntervalMs,
  defaultNodeId,
  defaultReadyTimeoutMs,
  defaultSessionTtlMs,
} from './defaults.ts';
import { outOfRange, wrongType } from './errors.ts';
import type { Histogram } from './metrics/index.ts';
import type { Timings } from './node/index.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from './options.ts';
import {
  type Address,
  codeOf,
  formatAddress,
  fullPath,
  fullPathIfExists,
  guardedLogger,
  isAbortSignal,
  isLoopback,
  type Logger,
  messageOf,
  optionAdvice,
  parseAddress,
  silentLogger,
} from './platform/index.ts';
import { type CertificateStore, clientTlsOf, type NodeTls, nodeTlsOf } from './transport/index.ts';

/** Validated options of a node, with defaults. */
export interface NodeSettings {
  readonly nodeId: string;
  /** Of the sessions of this process. Undefined: the node id. */
  readonly label?: string | undefined;
  /** A full path, like all others here, because the application may change its working directory. */
  readonly dataDir: string;
  /** For the log. */
  readonly dataDirAsGiven: string;
  readonly dataDirTimeout: number;
  readonly allowNetworkFileSystem: boolean;
  readonly shared: boolean;
  readonly listen: Address | undefined;
  /** Undefined: the address of `listen`, with its actual port. A node that does not listen advertises nothing. */
  readonly advertise: string | undefined;
  readonly members: Readonly<Record<string, string>> | undefined;
  readonly join: boolean;
  /** Set for a process with `join: 'auto'`. */
  readonly founders: Founders | undefined;
  /** Its option `founded`. */
  readonly isFounded?: boolean | undefined;
  readonly onlyFoundersVote: boolean;
  readonly sealed: boolean;
  readonly avoidLeadership: boolean;
  readonly waitForLeader: boolean;
  readonly sessionTtl: number;
  readonly timings: Timings;
  readonly readyTimeout: number;
  /** Concerns only the call of `open`, and not a node that the process starts later. */
  readonly signal?: AbortSignal | undefined;
  readonly closeTimeout: number;
  readonly logger: Logger;
  readonly insecure: boolean;
  readonly tls: NodeTls | undefined;
  readonly access: AccessControl;
  /** Without the private key. The processes of a shared node compare these options. */
  readonly securityAsGiven?: { readonly auth: unknown; readonly tls: unknown } | undefined;
  readonly healthListen: Address | undefined;
  readonly journal: string | undefined;
  /** Those that were given. */
  readonly limits: NonNullable<HoldfastOptions['limits']>;
  /** Set with `thread: true`. No node runs with such settings: the thread makes its own. */
  readonly thread: ThreadSettings | undefined;
  /** Set in that thread. */
  readonly application?: Application | undefined;
}

/** What a thread needs. It reads the files of `tls` and `auth` itself, because a pipe can be read only once. */
export interface ThreadSettings {
  /** The option `maxEventLoopBlock`; 0 without it. */
  readonly blockMsMax: number;
  /** The options as plain data, without those that stay with the application. */
  readonly options: object;
  /** For `join: 'auto'`. A function stays with the application, and the thread calls it there. */
  readonly discover?: JoiningOptions['discover'];
}

/** The application, as a node in a worker thread sees it. */
export interface Application {
  readonly blockMsMax: number;
  readonly loop: { readonly blockedMs: number; readonly delays: Histogram };
  /** One attempt to lock a data directory. The application owns the lock, so that it outlives the thread. */
  readonly lockDirectory: (dataDir: string) => Promise<{ close(): Promise<void> }>;
  /** File threads that were started in advance, if there are any. The caller owns them. */
  readonly takeFiles: () => ThreadFiles | undefined;
  /** Reports the move of a new log out of LevelDB, before which the node needs the thread pool. */
  readonly onLogMove: (phase: 'expected' | 'begun' | 'over') => void;
}

interface NodeCheck {
  readonly mayChoosePort?: boolean;
  /** What the process has read already. The files are then not read again, because they may be wrong at this moment. */
  readonly inForce?: Pick<NodeSettings, 'tls' | 'access' | 'dataDir' | 'journal'> | undefined;
}

/** Validated options of a client, with defaults. */
export interface ClientSettings {
  readonly endpoints: readonly string[];
  readonly sessionTtl: number;
  readonly label: string;
  readonly readyTimeout: number;
  readonly signal?: AbortSignal | undefined;
  readonly closeTimeout: number;
  readonly clusterId: string | undefined;
  readonly requireLeader: boolean;
  readonly waitForLeader: boolean;
  readonly logger: Logger;
  readonly insecure: boolean;
  readonly tls: CertificateStore | undefined;
  readonly token: string | undefined;
  /** As for a node. */
  readonly thread: ThreadSettings | undefined;
}

const whole = (min: number, max: number) => z.int().min(min).max(max);
const ttl = whole(ttlMsMin, ttlMsMax).default(defaultSessionTtlMs);
const nodeId = z.string().refine(isNodeId, 'must be 1 to 64 characters of A-Z a-z 0-9 . _ -');
const clusterMembersMax = 9;
const endpointsMax = 64;
const labelBytesMax = 128;

const logger = z
  .custom<Logger>(isLogger, 'must have the methods debug, info, warn and error')
  .default(() => silentLogger)
  .transform(guardedLogger);

const signal = z.custom<AbortSignal>(isAbortSignal, 'must be an AbortSignal').optional();

const threadOptions = { thread: z.boolean().default(false), maxEventLoopBlock: whole(1, 3_600_000).optional() };

const limits = z.strictObject({
  openRequests: whole(1, 1_000_000).optional(),
  freeDiskBytes: whole(0, Number.MAX_SAFE_INTEGER).optional(),
  checkpointEntries: whole(16, 1_000_000).optional(),
  keptEntries: whole(0, 1_000_000).optional(),
  keptEvents: whole(1_024, 1_000_000).optional(),
});

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const source = z.string().min(1, 'must be a path or the text of a file').overwrite(fullPathIfExists);

const nodeTls = z.strictObject({
  cert: source,
  key: source,
  ca: source,
  nodeNames: z.array(z.string().min(1, 'must not be empty')).min(1, 'must have at least one name').optional(),
});

const clientTls = z.strictObject({ ca: source, cert: source.optional(), key: source.optional() });

const onlyForAuto = z.custom<undefined>((given) => given === undefined, "is only for join: 'auto'").optional();

const nodeOptions = z.strictObject({
  dataDir: z.string().min(1, 'must name a directory'),
  dataDirTimeout: whole(0, 3_600_000).default(0),
  allowNetworkFileSystem: z.boolean().default(false),
  shared: z.boolean().default(false),
  nodeId: nodeId.default(defaultNodeId),
  label: z.string().optional(),
  listen: z.string().optional(),
  advertise: z.string().optional(),
  members: z.record(z.string(), z.string()).optional(),
  join: z.boolean("must be true, false or 'auto'").default(false),
  founders: onlyForAuto,
  discover: onlyForAuto,
  onlyFoundersVote: onlyForAuto,
  sealed: z.boolean().default(false),
  avoidLeadership: z.boolean().default(false),
  waitForLeader: z.boolean().default(true),
  sessionTtl: ttl,
  ...threadOptions,
  heartbeatInterval: whole(10, 60_000).default(defaultHeartbeatIntervalMs),
  electionTimeout: whole(50, 600_000).default(defaultElectionTimeoutMs),
  readyTimeout: whole(1, 3_600_000).default(defaultReadyTimeoutMs),
  signal,
  closeTimeout: whole(0, 600_000).default(defaultCloseTimeoutMs),
  diskStallTimeout: whole(10, 600_000).optional(),
  logger,
  insecure: z.boolean().default(false),
  tls: z.union([source, nodeTls], 'must be a directory, or an object with cert, key and ca').optional(),
  auth: z
    .union(
      [z.string().min(1, 'must name a file').overwrite(fullPathIfExists), z.custom<AccessRules>(isRecord)],
      'must name a file, or be an object',
    )
    .optional(),
  healthListen: z.string().optional(),
  journal: z.string().min(1, 'must name a file').optional(),
  limits: limits.optional(),
});

const clientOptions = z.strictObject({
  endpoints: z
    .array(z.string())
    .min(1, 'must name at least one node')
    .max(endpointsMax, `must name at most ${endpointsMax} nodes`),
  sessionTtl: ttl,
  ...threadOptions,
  label: z.string().default(() => processLabel()),
  readyTimeout: whole(1, 3_600_000).default(defaultReadyTimeoutMs),
  signal,
  closeTimeout: whole(0, 600_000).default(defaultCloseTimeoutMs),
  clusterId: z.string().min(1, 'must not be empty').max(64, 'must have at most 64 characters').optional(),
  requireLeader: z.boolean().default(true),
  waitForLeader: z.boolean().default(true),
  logger,
  insecure: z.boolean().default(false),
  tls: z.union([source, clientTls], 'must be a directory, or an object with ca').optional(),
  token: z.string().optional(),
});

/** Throws a TypeError or RangeError that names the option, the expected value and the given one. */
export const checkNodeOptions = (
  options: HoldfastOptions | SharedNodeOptions,
  { mayChoosePort = false, inForce }: NodeCheck = {},
): NodeSettings => {
  const given = withFullPaths(readOptions(nodeOptions, options), inForce);
  if (given.label !== undefined) checkLabel(given.label);
  const { heartbeatInterval, electionTimeout } = given;
  const timings: Timings = {
    heartbeatIntervalMs: heartbeatInterval,
    electionTimeoutMs: electionTimeout,
    diskStallTimeoutMs: given.diskStallTimeout ?? electionTimeout,
    commitNoticeDelayMs: 4,
    enqueueDelayMs: 4,
  };
  if (electionTimeout < 5 * heartbeatInterval) {
    throw outOfRange(
      `electionTimeout (${electionTimeout}) must be at least 5 times heartbeatInterval (${heartbeatInterval})`,
    );
  }
  const insecure = given.insecure || given.tls !== undefined;
  const members = given.members === undefined ? undefined : checkMembers(given.members, given);
  if (given.join && Object.keys(members ?? {}).every((id) => id === given.nodeId)) {
    throw wrongType('join: members must name at least one other node, which is a member of the cluster');
  }
  const listen = given.listen === undefined ? undefined : checkAddress(given.listen, { what: 'listen', insecure });
  const isAlone = !given.join && (members === undefined || Object.keys(members).length === 1);
  if (listen === undefined && !isAlone) throw wrongType('listen is needed when there is more than one member');
  if (listen?.port === 0 && !isAlone && !mayChoosePort) throw wrongType('listen: port 0 is for a single node only');
  const healthListen =
    given.healthListen === undefined
      ? undefined
      : checkAddress(given.healthListen, { what: 'healthListen', insecure: true });
  const advertise = advertised(given.advertise, listen, members?.[given.nodeId]);
  const host = advertise === undefined ? listen?.host : parsed(advertise, 'advertise').host;
  const isTlsOptional = given.insecure || listen === undefined;
  const self = { nodeId: given.nodeId, host: wildcards.has(host ?? '') ? undefined : host, isTlsOptional };
  const thread = threadSettingsOf(given);
  const { tls, auth } = thread === undefined ? given : withoutFiles(given);
  checkAuthIsProtected(given);
  return {
    ...given,
    dataDirAsGiven: options.dataDir,
    securityAsGiven: given.shared ? securityIn(given) : undefined,
    thread,
    founders: undefined,
    onlyFoundersVote: false,
    timings,
    listen,
    members,
    tls: inForce?.tls ?? withOptionErrors('tls', () => (tls === undefined ? undefined : nodeTlsOf(tls, self))),
    access: inForce?.access ?? withOptionErrors('auth', () => new AccessControl(auth)),
    healthListen,
    journal: given.journal,
    advertise,
    limits: given.limits ?? {},
  };
};

/** Throws a TypeError or RangeError that names the option, the expected value and the given one. */
export const checkClientOptions = (options: ConnectOptions): ClientSettings => {
  const given = readOptions(clientOptions, options);
  const insecure = given.insecure || given.tls !== undefined;
  const endpoints = given.endpoints.map((endpoint) => {
    const address = checkAddress(endpoint, { what: 'endpoints', insecure });
    if (address.port === 0) throw outOfRange(`endpoints: ${endpoint} has port 0, which cannot be connected to`);
    return formatAddress(address);
  });
  const twice = endpoints.find((endpoint, at) => endpoints.indexOf(endpoint) !== at);
  if (twice !== undefined) throw wrongType(`endpoints: ${twice} is listed twice`);
  checkLabel(given.label);
  const { tls, clusterId } = given;
  // Files often end with a line feed. The message must not contain the token.
  const token = given.token?.trim();
  if (token !== undefined && !/^[\x21-\x7e]{1,4096}$/.test(token)) {
    throw wrongType('token must be 1 to 4,096 visible ASCII characters without spaces');
  }
  const thread = threadSettingsOf(given);
  const store = tls === undefined || thread !== undefined ? undefined : withOptionErrors('tls', () => clientTlsOf(tls));
  return { ...given, endpoints, clusterId, token, tls: store, thread };
};

/** This holds on loopback too, because rules are meant to restrict those who can connect. */
function checkAuthIsProtected({ auth, listen, tls, insecure }: z.infer<typeof nodeOptions>): void {
  if (auth === undefined || listen === undefined || tls !== undefined || insecure) return;
  const risk = `without TLS, anyone who reaches ${listen} can pose as a node, to which no rules apply`;
  throw wrongType(
    `auth: ${risk}. Set up TLS (see docs/security.md), or trust the network with ${optionAdvice.insecure}`,
  );
}

/** Says where to find this process. An argument of `node -e` is no script, and may be a secret. */
function processLabel(): string {
  const [, script = ''] = process.argv;
  const program = basename(isAbsolute(script) ? script : process.execPath);
  return `${labelPart(program, 48)}@${labelPart(hostname(), 64)}:${process.pid}`;
}

function labelPart(text: string, bytesMax: number): string {
  const visible = text.replace(/\p{C}/gu, '?');
  return visible.slice(0, new TextEncoder().encodeInto(visible, new Uint8Array(bytesMax)).read);
}

function checkLabel(label: string): void {
  const fault = validateText(label, labelBytesMax);
  if (fault !== undefined) throw wrongType(`label is ${fault}`);
}

function withFullPaths(given: z.infer<typeof nodeOptions>, inForce: NodeCheck['inForce']): z.infer<typeof nodeOptions> {
  const { dataDir, journal } = inForce ?? given;
  return {
    ...given,
    dataDir: withOptionErrors('dataDir', () => fullPath(dataDir)),
    journal: journal && withOptionErrors('journal', () => fullPath(journal)),
  };
}

function threadSettingsOf(
  given: z.infer<typeof nodeOptions> | z.infer<typeof clientOptions>,
): ThreadSettings | undefined {
  const { thread, maxEventLoopBlock, logger: _logger, signal: _signal, ...rest } = given;
  // Rules for `auth` are the caller's own object, which may be a proxy.
  if (thread) return { blockMsMax: maxEventLoopBlock ?? 0, options: withOptionErrors('auth', () => plainCopy(rest)) };
  if (maxEventLoopBlock === undefined) return undefined;
  throw wrongType('maxEventLoopBlock needs a thread that sends heartbeats while the loop is blocked: set thread: true');
}

const plainCopy = (value: object): object => JSON.parse(JSON.stringify(value));

const securityIn = ({ auth, tls }: z.infer<typeof nodeOptions>): NodeSettings['securityAsGiven'] => ({
  auth,
  tls: typeof tls === 'object' ? { ...tls, key: undefined } : tls,
});

const withoutFiles = ({ auth }: z.infer<typeof nodeOptions>): Pick<z.infer<typeof nodeOptions>, 'tls' | 'auth'> => ({
  auth: typeof auth === 'string' ? undefined : auth,
});

/** The part of the check of the option `tls` that takes time. Rejects with a TypeError. */
export async function verifyTls(certificates: CertificateStore | undefined, logger: Logger): Promise<void> {
  try {
    await certificates?.verify(logger);
  } catch (error) {
    throw optionError('tls', error);
  }
}

/** Reports an error of a file as that of the option. */
function withOptionErrors<T>(option: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw optionError(option, error);
  }
}

/** An expired certificate stays as the cause, because it is no mistake in the options. */
const optionError = (option: string, cause: unknown): Error =>
  wrongType(`${option}: ${messageOf(cause)}`, codeOf(cause) === 'CERT_HAS_EXPIRED' ? { cause } : undefined);

/**
 * Reports the first issue that Zod finds as a TypeError or RangeError.
 * @internal
 */
export const readOptions = <T extends z.ZodType>(schema: T, options: unknown): z.infer<T> => {
  const result = schema.safeParse(options);
  if (result.success) return result.data;
  const issues = result.error.issues.flatMap(withinUnion);
  // A misspelt option can also be a required one that is missing.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  if (issue === undefined) throw wrongType('options are not valid');
  const path = issue.path.map(String).join('.');
  if (issue.code === 'unrecognized_keys') {
    const names = issue.keys.map((key) => JSON.stringify(path === '' ? key : `${path}.${key}`));
    const known =
      path === '' && schema instanceof z.ZodObject ? `; known are ${Object.keys(schema.shape).join(', ')}` : '';
    throw wrongType(`unknown option ${names.join(', ')}${known}`);
  }
  const given = issue.path.reduce<unknown>((value, key) => (isRecord(value) ? value[String(key)] : undefined), options);
  const message = `${path === '' ? 'options' : path} ${describeProblem(issue)}, got ${shown(given, path)}`;
  const isOfSize = issue.code === 'too_small' || issue.code === 'too_big';
  if (isOfSize && (issue.origin === 'number' || issue.origin === 'int')) throw outOfRange(message);
  throw wrongType(message);
};

/** If an option is a path or an object, and an object was given, its own mistakes say more. */
function withinUnion(issue: z.core.$ZodIssue): readonly z.core.$ZodIssue[] {
  const all = issue.code === 'invalid_union' ? issue.errors.flat() : [];
  const inner = all.filter(({ path, code }) => path.length > 0 || code === 'unrecognized_keys');
  return inner.length === 0 ? [issue] : inner.map((each) => ({ ...each, path: [...issue.path, ...each.path] }));
}

const expectations: Readonly<Record<string, string>> = {
  int: 'a whole number',
  number: 'a number',
  string: 'a string',
  boolean: 'true or false',
  array: 'an array',
  object: 'an object',
  record: 'an object',
};

/** Zod's own messages mention its schemas, so most of them are replaced. */
const describeProblem = (issue: z.core.$ZodIssue): string => {
  if (issue.code === 'invalid_type') return `must be ${expectations[issue.expected] ?? issue.expected}`;
  const isNumber = 'origin' in issue && (issue.origin === 'number' || issue.origin === 'int');
  if (issue.code === 'too_small' && isNumber) return `must be at least ${issue.minimum}`;
  if (issue.code === 'too_big' && isNumber) return `must be at most ${issue.maximum}`;
  return issue.message;
};

const shown = (value: unknown, path: string): string => {
  const mayBeSecret = /^(?:tls|token|auth|$)/.test(path) && ['string', 'number', 'bigint'].includes(typeof value);
  if (mayBeSecret && value !== '') return `a ${typeof value}`;
  if (typeof value === 'string') return JSON.stringify(value.length > 80 ? `${value.slice(0, 80)}...` : value);
  if (Array.isArray(value)) return value.length === 0 ? 'an empty array' : 'an array';
  return typeof value === 'object' && value !== null
    ? 'an object'
    : typeof value === 'function'
      ? 'a function'
      : String(value);
};

const checkMembers = (
  members: Readonly<Record<string, string>>,
  { nodeId: self, join }: { readonly nodeId: string; readonly join: boolean },
): Readonly<Record<string, string>> => {
  const ids = Object.keys(members);
  if (ids.length === 0) throw wrongType('members must not be empty');
  if (ids.length > clusterMembersMax) throw outOfRange(`members: at most ${clusterMembersMax}, not ${ids.length}`);
  const checked = checkNodeAddresses(members, 'members');
  if (!ids.includes(self) && !join) {
    const text = `members: this node, ${JSON.stringify(self)}, is not among ${ids.join(', ')}`;
    const remedy = self === defaultNodeId ? 'set nodeId to one of them' : 'correct nodeId or members';
    throw wrongType(`${text}: ${remedy}; to join a cluster that exists, ${optionAdvice.join}`);
  }
  return checked;
};

const foundersOption = z.object({ founders: z.record(z.string(), z.string()) });

/** Founders later count as members. This checks them first, so that an error names the option that was given. */
export function checkFounders(founders: unknown): void {
  checkNodeAddresses(readOptions(foundersOption, { founders }).founders, 'founders');
}

function checkNodeAddresses(nodes: Readonly<Record<string, string>>, option: string): Readonly<Record<string, string>> {
  const owners = new Map<string, string>();
  const checked: [string, string][] = [];
  for (const [id, text] of Object.entries(nodes)) {
    if (!nodeId.safeParse(id).success) {
      throw wrongType(`${option}: node id ${JSON.stringify(id)} must be 1 to 64 characters of A-Z a-z 0-9 . _ -`);
    }
    // Only the format is checked here. Each node decides when it connects whether it may send plaintext to this
    // address.
    const address = formatAddress(checkAddress(text, { what: `${option}.${id}`, insecure: true }));
    const other = owners.get(address);
    if (other !== undefined) throw wrongType(`${option}: ${other} and ${id} have the same address ${address}`);
    owners.set(address, id);
    checked.push([id, address]);
  }
  return Object.fromEntries(checked);
}

const checkAddress = (
  text: string,
  { what, insecure }: { readonly what: string; readonly insecure: boolean },
): Address => {
  const address = parsed(text, what);
  if (insecure || isLoopback(address.host)) return address;
  throw wrongType(
    `${what}: ${text} is not a loopback address, and plaintext beyond loopback needs ${optionAdvice.insecure}`,
  );
};

const parsed = (text: string, what: string): Address => {
  const { address, refusal } = parseAddress(text);
  if (address === undefined) throw wrongType(`${what} ${refusal}`);
  return address;
};

const wildcards: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

const advertised = (
  asked: string | undefined,
  listen: Address | undefined,
  member: string | undefined,
): string | undefined => {
  if (asked !== undefined) return formatAddress(checkAddress(asked, { what: 'advertise', insecure: true }));
  if (listen === undefined || wildcards.has(listen.host)) return member;
  return undefined;
};

function isLogger(value: unknown): value is Logger {
  if (typeof value !== 'object' || value === null) return false;
  return ['debug', 'info', 'warn', 'error'].every((name) => typeof Reflect.get(value, name) === 'function');
}
