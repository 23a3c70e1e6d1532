import { tokenFloor } from '../commands/index.ts';
import type { RuntimeOptions } from './options.ts';

/** The value of this node's clock as a token. 0 in a test cluster, whose tokens begin at 1. */
export const clockToken = ({ hasTimedTokens, clock }: Pick<RuntimeOptions, 'hasTimedTokens' | 'clock'>): number =>
  hasTimedTokens === true ? tokenFloor(clock.wall()) : 0;
