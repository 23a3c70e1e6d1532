/** One node for all processes of a machine that open the same data directory: who hosts it, and how the others find it. */

export { SharedNode } from './shared-node.ts';
