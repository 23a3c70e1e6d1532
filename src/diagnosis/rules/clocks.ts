import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import { timeSpan } from '../wording.ts';

/** Clocks may differ by this many milliseconds without a finding. */
const apartMsMax = 5_000;

const found = {
  check: 'clock',
  severity: 'warning',
  remedy:
    'synchronize the clocks, for example with NTP. Locks do not depend on them, but displayed times and scheduled jobs do',
} as const;

/** Clocks that differ from each other, or all from that of the observer. */
export function clocks({ replies }: ClusterState): readonly Finding[] {
  const offsets = replies.flatMap((reply) =>
    reply.clockAheadMs === undefined ? [] : [{ reply, ms: reply.clockAheadMs }],
  );
  const all = offsets.map(({ ms }) => ms);
  const doNodesAgree = Math.max(...all) - Math.min(...all) <= apartMsMax;
  // Of two clocks that differ by the limit, one differs from any third by half of it.
  const wrong = offsets.filter(({ ms }) => Math.abs(ms) > (doNodesAgree ? apartMsMax : apartMsMax / 2));
  const [first] = wrong;
  if (first !== undefined && doNodesAgree && wrong.length > 1 && wrong.length === offsets.length) {
    return [{ ...found, message: `the clocks of the nodes agree, but are ${offsetText(first.ms)}` }];
  }
  return wrong.map(({ reply, ms }) => ({
    ...found,
    ...about(reply),
    message: `the clock of ${reply.status.nodeId} is ${offsetText(ms)}`,
    brief: `its clock is ${offsetText(ms)}`,
  }));
}

const offsetText = (ms: number): string => `${timeSpan(ms)} ${ms > 0 ? 'ahead of' : 'behind'} this machine`;
