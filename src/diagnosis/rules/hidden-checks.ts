import type { ClusterState } from '../cluster-state.ts';
import { about, type Check, type Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';

const ofConfiguration: readonly Check[] = ['certificate', 'plaintext', 'permissions', 'second-cluster', 'releases'];

/** The checks that could not be made, so that silence is not taken for health. */
export const hiddenChecks = ({ replies }: ClusterState): readonly Finding[] => replies.flatMap(hiddenBy);

function hiddenBy(reply: Reply): readonly Finding[] {
  const { checkup, status } = reply;
  if (checkup === undefined || checkup.configuration !== undefined) return [];
  return ofConfiguration.map((check) => ({
    ...about(reply),
    check,
    severity: 'unknown',
    message: `${status.nodeId} shows its configuration only to administrators`,
    remedy: 'run this command with a certificate or token that has the admin permission',
  }));
}
