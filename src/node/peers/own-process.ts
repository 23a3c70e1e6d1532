import type { Founders, LevelRange } from '../../commands/index.ts';
import type { FirstMembers } from './first-members.ts';

/** What this process tells others of itself, besides the identity of its data directory. */
export interface OwnProcess {
  readonly boot: string;
  readonly address: string;
  readonly first: FirstMembers;
  /** This node is no first member, and never forms a cluster: it waits until one admits it. */
  readonly joins?: boolean | undefined;
  /** The first members seal their cluster. They must agree on that. */
  readonly isSealed?: boolean | undefined;
  /** See `RuntimeOptions`. */
  readonly founders?: Founders | undefined;
  readonly levels?: LevelRange | undefined;
}
