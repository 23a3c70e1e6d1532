import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';

const kinds = [
  { field: 'refusedTls', check: 'certificate', files: 'TLS files' },
  { field: 'refusedAuth', check: 'permissions', files: 'permissions' },
] as const;

/** A running node keeps its former files if the new ones are wrong. So the mistake does no harm until it restarts. */
export const refusedFiles = ({ replies }: ClusterState): readonly Finding[] =>
  replies.flatMap((reply) =>
    kinds.flatMap(({ field, check, files }): Finding | readonly Finding[] => {
      const reason = reply.checkup?.configuration?.[field];
      if (reason === undefined) return [];
      return {
        ...about(reply),
        check,
        severity: 'warning',
        message: `${reply.status.nodeId} refuses the ${files} on its disk, and still uses the former ones: ${reason}`,
        remedy:
          'correct the files, or put the former ones back: a node that restarts with the current files may fail or be locked out. A running node reads them within 10 seconds',
        brief: `it refuses the ${files} on its disk`,
      };
    }),
  );
