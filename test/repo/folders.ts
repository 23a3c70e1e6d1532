/** How one folder may use another: by its values, or by its types alone. */
type Use = 'values' | 'types';

/** A folder of sources, or one of the files at the top of `src/`, and what it may import. */
export interface Folder {
  readonly name: string;
  readonly owns: (path: string) => boolean;
  /** The files through which other folders import it. */
  readonly entries: readonly string[];
  readonly imports: Readonly<Record<string, Use>>;
  readonly packages: readonly string[];
  /** No clock, no randomness, no waiting, nothing that depends on a language, and nothing of Node. */
  readonly isPure: boolean;
}

interface Rules {
  readonly values?: string;
  readonly types?: string;
  readonly packages?: readonly string[];
  readonly isPure?: boolean;
  readonly entries?: readonly string[];
}

/** Names of folders in `src/` without that prefix, separated by blanks. */
const uses = (names: string, use: Use): readonly (readonly [string, Use])[] =>
  names === '' ? [] : names.split(' ').map((name) => [pathOf(name), use]);

const pathOf = (name: string): string => (['raft', 'storage'].includes(name) ? name : `src/${name}`);

const folder = (name: string, rules: Rules = {}): Folder => {
  const path = pathOf(name);
  const isFile = path.endsWith('.ts');
  return {
    name: path,
    owns: (source) => (isFile ? source === path : source.startsWith(`${path}/`)),
    entries: rules.entries ?? [isFile ? path : `${path}/index.ts`],
    imports: Object.fromEntries([...uses(rules.types ?? '', 'types'), ...uses(rules.values ?? '', 'values')]),
    packages: rules.packages ?? [],
    isPure: rules.isPure ?? false,
  };
};

const api = 'errors.ts commands platform gateway arguments';

/** Every folder imports only what is listed here: folders that come before it. */
export const folders: readonly Folder[] = [
  folder('raft', { isPure: true }),
  folder('commands', { isPure: true }),
  folder('errors.ts'),
  folder('platform'),
  folder('messages'),
  folder('listeners', { values: 'errors.ts platform' }),
  folder('files', { packages: ['jsonc-parser'] }),
  folder('access', { values: 'commands platform files', packages: ['zod'] }),
  folder('table', { isPure: true, values: 'commands' }),
  folder('storage', { values: 'raft', packages: ['level', 'msgpackr'] }),
  folder('transport', {
    values: 'raft platform files messages',
    types: 'commands',
    packages: ['@grpc/grpc-js', 'msgpackr'],
  }),
  folder('fencing', { values: 'errors.ts', entries: ['src/fencing/index.ts', 'src/fencing/token.ts'] }),
  folder('gateway', { values: 'errors.ts commands', types: 'platform' }),
  folder('arguments', { values: 'errors.ts commands platform' }),
  folder('backup', { values: 'errors.ts commands table' }),
  folder('metrics', {
    values: 'errors.ts',
    types: 'commands platform',
    packages: ['@opentelemetry/api'],
    entries: ['src/metrics/index.ts', 'src/metrics/prometheus.ts', 'src/metrics/opentelemetry.ts'],
  }),
  folder('options.ts', { types: 'platform access' }),
  folder('protocol', { values: 'commands gateway messages', types: 'platform transport' }),
  folder('session', { values: 'errors.ts commands platform gateway metrics' }),
  folder('queries', { values: api, packages: ['zod'] }),
  folder('node', {
    values: 'raft commands table platform gateway metrics',
    types: 'storage transport',
    packages: ['msgpackr'],
  }),
  folder('client', { values: 'commands platform gateway protocol transport' }),
  folder('fleet', { values: 'platform client transport', types: 'gateway metrics' }),
  folder('server', { values: 'commands platform gateway protocol access metrics', types: 'transport node' }),
  folder('settings.ts', {
    values: 'errors.ts commands platform arguments access transport node options.ts',
    packages: ['zod'],
  }),
  folder('locks', { values: `${api} listeners fencing metrics session queries` }),
  folder('election', { values: `${api} session queries locks` }),
  folder('host', {
    // The package entry needs only this file of it, until a node is opened.
    entries: ['src/host/index.ts', 'src/host/measured-node.ts'],
    values: 'raft commands storage errors.ts platform transport gateway metrics node server settings.ts',
    packages: ['zod'],
  }),
  folder('sharing', {
    values: 'storage errors.ts platform gateway transport server settings.ts client fleet host',
  }),
  folder('provider', {
    values: `${api} listeners backup transport metrics session queries client fleet options.ts settings.ts locks election`,
  }),
  folder('joining', {
    values:
      'errors.ts commands platform gateway metrics client transport fleet queries node server options.ts settings.ts host',
  }),
  folder('holdfast.ts', {
    values: `${api} listeners transport metrics session queries client options.ts settings.ts host provider fleet sharing joining`,
  }),
  folder('facades', { values: `${api} locks provider`, entries: ['src/facades/web-locks.ts', 'src/facades/mutex.ts'] }),
  folder('index.ts', {
    values: `${api} queries locks election provider host options.ts holdfast.ts`,
    types: 'access',
  }),
  folder('adapters', {
    values: 'errors.ts platform arguments locks options.ts holdfast.ts provider',
    types: 'election',
    packages: ['@nestjs/common', '@nestjs/core', 'rxjs', 'fastify', 'node-cron', 'croner'],
    entries: ['nestjs/index', 'fastify', 'node-cron', 'croner'].map((name) => `src/adapters/${name}.ts`),
  }),
  folder('testing', {
    values: `raft storage ${api} transport node client server settings.ts host locks provider holdfast.ts`,
    packages: ['zod'],
    entries: ['src/testing/public.ts', 'src/testing/index.ts'],
  }),
  folder('dashboard', { values: 'errors.ts platform arguments', types: 'gateway queries provider' }),
  folder('cli', {
    types: 'options.ts',
    values: 'dashboard errors.ts commands files gateway backup locks election host provider holdfast.ts',
    packages: ['commander', 'zod', 'pino', 'string-width'],
    entries: ['src/cli/main.ts'],
  }),
];

/** The folder that `path` belongs to; undefined for tests, benches, examples and tools. */
export const folderOf = (path: string): Folder | undefined => folders.find((each) => each.owns(path));

/** How many folders are in the longest chain of imports that starts at this one. */
export const depthOf = ({ imports }: Folder): number =>
  1 + Math.max(0, ...folders.filter(({ name }) => name in imports).map(depthOf));
