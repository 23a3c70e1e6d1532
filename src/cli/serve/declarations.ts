import { type Command, Option } from 'commander';
import type { End } from '../common/flags.ts';
import { logLevels } from '../common/setting-names.ts';
import type { ServeFlags, ServeSettings } from './settings.ts';
import { warnOfMisspeltVariables } from './unknown-variables.ts';

/** `holdfast serve` and its flags. */
export function addServe(root: Command, end: End): void {
  const serve = root
    .command('serve')
    .description('run one node')
    .addHelpText('after', serveHelp)
    .action(async (flags: ServeFlags) => end(await run(flags)));
  addNodeFlags(serve.optionsGroup('This node:'));
  addClusterFlags(serve.optionsGroup('Its cluster:'));
  addSecurityFlags(serve.optionsGroup('Security:'));
  addStopFlags(serve.optionsGroup('Stopping:'));
  addMonitoringFlags(serve.optionsGroup('Monitoring:'));
  addTuningFlags(serve.optionsGroup('Tuning:'));
}

const serveHelp = `
Every flag but --json has a variable, such as HOLDFAST_NODE_ID for --node-id. Flags override
variables, and these override the file of --config.`;

async function run(flags: ServeFlags): Promise<number> {
  const { configFileOf, serveSettings, typedNames } = await import('./settings.ts');
  const file = configFileOf(flags, process.env);
  const settings = namingMisspeltVariables(() => serveSettings(flags, process.env, file));
  const { serveWarnings } = await import('./warnings.ts');
  const warnings = serveWarnings(settings, file, process.env);
  const { serve } = await import('./serve.ts');
  return await serve(settings, { json: flags.json === true, nameOf: typedNames(flags, process.env, file), warnings });
}

/** A setting may be missing because its variable is misspelt. There is no log yet that could say so. */
function namingMisspeltVariables(read: () => ServeSettings): ServeSettings {
  try {
    return read();
  } catch (error) {
    warnOfMisspeltVariables(process.env);
    throw error;
  }
}

function addNodeFlags(serve: Command): void {
  serve
    .option('--config <file>', 'JSON file with these settings in camel case')
    .option('--node-id <id>', 'the name of this node among the members')
    .option('--listen <host:port>', 'address for other nodes and clients; default 127.0.0.1:7400')
    .option(
      '--advertise <host:port>',
      'the address that others use for this node; default: as in --members, or --listen',
    )
    .option('--data-dir <path>', 'where the node keeps its data; default holdfast-data/<node id>')
    .option('--data-dir-timeout <duration>', 'how long to wait for a data directory that is in use; default 15s');
}

function addClusterFlags(serve: Command): void {
  serve
    .option('--members <a=host:port,...>', 'the first members of the cluster; default: this node alone')
    .option(
      '--join [auto]',
      'join the cluster of --members, which admits this node by "holdfast members add"; auto: join the cluster of --founders by itself',
    )
    .option(
      '--founders <a=host:port,...>',
      'with --join auto: who founds the cluster, or a template like h-{0..2}.h:7400',
    )
    .option('--discover <dns:name:port>', 'with --join auto: where else nodes of the cluster can be found')
    .option('--founded', 'with --join auto: the fleet has its cluster, so never found another')
    .option('--sealed', 'grant nothing in a new cluster before "holdfast restore" or "holdfast unseal"')
    .option('--avoid-leadership', 'hand leadership on whenever another voter can take it');
}

function addSecurityFlags(serve: Command): void {
  serve
    .option('--insecure', 'allow unencrypted connections beyond loopback, on a private network')
    .option('--tls-dir <path>', 'encrypt all connections: directory with tls.crt, tls.key and ca.crt')
    .option('--tls-cert <file>', 'certificate of this node; default: in --tls-dir')
    .option('--tls-key <file>', 'its private key; default: in --tls-dir')
    .option('--tls-ca <file>', 'certificates of the trusted authorities; default: in --tls-dir')
    .option('--tls-node-names <name,...>', 'names that only certificates of nodes have, such as *.holdfast.prod.svc')
    .option('--auth <file>', 'JSON file that says what clients may do; default: everything');
}

function addStopFlags(serve: Command): void {
  serve
    .option('--drain <duration>', 'after a stop signal, fail /readyz first and serve on for this time; default: none')
    .option('--leave-on-stop', 'give up the membership when the node is stopped, if the cluster stays as safe')
    .option('--close-timeout <duration>', 'time limit for a graceful stop; default 5s');
}

function addMonitoringFlags(serve: Command): void {
  // The choices are for help and completion. The value is checked with those of the variable and the file.
  const logLevel = new Option('--log-level <level>', 'default info; as JSON lines on stdout unless that is a terminal')
    .choices(logLevels)
    .argParser(String);
  serve
    .option(
      '--health-listen <host:port|off>',
      'address for HTTP /livez, /readyz and /metrics; default: the port of --listen + 1000',
    )
    .option('--ui [host:port]', 'serve the dashboard; default: on 127.0.0.1, at the port of --listen + 2000')
    .option('--ui-token-file <file>', 'file with the password of the dashboard; required beyond loopback')
    .option('--ui-operate', 'let the dashboard release locks and close sessions')
    .addOption(logLevel)
    .option(
      '--json',
      'print all output as JSON lines on stdout, also the final error, which otherwise goes to stderr as text',
    )
    .option(
      '--journal <file>',
      'for debugging: append applied entries and votes to this file as JSON lines; default: none',
    );
}

function addTuningFlags(serve: Command): void {
  serve
    .option('--session-ttl <duration>', 'session TTL of locks that this process holds; default 10s')
    .option('--heartbeat-interval <duration>', 'interval between heartbeats of the leader; default 100ms')
    .option('--election-timeout <duration>', 'time without heartbeats after which a new leader is elected; default 1s')
    .option('--checkpoint-entries <count>', 'number of log entries between two checkpoints of the table; default 8192')
    .option('--kept-entries <count>', 'number of log entries kept for nodes that are behind; default 4096')
    .option('--kept-events <count>', 'number of events kept for watchers, 1024 to 1000000; default 32768');
}
