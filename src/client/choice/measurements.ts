import type { NodeView } from './node-view.ts';
import type { Thresholds } from './thresholds.ts';

/** All that a client knows when it chooses. */
export interface Measurements {
  readonly thresholds: Thresholds;
  /** The link in use. */
  readonly serving: LinkMeasurements | undefined;
  readonly spare: LinkMeasurements | undefined;
  /** The overdue result that the link in use has owed longest. */
  readonly late: LateResult | undefined;
  /** Whether heartbeats have been late twice in a row. */
  readonly missesHeartbeats: boolean;
  /** Whether a move would fail a call of an administrator. */
  readonly wouldFailCall: boolean;
  /** Whether another node has recently refused a session of this client. */
  readonly isRefused: boolean;
  /** Whether the client belongs at the leader, and not at its home. */
  readonly wantsLeader: boolean;
  /** That member, unless it is in use or may not be dialled. A function, as few choices need the members ranked. */
  readonly destination: () => Destination | undefined;
  /** Endpoints that may lead to any node. */
  readonly balancers: readonly string[];
}

/** The same while there is a link in use. */
export type Served = Measurements & { readonly serving: LinkMeasurements };

/** `Link` explains the fields without a comment. */
export interface LinkMeasurements {
  readonly endpoint: string;
  readonly view: NodeView;
  readonly viewAgeMs: number;
  readonly silentMs: number;
  readonly isSilent: boolean;
  readonly isSlow: boolean;
  readonly isAwaitingAnswer: boolean;
  readonly confirmingMs: number;
  readonly isUnconfirmed: boolean;
  readonly hasFailedToConfirm: boolean;
  /** Whether the node is ready, or this client does not need that. */
  readonly canServe: boolean;
  /** The members that did not vote when the link was opened. */
  readonly nonVoters: readonly string[];
  /** The slowest recent read through this node under its present leader. */
  readonly slowestReadMs: number;
  /** How many comparisons the node must still pass, because it was sick. */
  readonly trialsLeft: number;
  /** Whether it is too early for those. */
  readonly isAvoided: boolean;
}

/** A result that is overdue. */
export interface LateResult {
  readonly awaited: 'heartbeat' | 'request' | 'session' | 'query';
  readonly waitedMs: number;
}

interface Destination {
  readonly id: string;
  readonly address: string;
  readonly wasSick: boolean;
}

export const isServed = (measured: Measurements): measured is Served => measured.serving !== undefined;

/** Whether a move would cost neither a call nor a session. */
export const mayMove = ({ wouldFailCall, isRefused }: Measurements): boolean => !wouldFailCall && !isRefused;

/** Whether the link in use has owed a result for so long that the sessions are in danger there. */
export const isStalled = ({ late, thresholds }: Measurements): boolean =>
  late !== undefined && late.waitedMs >= thresholds.stalledMs;

/** If so, the whole cluster may be slow, and another spare link would be no better. */
export function isServingSlow({ late, serving, thresholds }: Measurements): boolean {
  if (late !== undefined) return true;
  return serving !== undefined && Math.max(serving.confirmingMs, serving.slowestReadMs) > thresholds.lateMs;
}

/** Whether the link leads to another node than the one in use, that node grants locks, and it is the expected one. */
export function isUsableAsSpare({ serving }: Measurements, { view, endpoint }: LinkMeasurements): boolean {
  if (!view.isReady || view.isDiskLow || view.nodeId === serving?.view.nodeId) return false;
  const expected = serving?.view.members.filter(({ address }) => address === endpoint) ?? [];
  return expected.length === 0 || expected.some(({ id }) => id === view.nodeId);
}

/** Whether the node was sick, and may now prove that it has recovered. */
export const isOnTrial = ({ view, trialsLeft, isAvoided }: LinkMeasurements): boolean =>
  view.isReady && trialsLeft > 0 && !isAvoided;

/** Where the client should move although its node serves. The way home can wait while results are late. */
export function destinationOf(measured: Measurements): Destination | undefined {
  const { late, wantsLeader, destination } = measured;
  return mayMove(measured) && (late === undefined || wantsLeader) ? destination() : undefined;
}

/** Whether the client belongs at the node of the spare link, although the one in use serves. */
export function prefersSpare(measured: Measurements): boolean {
  const { serving, spare } = measured;
  if (serving?.view.isReady !== true || spare === undefined || !isUsableAsSpare(measured, spare)) return false;
  // The leader may be out of reach, and any node with disk space is better than one without.
  return (serving.view.isDiskLow && mayMove(measured)) || destinationOf(measured)?.id === spare.view.nodeId;
}
