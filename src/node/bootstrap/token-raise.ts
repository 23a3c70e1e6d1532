import { type Command, servedLevel } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import { clockToken } from '../clock-token.ts';
import type { RuntimeOptions } from '../options.ts';

interface TokenRaiseDeps {
  readonly options: Pick<RuntimeOptions, 'hasTimedTokens' | 'clock' | 'logger'>;
  readonly table: () => Table;
  /** Whether the start of this process is committed. */
  readonly hasStarted: () => boolean;
}

/** A counter below this has never followed the clock, which passed it in the second hour of 2020. */
const timedTokenMin = 2 ** 32;

/**
 * Keeps tokens from repeating when all disks are lost, or go back to a snapshot. Nothing on the disks shows that, but all
 * nodes have then been started again. So a leader whose own start is not committed raises the tokens to its clock's value.
 * Every later leader has that raise in its log, or makes it too.
 *
 * Other leaders leave the counter alone, so that one fast clock rarely gets the chance to take it far ahead. They only raise a
 * counter that is still small: that jump should come with an upgrade, and not with a later outage.
 */
export class TokenRaise {
  readonly #deps: TokenRaiseDeps;
  #loggedIn: number | undefined;

  constructor(deps: TokenRaiseDeps) {
    this.#deps = deps;
  }

  /** The command that must come first in an entry of this leader. The core can refuse an entry, so each gets one. */
  commandIn(term: number): Command | undefined {
    const { options, table, hasStarted } = this.#deps;
    const { lastToken, level } = table();
    // Below that level, a leader logs nothing but the raise to it.
    if (level < servedLevel || (hasStarted() && lastToken >= timedTokenMin)) return undefined;
    const above = clockToken(options);
    if (above <= lastToken) return undefined;
    if (this.#loggedIn !== term) options.logger.info({ above }, 'this leader raises the fencing tokens to its clock');
    this.#loggedIn = term;
    return { kind: 'raise-tokens', above };
  }
}
