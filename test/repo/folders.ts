/** How one folder may use another: by its values, or by its types alone. */
type Use = 'values' | 'types';

/** A folder of sources, or a file that stands beside such folders, and what it may import. */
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
  /** Relative to the folder, without `.ts`. Default: `index`. */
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
    entries: isFile ? [path] : (rules.entries ?? ['index']).map((entry) => `${path}/${entry}.ts`),
    imports: Object.fromEntries([...uses(rules.types ?? '', 'types'), ...uses(rules.values ?? '', 'values')]),
    packages: rules.packages ?? [],
    isPure: rules.isPure ?? false,
  };
};

const api = 'errors.ts commands platform gateway api/arguments.ts';

/** Every folder imports only what is listed here: folders that come before it. */
export const folders: readonly Folder[] = [
  folder('raft', { isPure: true }),
  // Settings and help texts need only single files.
  folder('commands', { isPure: true, entries: ['index', 'node-id', 'codec', 'dead-after'] }),
  folder('defaults.ts', { isPure: true }),
  folder('error-identity.ts'),
  folder('error-parties.ts'),
  folder('error-json.ts', { values: 'error-parties.ts' }),
  folder('errors.ts', { values: 'error-identity.ts error-json.ts error-parties.ts' }),
  folder('platform', { packages: ['jsonc-parser'], entries: ['index', 'files/index', 'ignored-input'] }),
  folder('access', { values: 'commands platform', packages: ['zod'] }),
  folder('table', { isPure: true, values: 'commands' }),
  folder('storage', { values: 'raft', packages: ['level', 'msgpackr'] }),
  folder('transport', {
    values: 'raft commands platform',
    packages: ['@grpc/grpc-js', 'msgpackr'],
    // Messages can be read without loading gRPC.
    entries: ['index', 'codec/message-fields'],
  }),
  folder('fencing', { values: 'errors.ts platform', entries: ['index', 'token'] }),
  folder('gateway', { values: 'errors.ts commands', types: 'platform', packages: ['zod'] }),
  folder('diagnosis', { isPure: true, values: 'gateway' }),
  folder('backup', { values: 'defaults.ts errors.ts commands gateway table' }),
  folder('metrics', {
    values: 'errors.ts platform',
    types: 'commands',
    packages: ['@opentelemetry/api'],
    entries: ['index', 'prometheus', 'opentelemetry'],
  }),
  folder('options.ts', { types: 'platform access' }),
  folder('config', {
    values: 'defaults.ts errors.ts commands platform',
    types: 'options.ts',
    packages: ['zod'],
    entries: ['index', 'env'],
  }),
  folder('protocol', { values: 'commands gateway transport', types: 'platform' }),
  folder('session', { values: 'errors.ts commands platform gateway metrics' }),
  folder('thread', { values: 'errors.ts commands platform gateway metrics session' }),
  folder('node', {
    values: 'defaults.ts raft commands table platform gateway metrics',
    types: 'storage transport',
    packages: ['msgpackr'],
  }),
  folder('client', { values: 'commands platform gateway protocol transport session', types: 'metrics' }),
  folder('server', { values: 'commands platform gateway protocol access', types: 'transport' }),
  folder('settings.ts', {
    values: 'defaults.ts errors.ts commands platform access transport node options.ts',
    types: 'metrics storage',
    packages: ['zod'],
  }),
  folder('host/contract', { types: 'platform gateway metrics client' }),
  folder('api/arguments.ts', { values: 'errors.ts commands platform' }),
  folder('api/event-source.ts', { values: 'errors.ts platform' }),
  folder('api/queries', { values: `defaults.ts ${api}`, packages: ['zod'] }),
  folder('api/locks', { values: `${api} fencing metrics session api/event-source.ts api/queries` }),
  folder('api/election', { values: `defaults.ts ${api} session api/queries api/locks` }),
  folder('api/partitions', { values: `${api} session api/locks api/election`, types: 'api/queries' }),
  folder('api/single-flight', { values: `${api} session api/queries api/locks` }),
  folder('api/provider', {
    values: `defaults.ts ${api} backup metrics session host/contract api/event-source.ts api/queries api/locks api/election api/partitions api/single-flight`,
    types: 'client',
  }),
  folder('host/remote', {
    values: 'commands platform gateway transport client',
    types: 'settings.ts host/contract',
    // A client loads only its own host.
    entries: ['index', 'client-host'],
  }),
  folder('host/embedded', {
    values:
      'defaults.ts raft commands storage errors.ts platform transport gateway metrics node server settings.ts host/contract',
    packages: ['zod'],
  }),
  folder('host/shared', {
    values: 'storage errors.ts platform gateway transport server settings.ts host/remote host/embedded',
    types: 'client host/contract',
  }),
  folder('host/auto-join', {
    values:
      'errors.ts commands platform gateway metrics client transport node options.ts settings.ts host/contract host/remote host/embedded',
    types: 'server',
    // With a thread, the application only checks the options.
    entries: ['index', 'joining-settings'],
  }),
  folder('host/modes', {
    values: 'errors.ts platform settings.ts host/remote host/embedded host/shared host/auto-join',
    types: 'options.ts host/contract',
  }),
  folder('host/thread', {
    values: 'storage errors.ts commands platform gateway metrics thread host/modes',
    types: 'client settings.ts host/contract',
  }),
  folder('holdfast.ts', {
    values:
      'commands platform gateway api/arguments.ts api/provider host/contract host/embedded host/modes host/thread',
    types: 'errors.ts options.ts',
  }),
  folder('facades', { values: `${api} api/queries api/locks api/provider`, entries: ['web-locks', 'mutex'] }),
  folder('index.ts', {
    values: `${api} options.ts api/queries api/locks api/election api/partitions api/provider host/embedded holdfast.ts`,
    types: 'access api/single-flight',
  }),
  folder('adapters', {
    values: 'defaults.ts errors.ts platform options.ts api/arguments.ts api/locks api/provider holdfast.ts',
    types: 'api/election',
    packages: ['@nestjs/common', '@nestjs/core', 'rxjs', 'fastify', 'node-cron', 'croner'],
    entries: ['nestjs/index', 'fastify', 'express', 'fetch', 'node-cron', 'croner'],
  }),
  folder('testing', {
    values: `defaults.ts raft storage ${api} transport node client server thread settings.ts api/locks api/provider host/contract host/remote host/embedded holdfast.ts`,
    packages: ['zod'],
    entries: ['public', 'index'],
  }),
  folder('dashboard', {
    values: 'errors.ts commands platform gateway diagnosis api/arguments.ts api/queries',
    types: 'api/provider',
  }),
  // A health check needs only the second file.
  folder('sidecar', {
    values: 'errors.ts platform gateway',
    types: 'api/locks api/provider',
    entries: ['index', 'socket-path'],
  }),
  folder('cli', {
    values:
      'defaults.ts storage errors.ts commands platform gateway diagnosis backup config api/queries api/locks api/election api/partitions api/provider host/embedded host/auto-join holdfast.ts dashboard sidecar',
    types: 'options.ts',
    packages: ['commander', 'zod', 'pino', 'string-width'],
    entries: ['main'],
  }),
];

/** The folder that `path` belongs to; undefined for tests, benches, examples and tools. */
export const folderOf = (path: string): Folder | undefined => folders.find((each) => each.owns(path));
