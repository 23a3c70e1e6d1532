// `--help` loads this file, so it imports nothing.

/** How long a voter is silent before it counts as dead, outside fleets. The lock table starts with it, so it never changes. */
export const defaultDeadAfterMs = 600_000;
