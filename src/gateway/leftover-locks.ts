/** The field `leftoverLocks` in the status of a shared node: the locks of processes that have not returned since its start. */

export const leftoverLocksIn = (status: unknown): readonly string[] =>
  hasLeftovers(status) ? status.leftoverLocks.map(String) : [];

/** For a client that may not be allowed to see those names. */
export const withoutLeftovers = (status: unknown): unknown =>
  hasLeftovers(status) ? { ...status, leftoverLocks: [] } : status;

const hasLeftovers = (status: unknown): status is { readonly leftoverLocks: readonly unknown[] } =>
  typeof status === 'object' && status !== null && 'leftoverLocks' in status && Array.isArray(status.leftoverLocks);
