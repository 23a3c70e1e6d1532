import type { LinkMeasurements, Served } from '../../src/client/choice/measurements.ts';
import { decodeView, type NodeView } from '../../src/client/choice/node-view.ts';
import { thresholdsFor } from '../../src/client/choice/thresholds.ts';

/** The fields of a link and of its view, side by side. */
type LinkChanges = Partial<LinkMeasurements & NodeView>;

export interface Changes extends Partial<Omit<Served, 'serving' | 'spare'>> {
  readonly serving?: LinkChanges;
  readonly spare?: LinkChanges | 'none';
}

export const membersOf = (ids: string): NodeView['members'] => [...ids].map((id) => ({ id, address: `${id}:1` }));

export function viewAt(nodeId: string, changes: Partial<NodeView> = {}): NodeView {
  const cluster = { leader: 'c', members: membersOf('abc'), spreadMs: 10 };
  return { ...decodeView({ nodeId, role: 'follower', isReady: true, isDiskLow: false, ...cluster }), ...changes };
}

/** Without changes: a client with the default TTL is at its home `a`, has a spare link to `b`, and `c` leads. */
export function measurements({ serving = {}, spare = {}, ...changes }: Changes): Served {
  return {
    thresholds: thresholdsFor(1_000, 10, 0),
    serving: linkTo('a', serving),
    spare: spare === 'none' ? undefined : linkTo('b', spare),
    late: undefined,
    missesHeartbeats: false,
    wouldFailCall: false,
    isRefused: false,
    wantsLeader: false,
    destination: () => undefined,
    balancers: [],
    ...changes,
  };
}

function linkTo(nodeId: string, changes: LinkChanges): LinkMeasurements {
  return {
    endpoint: `${nodeId}:1`,
    view: viewAt(nodeId, changes),
    viewAgeMs: 0,
    silentMs: 0,
    isSilent: false,
    isSlow: false,
    isAwaitingAnswer: false,
    confirmingMs: 0,
    isUnconfirmed: false,
    hasFailedToConfirm: false,
    canServe: changes.isReady ?? true,
    nonVoters: [],
    slowestReadMs: 0,
    trialsLeft: 0,
    isAvoided: false,
    ...changes,
  };
}
