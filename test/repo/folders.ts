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

const api = 'errors.ts commands platform gateway api/arguments';

/** Every folder imports only what is listed here: folders that come before it. */
export const folders: readonly Folder[] = [
  folder('raft', { isPure: true }),
  folder('commands', { isPure: true }),
  folder('errors.ts'),
  folder('platform'),
  folder('transport/messages'),
  folder('api/listeners', { values: 'errors.ts platform' }),
  folder('platform/files', { packages: ['jsonc-parser'] }),
  folder('access', { values: 'commands platform platform/files', packages: ['zod'] }),
  folder('table', { isPure: true, values: 'commands' }),
  folder('storage', { values: 'raft', packages: ['level', 'msgpackr'] }),
  folder('transport', {
    values: 'raft platform platform/files transport/messages',
    types: 'commands',
    packages: ['@grpc/grpc-js', 'msgpackr'],
  }),
  folder('fencing', { values: 'errors.ts', entries: ['src/fencing/index.ts', 'src/fencing/token.ts'] }),
  folder('gateway', { values: 'errors.ts commands', types: 'platform' }),
  folder('api/arguments', { values: 'errors.ts commands platform' }),
  folder('backup', { values: 'errors.ts commands table' }),
  folder('metrics', {
    values: 'errors.ts',
    types: 'commands platform',
    packages: ['@opentelemetry/api'],
    entries: ['src/metrics/index.ts', 'src/metrics/prometheus.ts', 'src/metrics/opentelemetry.ts'],
  }),
  folder('options.ts', { types: 'platform access' }),
  folder('protocol', { values: 'commands gateway transport/messages', types: 'platform transport' }),
  folder('session', { values: 'errors.ts commands platform gateway metrics' }),
  folder('api/queries', { values: api, packages: ['zod'] }),
  folder('node', {
    values: 'raft commands table platform gateway metrics',
    types: 'storage transport',
    packages: ['msgpackr'],
  }),
  folder('client', { values: 'commands platform gateway protocol transport' }),
  folder('client/fleet', { values: 'platform client transport', types: 'gateway metrics' }),
  folder('server', { values: 'commands platform gateway protocol access metrics', types: 'transport node' }),
  folder('settings.ts', {
    values: 'errors.ts commands platform access transport node options.ts',
    packages: ['zod'],
  }),
  folder('api/locks', { values: `${api} api/listeners fencing metrics session api/queries` }),
  folder('api/election', { values: `${api} session api/queries api/locks` }),
  folder('host/embedded', {
    // The package entry needs only this file of it, until a node is opened.
    entries: ['src/host/embedded/index.ts', 'src/host/embedded/measured-node.ts'],
    values: 'raft commands storage errors.ts platform transport gateway metrics node server settings.ts',
    packages: ['zod'],
  }),
  folder('host/shared', {
    values: 'storage errors.ts platform gateway transport server settings.ts client client/fleet host/embedded',
  }),
  folder('api/provider', {
    values: `${api} api/listeners backup transport metrics session api/queries client client/fleet options.ts settings.ts api/locks api/election`,
  }),
  folder('host/auto-join', {
    values:
      'errors.ts commands platform gateway metrics client transport client/fleet api/queries node server options.ts settings.ts host/embedded',
  }),
  folder('holdfast.ts', {
    values: `${api} api/listeners transport metrics session api/queries client options.ts settings.ts host/embedded api/provider client/fleet host/shared host/auto-join`,
  }),
  folder('facades', {
    values: `${api} api/locks api/provider`,
    entries: ['src/facades/web-locks.ts', 'src/facades/mutex.ts'],
  }),
  folder('index.ts', {
    values: `${api} api/queries api/locks api/election api/provider host/embedded options.ts holdfast.ts`,
    types: 'access',
  }),
  folder('adapters', {
    values: 'errors.ts platform api/arguments api/locks options.ts holdfast.ts api/provider',
    types: 'api/election',
    packages: ['@nestjs/common', '@nestjs/core', 'rxjs', 'fastify', 'node-cron', 'croner'],
    entries: ['nestjs/index', 'fastify', 'node-cron', 'croner'].map((name) => `src/adapters/${name}.ts`),
  }),
  folder('testing', {
    values: `raft storage ${api} transport node client server settings.ts host/embedded api/locks api/provider holdfast.ts`,
    packages: ['zod'],
    entries: ['src/testing/public.ts', 'src/testing/index.ts'],
  }),
  folder('dashboard', { values: 'errors.ts platform api/arguments', types: 'gateway api/queries api/provider' }),
  folder('cli', {
    types: 'options.ts',
    values:
      'dashboard errors.ts commands platform/files gateway backup api/locks api/election host/embedded api/provider holdfast.ts',
    packages: ['commander', 'zod', 'pino', 'string-width'],
    entries: ['src/cli/main.ts'],
  }),
];

/** The folder that `path` belongs to; undefined for tests, benches, examples and tools. */
export const folderOf = (path: string): Folder | undefined =>
  folders.filter((each) => each.owns(path)).toSorted((a, b) => b.name.length - a.name.length)[0];

/** How many folders are in the longest chain of imports that starts at this one. */
export const depthOf = ({ imports }: Folder): number =>
  1 + Math.max(0, ...folders.filter(({ name }) => name in imports).map(depthOf));
