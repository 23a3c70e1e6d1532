import type { ClusterState } from '../cluster-state.ts';
import { about, type Check, type Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';

const ofConfiguration: readonly Check[] = ['certificate', 'plaintext', 'permissions', 'second-cluster'];
const ofProcess: readonly Check[] = ['disk', 'heap', 'descriptors', 'event-loop'];

/** The checks that could not be made, so that silence is not taken for health. */
export const hiddenChecks = ({ replies }: ClusterState): readonly Finding[] => replies.flatMap(hiddenBy);

function hiddenBy(reply: Reply): readonly Finding[] {
  const { checkup, status } = reply;
  const unknown = (checks: readonly Check[], why: string, remedy: string): readonly Finding[] =>
    checks.map((check) => ({
      ...about(reply),
      check,
      severity: 'unknown',
      message: `${status.nodeId} ${why}`,
      remedy,
    }));
  if (checkup === 'unsupported') {
    // Only a leader sends snapshots, and a node that calls its disk low has said enough.
    const ofRole: readonly Check[] = status.role === 'leader' ? ['snapshots'] : [];
    const ofClock: readonly Check[] = status.time === undefined ? ['clock'] : [];
    const checks = [...ofConfiguration, ...ofProcess, ...ofRole, ...ofClock];
    const open = checks.filter((check) => check !== 'disk' || status.isDiskLow !== true);
    return unknown(open, 'runs an earlier release, which does not report this', 'upgrade it: see docs/upgrades.md');
  }
  if (checkup === undefined || checkup.configuration !== undefined) return [];
  return unknown(
    [...ofConfiguration, 'releases'],
    'shows its configuration only to administrators',
    'run this command with a certificate or token that has the admin permission',
  );
}
