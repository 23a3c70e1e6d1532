import { type Delay, sicknessTexts } from '../../gateway/index.ts';
import { describeFault, type HangingDisk } from '../health/faults.ts';

/** How fit a node is to lead, from best to worst. */
export type Rank = 'healthy' | 'avoiding' | 'slow' | 'unable';

/** What is wrong with a node that runs. */
export type Sickness =
  | Delay
  | HangingDisk
  | { readonly cause: 'full-disk'; readonly freeBytes: number }
  | { readonly cause: 'unreachable-leader'; readonly nodeId: string };

/** Why a node should not lead. */
export type Unfitness =
  | Sickness
  | { readonly cause: 'avoiding' | 'stopping' | 'no-majority' | 'just-started' | 'measuring' }
  | { readonly cause: 'not-faster'; readonly ms: number }
  | { readonly cause: 'led-slowly'; readonly agoMs: number }
  | { readonly cause: 'had-broken-link'; readonly nodeId: string; readonly agoMs: number };

/** A phrase that follows the name of the node. */
export function describeUnfitness(found: Unfitness): string {
  switch (found.cause) {
    case 'disk':
      return `has a slow disk (writes take ${found.ms} ms or more)`;
    case 'loop':
      return `has a blocked or throttled event loop (${found.ms} ms late, repeatedly)`;
    case 'links':
      return `${sicknessTexts.links} (a majority takes ${found.ms} ms or more to answer)`;
    case 'hanging-disk':
      return describeFault(found);
    case 'full-disk':
      return `has too little disk space (${Math.floor(found.freeBytes / 2 ** 20)} MiB free)`;
    case 'unreachable-leader':
      return `cannot connect to the leader ${found.nodeId}`;
    case 'avoiding':
      return 'has the option avoidLeadership (--avoid-leadership)';
    case 'stopping':
      return describeFault({ cause: 'stopping' });
    case 'no-majority':
      return 'is not connected to a majority of the voters';
    case 'just-started':
      return 'has just started, and would not open sessions for a few seconds';
    case 'measuring':
      return 'is still measuring its own delays';
    case 'not-faster':
      return `is not much faster, with delays of up to ${Math.round(found.ms)} ms`;
    case 'led-slowly':
      return `was a slow leader ${Math.round(found.agoMs / 1_000)} s ago`;
    case 'had-broken-link':
      return `had a broken link to ${found.nodeId} ${Math.round(found.agoMs / 1_000)} s ago`;
    default:
      return found satisfies never;
  }
}
