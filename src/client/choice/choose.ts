import { onLateResult, onServingReadFailed, onSpareRead, onSpareReadFailed, type SpareRead } from './comparison.ts';
import { type Decision, stay } from './decision.ts';
import {
  type Attachment,
  type NodeFound,
  onAttachment,
  onLeaderOverdue,
  onNodeFound,
  onServingEnded,
} from './failover.ts';
import { isServed, type Measurements } from './measurements.ts';
import { onReview, onSpareCheck, onSpareOpened } from './review.ts';

/** What makes a client choose. */
export type Occasion =
  /** `slowReviews`: how many in a row, with this one, have found a slow node and no spare link. */
  | { readonly kind: 'review'; readonly slowReviews: number }
  | { readonly kind: 'spare-check' }
  | { readonly kind: 'spare-opened' }
  | { readonly kind: 'serving-ended' }
  | { readonly kind: 'late-result'; readonly waitedMs: number }
  | { readonly kind: 'leader-overdue'; readonly waitedMs: number }
  | { readonly kind: 'serving-read-failed'; readonly tookMs: number }
  | { readonly kind: 'spare-read-failed'; readonly tookMs: number }
  | SpareRead
  | NodeFound
  | Attachment;

/**
 * Decides whether a client stays at its node. It has no state, clock or timer: `Meter` measures, and `SpareLink` and
 * `Connection` act.
 *
 * A client has two links: one serves, and a spare one leads to another node. With the default TTL, it leaves a sick
 * node like this:
 *
 *   1. `late-result`: a heartbeat has had no answer for 200 ms. The client sends the same read through both links.
 *   2. `spare-read`: only the spare link answers. It is asked again, until it has been ahead for 150 ms.
 *   3. `attachment`: its node has accepted the sessions, and serves from now on.
 *   4. `review`: the client opens a new spare link.
 */
export function choose(occasion: Occasion, measured: Measurements): Decision {
  if (occasion.kind === 'serving-ended') return onServingEnded(measured);
  if (occasion.kind === 'spare-read-failed') return onSpareReadFailed(measured, occasion.tookMs);
  if (occasion.kind === 'serving-read-failed') return onServingReadFailed(measured, occasion.tookMs);
  if (!isServed(measured)) return stay('there is no node to compare with');
  switch (occasion.kind) {
    case 'review':
      return onReview(measured, occasion.slowReviews);
    case 'spare-check':
      return onSpareCheck(measured);
    case 'spare-opened':
      return onSpareOpened(measured);
    case 'late-result':
      return onLateResult(measured, occasion.waitedMs);
    case 'spare-read':
      return onSpareRead(measured, occasion);
    case 'leader-overdue':
      return onLeaderOverdue(measured, occasion.waitedMs);
    case 'node-found':
      return onNodeFound(measured, occasion);
    case 'attachment':
      return onAttachment(measured, occasion);
    default:
      return occasion satisfies never;
  }
}
