// What a node must not do with a blank data directory. Existing data always open.

import { memberIdIn, realPathOf } from '../../../storage/index.ts';
import { wrongType } from '../../errors.ts';
import { formatAddress } from '../../platform/index.ts';
import type { NodeSettings } from '../../settings.ts';
import { buildFolderRisk } from './build-folder.ts';

/** Whether a directory is known to have no data of a member. If it cannot be read, the store says why. */
export const isBlankDirectory = (dataDir: string): Promise<boolean> =>
  memberIdIn(dataDir).then(
    (nodeId) => nodeId === undefined,
    () => false,
  );

/**
 * Rejects with a TypeError, before anything is written, if the node would create its data where a build deletes them, or
 * begin a cluster by accident. `isServer`: the node is that of `holdfast serve`, which nobody replicates with an application.
 */
export async function checkBlankStart(
  settings: NodeSettings,
  { isServer }: { readonly isServer: boolean },
): Promise<void> {
  const refusal =
    buildFolderRisk(await realPathOf(settings.dataDir)) ?? (isServer ? undefined : missingMembers(settings));
  if (refusal !== undefined && (await isBlankDirectory(settings.dataDir))) throw wrongType(refusal);
}

/** Nodes that join, also those of a fleet, always have `members`. A sealed cluster grants nothing. */
function missingMembers({ members, shared, sealed, nodeId, listen, advertise }: NodeSettings): string | undefined {
  if (process.env['NODE_ENV'] !== 'production' || members !== undefined || shared || sealed) return undefined;
  const address = advertise ?? (listen === undefined ? '127.0.0.1:7400' : formatAddress(listen));
  return (
    'members is needed to begin a cluster with NODE_ENV=production: without it, each replica of this program is a cluster ' +
    'of its own, and all can hold the same lock. List all nodes. ' +
    `A single node lists itself, as in members: { ${JSON.stringify(nodeId)}: ${JSON.stringify(address)} }`
  );
}
