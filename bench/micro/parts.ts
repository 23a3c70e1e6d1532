import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** A module of the revision that is built at `root`: comparing two is why it is not imported by name. */
const moduleAt = (root: string, path: string): Promise<unknown> =>
  import(pathToFileURL(join(modulesOf(root), path)).href);

/** Revision 7774980 has no bundles, so its modules are in `dist` itself. */
const modulesOf = (root: string): string => {
  const unbundled = join(root, 'dist/unbundled');
  return existsSync(unbundled) ? unbundled : join(root, 'dist');
};

export type RaftModule = typeof import('../../raft/index.ts');
export type TableModule = typeof import('../../src/table/index.ts') & typeof import('../../src/commands/index.ts');
export type StorageModule = typeof import('../../storage/index.ts');
export type CodecModule = typeof import('../../src/node/state/batch-codec.ts');

/** The parts of a revision. Types are those of this one: an older one may lack what is used, and fails then. */
export async function partsAt(
  root: string,
): Promise<{ raft: RaftModule; table: TableModule; storage: StorageModule; codec: CodecModule }> {
  // In revision 7774980 the commands are a part of the table.
  const hasCommands = existsSync(join(modulesOf(root), 'src/commands'));
  // Up to release 0.2.0, `src/node` has no subfolders.
  const codecFolder = existsSync(join(modulesOf(root), 'src/node/state')) ? 'src/node/state' : 'src/node';
  const [raft, table, commands, storage, codec] = await Promise.all([
    moduleAt(root, 'raft/index.js'),
    moduleAt(root, 'src/table/index.js'),
    hasCommands ? moduleAt(root, 'src/commands/index.js') : {},
    moduleAt(root, 'storage/index.js'),
    moduleAt(root, `${codecFolder}/batch-codec.js`),
  ]);
  return {
    raft: raft as RaftModule,
    table: Object.assign({}, table, commands) as TableModule,
    storage: storage as StorageModule,
    codec: codec as CodecModule,
  };
}
