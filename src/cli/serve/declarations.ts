import { type Command, Option } from 'commander';
import { durationText, flagName, logLevels, type SettingKey, settingKeys, settingOf } from '../../config/index.ts';
import { defaultHost, defaultPort, healthPortOffset } from '../../defaults.ts';
import { durationOption, type End, examples } from '../common/flags.ts';
import { repeatedFlags } from '../common/ignored-flags.ts';
import { warnOfMisspeltVariables } from '../common/misspelt-variables.ts';
import type { HealthFlags } from './health.ts';
import type { ServeFlags, ServeSettings } from './settings.ts';

const healthTimeoutMs = 2_000;

/** The node may first finish another such question, and the leader waits some seconds for each. */
const canStopTimeoutMs = 10_000;

/** `holdfast serve`. Its flags come from the table of settings. */
export function addServe(root: Command, end: End): void {
  const serve = root
    .command('serve')
    .description('run one node')
    .addHelpText('after', serveHelp)
    .addHelpText(
      'after',
      examples(
        ['One node on this machine, with a dashboard', 'holdfast serve --ui'],
        [
          'The first of three nodes on a private network',
          'holdfast serve --node-id a --listen 10.0.0.1:7400 --insecure \\\n    --members a=10.0.0.1:7400,b=10.0.0.2:7400,c=10.0.0.3:7400',
        ],
      ),
    )
    .action(async (flags: ServeFlags, command: Command) => end(await run(flags, repeatedFlags(command))));
  serve.optionsGroup('This node:').option('--config <file>', 'JSON file with these settings in camel case');
  for (const key of settingKeys) {
    serve.optionsGroup(`${settingOf(key).group}:`).addOption(optionFor(key));
    // It is no setting, but belongs beside the other flag of the log.
    if (key === 'logLevel') serve.option('--json', jsonHelp);
  }
}

export function addHealth(root: Command): void {
  root
    .command('health')
    .description("ask a node's health port or a sidecar, for container health checks")
    .option(
      '--address <host:port>',
      `default: from HOLDFAST_HEALTH_LISTEN or HOLDFAST_LISTEN, else ${defaultHost}:${defaultPort + healthPortOffset}`,
    )
    .addOption(
      new Option('--socket <path>', 'ask the sidecar at this socket instead (HOLDFAST_SOCKET)').conflicts([
        'address',
        'canStop',
      ]),
    )
    .option('--live', 'check that the process is alive, not that it can serve')
    .addOption(
      new Option('--can-stop', 'check that the other working voters are a majority without this node')
        .conflicts('live')
        .implies({ timeout: canStopTimeoutMs }),
    )
    .addOption(
      durationOption(
        '--timeout',
        `how long to wait for one answer; ${durationText(canStopTimeoutMs)} with --can-stop`,
        healthTimeoutMs,
      ),
    )
    .addOption(durationOption('--wait', 'how long to wait until the check passes', 0))
    .addHelpText(
      'after',
      examples(
        ['Wait up to a minute until the node on this machine is ready', 'holdfast health --wait 60s'],
        [
          'Restart it only if the cluster can spare it',
          'holdfast health --can-stop --wait 60s && systemctl restart holdfast',
        ],
      ),
    )
    .action(async (flags: HealthFlags) => {
      const { checkHealth } = await import('./health.ts');
      await checkHealth(flags);
    });
}

function optionFor(key: SettingKey): Option {
  const { kind, value, help } = settingOf(key);
  const option = new Option(value === undefined ? flagName(key) : `${flagName(key)} ${value}`, help);
  // The choices are for help and completion. The value is checked with those of the variable and the file.
  return kind === 'logLevel' ? option.choices(logLevels).argParser(String) : option;
}

const jsonHelp =
  'print all output as JSON lines on stdout, also the final error, which otherwise goes to stderr as text';

const serveHelp = `
Every flag but --json has a variable, such as HOLDFAST_NODE_ID for --node-id. Flags override
variables, and these override the file of --config.`;

async function run(flags: ServeFlags, repeated: readonly string[]): Promise<number> {
  const { configFileOf, serveSettings, serveWarnings, typedNames } = await import('./settings.ts');
  const file = configFileOf(flags, process.env);
  const settings = namingMisspeltVariables(() => serveSettings(flags, process.env, file));
  const sources = { flags, environment: process.env, file };
  const { refuseDoubtfulStart } = await import('./doubtful-start.ts');
  await refuseDoubtfulStart(settings, sources, repeated);
  const { overriddenDirectoryWarnings } = await import('./overridden-directory.ts');
  const warnings = [
    ...serveWarnings(settings, file, process.env, flags),
    ...(await overriddenDirectoryWarnings(settings, sources)),
  ];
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
