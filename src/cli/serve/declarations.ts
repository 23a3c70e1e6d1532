import { type Command, Option } from 'commander';
import type { End } from '../common/flags.ts';
import { flagName, logLevels } from '../common/setting-names.ts';
import { type SettingKey, settingKeys, settingOf } from './setting-table.ts';
import type { ServeFlags, ServeSettings } from './settings.ts';
import { warnOfMisspeltVariables } from './unknown-variables.ts';

/** `holdfast serve` and its flags. */
export function addServe(root: Command, end: End): void {
  const serve = root
    .command('serve')
    .description('run one node')
    .addHelpText('after', serveHelp)
    .action(async (flags: ServeFlags) => end(await run(flags)));
  serve.optionsGroup('This node:').option('--config <file>', 'JSON file with these settings in camel case');
  for (const key of settingKeys) {
    serve.optionsGroup(`${settingOf(key).group}:`).addOption(optionFor(key));
    // It is no setting, but belongs beside the other flag of the log.
    if (key === 'logLevel') serve.option('--json', jsonHelp);
  }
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

async function run(flags: ServeFlags): Promise<number> {
  const { configFileOf, serveSettings, serveWarnings, typedNames } = await import('./settings.ts');
  const file = configFileOf(flags, process.env);
  const settings = namingMisspeltVariables(() => serveSettings(flags, process.env, file));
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
