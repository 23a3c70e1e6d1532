import { type CoreStatus, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import { type RoleMessage, roleChannel } from '../../metrics/index.ts';
import type { RuntimeOptions } from '../options.ts';
import { roleOf } from './node-status.ts';

/** Tells the log, the metrics and a diagnostics channel when the role of a node or its leader changes. */
export class RoleReports {
  readonly #options: RuntimeOptions;
  #leader: MemberId | undefined;
  #leaderChanges = 0;

  constructor(options: RuntimeOptions) {
    this.#options = options;
  }

  /** How often the node learned of a leader that is not the one before. */
  get leaderChanges(): number {
    return this.#leaderChanges;
  }

  /** The node has another leader, none, or another term. */
  changed(status: CoreStatus): void {
    const { logger, clock, nodeId } = this.#options;
    const { role, term, leader } = status;
    logger.info({ role, term, leader }, leader === undefined ? 'no leader is known' : 'a leader is known');
    if (leader !== undefined && leader !== this.#leader) {
      this.#leader = leader;
      this.#leaderChanges += 1;
    }
    // Subscribers can call this node, which must not happen within its turn.
    const message: RoleMessage = { node: nodeId, role: roleOf(status), term, leader: leader && nodeIdOf(leader) };
    if (roleChannel.hasSubscribers) clock.soon(() => roleChannel.publish(message));
  }

  stopped(term: number): void {
    const message: RoleMessage = { node: this.#options.nodeId, role: 'stopped', term, leader: undefined };
    roleChannel.publish(message);
  }
}
