// The defaults that more than one file needs, be it only for a help text. `--help` loads this file, so it imports nothing.

/**
 * `sessionTtl`, and `--ttl` of the commands. A restored cluster and a blank node wait this long for holders that they do not
 * know. It must not exceed `fleetTtlMsMax`.
 */
export const defaultSessionTtlMs = 10_000;

export const defaultHeartbeatIntervalMs = 100;
export const defaultElectionTimeoutMs = 1_000;
export const defaultReadyTimeoutMs = 30_000;
export const defaultCloseTimeoutMs = 5_000;

/** Of an embedded node. */
export const defaultNodeId = 'node';

export const defaultCheckpointEntries = 8_192;
export const defaultKeptEntries = 4_096;
export const defaultKeptEvents = 32_768;

/** The most locks that `list` and `holdfast locks` return. */
export const defaultListLimit = 1_000;

/** The pause between two campaigns of an election. */
export const defaultRetryDelayMs = 1_000;

/** The longest time from SIGTERM to SIGKILL that `holdfast lock` and `elect` choose by themselves. */
export const defaultGraceMsMax = 2_000;

export const defaultHost = '127.0.0.1';
export const defaultPort = 7_400;

/** Where `serve` listens, and the other commands look for it. */
export const defaultAddress: string = `${defaultHost}:${defaultPort}`;

/** `serve` adds these to the port of `--listen`. */
export const healthPortOffset = 1_000;
export const uiPortOffset = 2_000;

/** `serve` keeps its data in a directory of this folder, which is named after the node. */
export const defaultDataFolder = 'holdfast-data';
