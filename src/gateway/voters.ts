import type { Failure } from './failure.ts';

/** A member that the leader has not heard for longer does not answer. In milliseconds. */
export const silentMsMax = (electionTimeoutMs: number): number => Math.max(3_000, electionTimeoutMs);

/** `missing` has a clause for each other voter that does not work, such as "b is not connected". */
export function cannotBeSpared(nodeId: string, missing: readonly string[]): Failure {
  const reason = missing.length === 0 ? 'the cluster has too few voters' : missing.join('; ');
  return { code: 'NOT_READY', text: `without ${nodeId}, the working voters are not a majority: ${reason}` };
}
