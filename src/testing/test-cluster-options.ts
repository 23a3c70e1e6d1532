import { z } from 'zod';
import { isNodeId, servedLevel, ttlMsMax, ttlMsMin } from '../commands/index.ts';
import { defaultSessionTtlMs } from '../defaults.ts';
import { outOfRange, wrongType } from '../errors.ts';
import type { Host, HostListener } from '../host/contract/index.ts';
import { guardedLogger, type Logger, testLogger } from '../platform/index.ts';
import { readOptions } from '../settings.ts';
import type { NodeClock } from './node-clock.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

/** Options of a test cluster. Unknown options cause a TypeError. */
export interface TestClusterOptions {
  /** The number of nodes, 1 to 9, named `a`, `b`, `c` and so on; or a list of node ids. Default 3. */
  readonly nodes?: number | readonly string[] | undefined;
  /**
   * `virtual` (default): time passes only during `advance`, `settle` and `until`. Operations that need no time, such as
   * the grant of a free lock, complete without these calls. `real`: time passes normally.
   */
  readonly time?: 'virtual' | 'real' | undefined;
  /**
   * Seed of all random numbers of the nodes, 0 to 2^32 - 1. In virtual time, the same test with the same seed runs
   * identically. Default 1.
   */
  readonly seed?: number | undefined;
  /** Session TTL of nodes and clients in milliseconds, 1,000 to 3,600,000. Default 10,000. */
  readonly sessionTtl?: number | undefined;
  /**
   * Delay of each message in milliseconds, 0 to 1,000. With a delay above 0 in virtual time, nothing completes unless
   * time is advanced. Default 0.
   */
  readonly networkDelay?: number | undefined;
  /** The feature level of the cluster. Sessions run only at level 7. */
  readonly level?: 7 | undefined;
  /** A logger with the methods of pino, for all nodes and clients. Default: no log. */
  readonly logger?: Logger | undefined;
}

/** Validated options, with defaults. */
export interface TestClusterSettings {
  readonly nodeIds: readonly string[];
  readonly time: 'virtual' | 'real';
  readonly seed: number;
  readonly sessionTtl: number;
  readonly networkDelay: number;
  readonly logger: Logger;
  /**
   * Called before the nodes start. With it, tests of this repository control single messages.
   * @internal
   */
  readonly prepare?: (simulation: SimulatedCluster) => void;
  /**
   * With it, tests of this repository put nodes and connections into simulated threads.
   * @internal
   */
  readonly wrappers?: HostWrappers;
}

/**
 * Each method is called when a process starts, and returns what its provider runs on.
 * @internal
 */
export interface HostWrappers {
  node(start: HostStart): Host;
  client(start: HostStart, clock: NodeClock): Host;
}

/**
 * A process that starts.
 * @internal
 */
export interface HostStart {
  readonly simulation: SimulatedCluster;
  readonly name: string;
  /** Starts the node or connection. Call it once. */
  readonly open: (listener: HostListener) => Host;
  /** That of the provider. */
  readonly listener: HostListener;
}

const nodesMax = 9;

/** Ten years. */
const jumpMsMax = 3_653 * 86_400_000;

const schema = z.strictObject({
  nodes: z.unknown().optional(),
  time: z.enum(['virtual', 'real'], 'must be "virtual" or "real"').default('virtual'),
  seed: z.int().min(0).max(0xffff_ffff).default(1),
  sessionTtl: z.int().min(ttlMsMin).max(ttlMsMax).default(defaultSessionTtlMs),
  networkDelay: z.int().min(0).max(1_000).default(0),
  level: z.literal(servedLevel, `sessions run only at feature level ${servedLevel}: leave this option out`).optional(),
  logger: z.unknown().optional(),
});

/** Throws a TypeError or RangeError that names the option, the expected value and the given one. */
export const checkTestClusterOptions = (options: TestClusterOptions): TestClusterSettings => {
  const { nodes, logger, ...given } = readOptions(schema, options);
  return { ...given, nodeIds: nodeIdsOf(nodes ?? 3), logger: loggerOf(logger) };
};

/** Returns a valid node id or client name. Throws a TypeError otherwise. */
export const checkHostName = (name: unknown, what: string): string => {
  if (isNodeId(name)) return name;
  throw wrongType(`${what} must be 1 to 64 characters of A-Z a-z 0-9 . _ -, got ${JSON.stringify(name)}`);
};

/** Returns a valid duration in milliseconds. Throws a TypeError or RangeError otherwise. */
export const checkMs = (ms: unknown, what: string): number => {
  if (typeof ms !== 'number') throw wrongType(`${what} must be a number of milliseconds, not ${typeof ms}`);
  if (ms >= 0 && ms <= Number.MAX_SAFE_INTEGER) return ms;
  throw outOfRange(`${what} must be 0 to 2^53 - 1 milliseconds, not ${ms}`);
};

/** Returns a valid jump of a clock in milliseconds. Throws a TypeError or RangeError otherwise. */
export const checkJumpMs = (ms: unknown): number => {
  if (typeof ms !== 'number') throw wrongType(`jumpClock(host, ms): ms must be a number, not ${typeof ms}`);
  if (Math.abs(ms) <= jumpMsMax) return ms;
  throw outOfRange(`jumpClock(host, ms): ms must be at most ten years forward or back, not ${ms}`);
};

const nodeIdsOf = (nodes: unknown): readonly string[] => {
  if (typeof nodes === 'number') {
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > nodesMax) {
      throw outOfRange(`nodes must be a whole number from 1 to ${nodesMax}, not ${nodes}`);
    }
    return [...'abcdefghi'].slice(0, nodes);
  }
  if (!Array.isArray(nodes)) throw wrongType('nodes must be a number, or an array of node ids');
  if (nodes.length < 1 || nodes.length > nodesMax) throw outOfRange(`nodes: 1 to ${nodesMax}, not ${nodes.length}`);
  const ids = nodes.map((id) => checkHostName(id, 'nodes: a node id'));
  const twice = ids.find((id, at) => ids.indexOf(id) !== at);
  if (twice !== undefined) throw wrongType(`nodes: ${twice} is listed twice`);
  return ids;
};

const loggerOf = (logger: unknown): Logger => {
  if (logger === undefined) return testLogger;
  if (isLogger(logger)) return guardedLogger(logger);
  throw wrongType('logger must have the methods debug, info, warn and error');
};

const isLogger = (value: unknown): value is Logger =>
  typeof value === 'object' &&
  value !== null &&
  ['debug', 'info', 'warn', 'error'].every((name) => typeof Reflect.get(value, name) === 'function');
