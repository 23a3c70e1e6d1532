// The starts that a node refuses, because they could grant a lock twice. Most concern a blank data directory.

import { memberIdIn, realPathOf } from '../../../storage/index.ts';
import { defaultAddress } from '../../defaults.ts';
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
 * Rejects with a TypeError, before anything is written, if the node would create its data where a build deletes them, or be
 * a cluster of its own by accident. `isServer`: the node is that of `holdfast serve`, which nobody replicates with an application.
 */
export async function checkBlankStart(
  settings: NodeSettings,
  { isServer }: { readonly isServer: boolean },
): Promise<void> {
  const lacksMembers = !isServer && needsMembers(settings);
  const refusal =
    buildFolderRisk(await realPathOf(settings.dataDir)) ?? (lacksMembers ? noMembers(settings) : undefined);
  if (refusal !== undefined && (await isBlankDirectory(settings.dataDir))) throw wrongType(refusal);
  // Without a port, it has no peers, whatever its data say. They may be a copy, as in an image that was built after a test run.
  if (!lacksMembers || settings.listen !== undefined) return;
  // If they cannot be read, the store says why.
  const owner = await memberIdIn(settings.dataDir).catch(() => undefined);
  if (owner !== undefined) throw wrongType(noMembersForData(settings));
}

/** Nodes that join, also those of a fleet, always have `members`. */
const needsMembers = ({ members, shared, sealed }: NodeSettings): boolean =>
  process.env['NODE_ENV'] === 'production' && members === undefined && !shared && !sealed;

const noMembers = (settings: NodeSettings): string =>
  'members is needed to begin a cluster with NODE_ENV=production: without it, each replica of this program is a cluster ' +
  `of its own, and all can hold the same lock. List all nodes. ${singleNode(settings)}`;

const noMembersForData = (settings: NodeSettings): string =>
  'members is needed with NODE_ENV=production: without it, each replica of this program is a cluster of its own, and all ' +
  `can hold the same lock. The data in ${settings.dataDir} are intact. ${singleNode(settings)}. ` +
  'Replicas must list each other, and never share a copy of a data directory: see "From one node to three" in docs/administration.md';

function singleNode({ nodeId, listen, advertise }: NodeSettings): string {
  const address = advertise ?? (listen === undefined ? defaultAddress : formatAddress(listen));
  return `A single node lists itself, as in members: { ${JSON.stringify(nodeId)}: ${JSON.stringify(address)} }`;
}
