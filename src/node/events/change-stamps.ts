import { type Configuration, isJoint } from '../../../raft/index.ts';
import type { Clock } from '../../platform/index.ts';

interface ChangeStampsDeps {
  readonly options: { readonly clock: Pick<Clock, 'wall'> };
  readonly table: () => { readonly stamp: number };
  /** Adds an entry with the time of day and no commands to the log, unless the core refuses it. */
  readonly proposeEmpty: () => void;
}

/** How old the time of a change may be, in milliseconds. Changes that are refused cost at most one entry in this span. */
const ageMsMax = 1_000;

/**
 * Gives changes of the members their time. Only entries with commands have one, and the event of a configuration takes that
 * of the last such entry, which in a quiet cluster may be days old. So the leader first adds an entry without commands.
 */
export class ChangeStamps {
  readonly #deps: ChangeStampsDeps;
  #proposedAt = 0;
  #followed: Configuration | undefined;

  constructor(deps: ChangeStampsDeps) {
    this.#deps = deps;
  }

  /** Call it right before a change is proposed. */
  beforeChange(): void {
    const { options, table, proposeEmpty } = this.#deps;
    const now = options.clock.wall();
    if ([table().stamp, this.#proposedAt].some((at) => Math.abs(now - at) < ageMsMax)) return;
    this.#proposedAt = now;
    proposeEmpty();
  }

  /**
   * Call it in each turn of a leader, with its newest configuration. The core ends a joint one by itself, also if it has begun it
   * by itself, as it does whenever a replacement has caught up.
   */
  follow(configuration: Configuration): void {
    if (configuration === this.#followed) return;
    this.#followed = configuration;
    if (isJoint(configuration)) this.beforeChange();
  }
}
