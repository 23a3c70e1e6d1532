import { InvariantViolation } from '../../raft/index.ts';
import type { Failure } from '../gateway/index.ts';
import { codeOf } from '../platform/index.ts';
import type { RuntimeOptions } from './options.ts';

/** Converts the error that stopped the node for its callers. */
export function failureOf(error: Error): Failure {
  const code = codeOf(error);
  // Callers must be able to tell these two codes apart. Other codes of a store only appear in the message.
  if (code === 'DATA_DIR_IN_USE' || code === 'CORRUPT_STORAGE') return { code, text: error.message, cause: error };
  return { code: 'BACKEND', text: textOf(error, code), cause: error };
}

function textOf(error: Error, code: string | undefined): string {
  if (code === 'NEWER_FORMAT') return `NEWER_FORMAT: ${error.message}`;
  if (!(error instanceof InvariantViolation)) return error.message;
  return `a broken invariant stopped this node, and its data is left as it is: ${error.message}`;
}

/** Makes an `Error` of any thrown value. `instanceof` would miss errors of another `node:vm` context, as under Jest. */
export const asError = (thrown: unknown): Error =>
  Error.isError(thrown) ? thrown : new Error(String(thrown), { cause: thrown });

/**
 * The data was written by a newer version, or the cluster uses a feature level that this version does not know. Has a
 * code like the errors of a store.
 */
export class NewerFormatError extends Error {
  readonly code = 'NEWER_FORMAT';

  constructor(what: string) {
    super(
      `the data directory holds ${what}, which this version does not know: a newer version wrote it. The data is sound and ` +
        'left as it is: start the newer version again, and do not replace this node',
    );
    this.name = 'NewerFormatError';
  }
}

/** Says how a quarantined node gets its data back. One that names no other member may still have admitted some. */
export function recoveryOf({
  nodeId,
  founders,
  members,
}: Pick<RuntimeOptions, 'nodeId' | 'founders' | 'members'>): string {
  if (founders !== undefined) {
    return 'Its process moves the data aside and joins again by itself, once the other nodes have a leader';
  }
  const step = Object.keys(members ?? {}).some((id) => id !== nodeId)
    ? 'replace the node: see "A disk is lost" in docs/backup.md'
    : 'see "A single node" in docs/backup.md, or "A disk is lost" there if its cluster has other voters';
  return `Keep its disk for now. Unless another process runs as ${nodeId}, ${step}`;
}
