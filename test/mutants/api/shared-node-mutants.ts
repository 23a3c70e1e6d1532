import type { Mutant } from '../mutant.ts';

const sharing = { tests: ['test/host/shared'] };
const replaced = { tests: ['test/host/shared/replaced-directory.real.test.ts'] };
const moving = { tests: ['test/client/moving.test.ts'] };

/** Bugs of nodes that several processes share. */
export const sharedNodeMutants: readonly Mutant[] = [
  {
    id: 'sharing-second-lock',
    guard: 'the locked file of a data directory is never replaced, because another process may have it',
    in: 'emptyLock',
    find: "name !== 'LOCK'",
    plant: "name !== ''",
    killer: { tests: ['test/storage/directory/directory.real.test.ts'] },
  },
  {
    id: 'sharing-original-of-copy',
    guard: 'a copy of a data directory does not lead to the node of its original',
    in: 'readHostRecord',
    find: 'found.data.directory === (await directoryId(dataDir))',
    plant: "found.data.directory !== ''",
    killer: sharing,
  },
  {
    id: 'sharing-other-node',
    guard: 'a process with another node id does not use the shared node',
    in: 'contradictionWith',
    find: 'if (host.nodeId !== nodeId)',
    plant: 'if (host.nodeId === undefined)',
    killer: sharing,
  },
  {
    id: 'sharing-unnoticed-failure',
    guard: 'a process whose shared node has stopped by itself loses its locks at once',
    in: 'SharedNode',
    find: 'if (hasServed) this.#ended(failure);',
    plant: 'if (!hasServed) this.#ended(failure);',
    killer: { tests: ['test/host/conformance.real.test.ts'] },
  },
  {
    id: 'sharing-files-closed-early',
    guard: 'a waiting process keeps the watermarks open, so that no other file gets their inodes',
    in: 'HeldFiles',
    find: 'descriptors: descriptors.splice(0)',
    plant: 'descriptors: []',
    killer: replaced,
  },
  {
    id: 'sharing-files-held-late',
    guard: 'a process holds the files of a member before the host has answered',
    in: 'SharedNode',
    find: 'await this.#files.holdIfMember();\n    return await this.#searchGoesOn();',
    plant: 'return await this.#searchGoesOn();',
    killer: replaced,
  },
  {
    id: 'sharing-files-of-blank-node',
    guard: 'a process that has found a blank node holds its files once it is served',
    in: 'SharedNode',
    find: 'this.#holdServedFiles().then(opened)',
    plant: 'Promise.resolve().then(opened)',
    killer: replaced,
  },
  {
    id: 'sharing-files-replaced-in-start',
    guard: 'a process does not host a directory that was replaced while its node started',
    in: 'SharedNode',
    find: 'if (!(await this.#mayUseFiles())) return term.close(0);',
    plant: 'if (this.#isOver) return term.close(0);',
    killer: replaced,
  },
  {
    id: 'sharing-network-disk',
    guard: 'a node on a network file system is not shared unless its locks are declared reliable',
    in: 'SharedNode',
    find: 'if (network === undefined) return;',
    plant: "if (network !== '') return;",
    killer: { tests: ['test/api/options.test.ts'] },
  },
  {
    id: 'sharing-home-session',
    guard: 'the sessions of a process survive the node that it hosts',
    in: 'Connection',
    find: '!endpoints.includes(link.endpoint)',
    plant: 'endpoints.isEmpty',
    killer: moving,
  },
  {
    id: 'sharing-strayed-client',
    guard: 'a client with a fixed list of nodes uses no other',
    in: 'Endpoints',
    find: 'if (this.#isFixed) return;',
    plant: 'if (this.#isFixed && this.isEmpty) return;',
    killer: moving,
  },
];
