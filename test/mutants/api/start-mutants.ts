import type { Mutant } from '../mutant.ts';

const blankStart = { tests: ['test/host/embedded/blank-start.test.ts'] };
const doubtfulStart = { tests: ['test/cli/doubtful-start.real.test.ts'] };

/** Bugs that let a node start although it could grant a lock twice, or that keep it from its data. */
export const startMutants: readonly Mutant[] = [
  {
    id: 'replica-begins-own-cluster',
    guard: 'in production, a blank node without members begins no cluster',
    in: 'checkBlankStart',
    find: 'isServer ? undefined : missingMembers(settings)',
    plant: 'isServer ? missingMembers(settings) : undefined',
    killer: blankStart,
  },
  {
    id: 'data-created-in-build-folder',
    guard: 'no data are created in a folder that a build deletes',
    in: 'buildFolderRisk',
    find: 'return risk && `dataDir:',
    plant: 'return risk && undefined && `dataDir:',
    killer: blankStart,
  },
  {
    id: 'existing-data-refused',
    guard: 'only a blank directory is refused',
    in: 'checkBlankStart',
    find: ' && (await isBlankDirectory(settings.dataDir))',
    plant: '',
    killer: blankStart,
  },
  {
    id: 'node-starts-without-lost-rules',
    guard: 'a node does not start without access rules whose variable is lost',
    in: 'refuseLostProtection',
    find: 'if (lost === undefined) return;',
    plant: "if (lost === undefined || lost === 'auth') return;",
    killer: { tests: ['test/config/ignored-settings.test.ts'] },
  },
  {
    id: 'serve-begins-cluster-in-doubt',
    guard: 'serve begins no cluster while its members or its directory look wrong',
    in: 'refuseDoubtfulStart',
    find: 'doubts.length === 0',
    plant: 'doubts.length <= 1',
    killer: doubtfulStart,
  },
  {
    id: 'misspelt-members-passed-over',
    guard: 'a misspelt variable for members or the directory keeps serve from beginning a cluster',
    in: 'ignoredValues',
    find: 'meant === variableName(key)',
    plant: 'meant === key',
    killer: doubtfulStart,
  },
  {
    id: 'rules-accepted-in-plaintext',
    guard: 'a node that listens refuses auth without tls, unless its network is trusted',
    in: 'checkAuthIsProtected',
    find: 'tls !== undefined || insecure',
    plant: 'tls === undefined || insecure',
    killer: { tests: ['test/security/plaintext-rules.test.ts'] },
  },
];
