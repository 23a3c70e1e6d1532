import { type Configuration, memberId, membersOf, nodeIdOf } from '../../raft/index.ts';
import type { Started } from '../commands/index.ts';
import type { Logger } from '../platform/index.ts';
import type { Replica } from './replica.ts';
import type { PendingRequests } from './requests/pending-requests.ts';
import type { StatusWatchers } from './status/status-watchers.ts';

interface OwnStartDeps {
  readonly replica: Pick<Replica, 'applier' | 'driver' | 'views' | 'owesDowntime'>;
  readonly pendingRequests: Pick<PendingRequests, 'begin'>;
  readonly statusWatchers: Pick<StatusWatchers, 'add'>;
  readonly logger: Logger;
}

/**
 * Records the start of this process in the lock table. `done` gets false if the table knows a newer process.
 *
 * The start of a new incarnation retires the former one for good, and ends its sessions. So it waits until
 *
 * 1. the former incarnation has lost its vote, because it is still needed if the replacement is abandoned, and
 * 2. its sessions hold no locks, because its process may be cut off and rely on them until they expire.
 *
 * A single node first ends the time limits that have passed since its last run, so that its first request finds them ended.
 */
export function recordStart(started: Started, deps: OwnStartDeps, done: (isCurrent: boolean) => void): void {
  const { replica, pendingRequests, statusWatchers, logger } = deps;
  const { node, incarnation } = started;
  const answered = (isCurrent: boolean): void => {
    if (replica.views.canRecordStartOf(node)) return done(isCurrent);
    const effect = 'after a restart, the locks of its former process stay held until their session expires';
    logger.warn(
      { nodeId: node },
      `the cluster has no room to record another node id, so ${node} is not recorded: ${effect}`,
    );
    done(true);
  };
  let hasLogged = false;
  const isDue = (): boolean => {
    const { head, table } = replica.applier;
    if (replica.owesDowntime) return false;
    if (replica.driver.isStopped || !hasOwnPlace(started, head.configuration.configuration)) return false;
    if (!table.views.isHeldAtOtherIncarnation(node, incarnation)) return true;
    if (!hasLogged)
      logger.info({ nodeId: node }, 'this node waits until the locks of the node that it replaces expire');
    hasLogged = true;
    return false;
  };
  if (isDue()) return pendingRequests.begin(started, answered);
  const endWatch = statusWatchers.add(() => {
    if (!isDue()) return;
    endWatch();
    pendingRequests.begin(started, answered);
    replica.driver.wake();
  });
}

/** Whether this incarnation is a member, and no other one of its node votes. */
function hasOwnPlace({ node, incarnation }: Started, configuration: Configuration): boolean {
  const self = memberId(node, incarnation);
  const voters = [...configuration.voters, ...configuration.outgoing];
  const isMember = membersOf(configuration).some(({ id }) => id === self);
  return isMember && !voters.some(({ id }) => id !== self && nodeIdOf(id) === node);
}
