// Which pages the reference has.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = new URL('../../../', import.meta.url);
const { exports } = JSON.parse(readFileSync(new URL('package.json', root), 'utf8'));

/** The entries of the package, by the name under which programs import them. */
export const entries = Object.entries(exports)
  .filter(([, target]) => target.types !== undefined)
  .map(([path, { types }]) => ({
    name: `holdfast${path.slice(1)}`,
    declarations: fileURLToPath(new URL(types, root)),
  }));

/** The main entry is too large for one page. An export stands on the first page whose `files` match its declaration. */
const topics = [
  {
    page: 'providers',
    title: 'Nodes and clients',
    about: 'Open a node or connect to one, and all their calls',
    files: /^(holdfast|api\/provider\/|client\/)/,
  },
  {
    page: 'options',
    title: 'Options of nodes and clients',
    about: 'Addresses, time limits, TLS, permissions and logs',
    files: /^(options|access\/|platform\/|metrics\/)/,
  },
  {
    page: 'locks',
    title: 'Locks',
    about: 'Locks, semaphores and registers, with their options and handles',
    files: /^api\/(locks\/|arguments|event-source)/,
  },
  { page: 'elections', title: 'Elections', about: 'Campaign, lead and observe', files: /^api\/election\// },
  {
    page: 'sharing-work',
    title: 'Partitions and single flight',
    about: 'Spread work over all processes, or let one compute a value for all',
    files: /^api\/(partitions|single-flight)\//,
  },
  {
    page: 'queries',
    title: 'Queries and events',
    about: 'What reads and events return',
    files: /^(api\/queries|commands|gateway)\//,
  },
  {
    page: 'errors',
    title: 'Errors',
    about: 'One class for each error code',
    files: /^(errors|error-identity|error-json|error-parties|index)\./,
  },
].map((topic) => ({ ...topic, entry: 'holdfast' }));

const others = {
  testing: 'A cluster in memory, for unit tests',
  'web-locks': 'The Web Locks API',
  mutex: 'The interface of async-mutex',
  fencing: 'Check fencing tokens in memory, over HTTP and in SQL',
  env: 'The options of a node from environment variables',
  dashboard: 'A web page that shows the cluster',
  prometheus: 'Metrics for prom-client',
  opentelemetry: 'Metrics and traces for OpenTelemetry',
  nestjs: 'A module and decorators for NestJS',
  fastify: 'A plugin that runs routes under locks',
  express: 'Run handlers of Express under locks',
  fetch: 'Run handlers of Hono, Next.js, Bun and Deno under locks',
  'node-cron': 'Run a job of node-cron in one process',
  croner: 'Run a job of croner in one process',
};

export const pages = [
  ...topics,
  ...Object.entries(others).map(([page, about]) => ({
    page,
    title: `holdfast/${page}`,
    about,
    files: /./,
    entry: `holdfast/${page}`,
  })),
];

/** Types that public signatures name, but that the package does not export. */
export const unexported = [
  'Scope',
  'Listener',
  'AnyListener',
  'FleetRole',
  'MetricsFormat',
  'Mode',
  'LockKind',
  'LevelRange',
];

/** `file`: the file of the declaration, relative to `src`. */
export function pageOf(entry, file) {
  const found = pages.find((page) => page.entry === entry && page.files.test(file));
  if (found === undefined)
    throw new Error(`${file} of ${entry} belongs to no page of the reference: add it to pages.mjs`);
  return found;
}

export const introduction = `# API reference

Everything that the package exports, generated from its declarations. Editors show the same texts.

- Examples leave out their imports from \`holdfast\`. The variable \`holdfast\` is [any node or client](providers.md#holdfastprovider), and functions such as \`save\` stand for your own code.
- Under **Throws**, "Synchronously" means that the call itself throws, and "Rejects" that its promise is rejected. The lists name the errors that are particular to a call. Every call that asks the cluster can also reject with \`CANCELLED\` if its \`signal\` aborts, with \`SHUTTING_DOWN\` after \`close\`, and with [other codes](../errors.md#codes) such as \`PERMISSION_DENIED\`.
- Inherited members stand with the type that declares them.
- Times are in milliseconds.`;
