import type { LateResult } from './measurements.ts';

/** What a client does next. `why` is for readers of logs and tests: no code depends on it. */
export type Decision = Action & { readonly why: string; readonly finding?: Finding | undefined };

type Action =
  | { readonly action: 'stay' }
  /** Sends the same read through both links. */
  | { readonly action: 'probe' }
  /** The spare link is ahead, and gets another read to show that it stays so. */
  | { readonly action: 'probe-spare'; readonly afterMs: number }
  /** Opens a spare link at the first target that exists. `isUrgent`: even while other dials are under way. */
  | {
      readonly action: 'dial';
      readonly targets: readonly DialTarget[];
      readonly isUrgent: boolean;
      readonly alsoProbes: boolean;
    }
  /** Closes the spare link, and avoids its endpoint for a while. */
  | { readonly action: 'drop-spare' }
  /** Dials one endpoint after the other, until any node can serve. */
  | { readonly action: 'search' }
  /** Chooses again after an interval of pings. */
  | { readonly action: 'wait' }
  | { readonly action: 'move'; readonly reason: MoveReason };

/** What a comparison has shown, to be remembered. The trials are those of the spare link's node. */
export type Finding = 'spare-won' | 'inconclusive' | 'trial-passed' | 'trial-failed';

/** An endpoint, or the best one of another node: of any, also of one that has just failed, or of one not avoided. */
export type DialTarget = { readonly endpoint: string | undefined } | 'any' | 'even-failed' | 'not-avoided';

/** Why a client leaves a node. `outage`: it does not serve, but that may not be its fault. */
export type MoveReason = { readonly kind: 'ended' | 'outage' | 'redirected' | 'placement' | 'low-disk' } | Sickness;

export interface Sickness {
  readonly kind: 'sick';
  readonly isReady: boolean;
  /** `otherMs`: how long the read through the spare link took, if the nodes were compared. */
  readonly measured: { readonly waitedMs: number } | (LateResult & { readonly otherMs: number });
}

export const stay = (why: string): Decision => ({ action: 'stay', why });
export const probe = (why: string): Decision => ({ action: 'probe', why });
export const dropSpare = (why: string): Decision => ({ action: 'drop-spare', why });
export const move = (reason: MoveReason, why: string): Decision => ({ action: 'move', reason, why });
