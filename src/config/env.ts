/** The options of an embedded node from the variables of `holdfast serve`: `holdfast/env`. */

import { wrongType } from '../errors.ts';
import type { HoldfastOptions, JoiningOptions } from '../options.ts';
import { formatAddress, messageOf } from '../platform/index.ts';
import { hiddenVariable, withMarkedVariables } from './env-file-faults.ts';
import { clusterOptions, nodeIdOf, passedTo, tlsOptions } from './node-options.ts';
import { asVariable } from './setting-names.ts';
import { type SettingKey, settingKeys, settingOf } from './setting-table.ts';
import { cutMembers, settingWarnings } from './setting-warnings.ts';
import { configFileOf, givenAs, givenNodeSettings, type Settings, type Sources } from './sources.ts';
import { unknownVariables } from './unknown-variables.ts';
import type { Environment } from './variables.ts';

/**
 * Returns the options for `Holdfast.open` from the `HOLDFAST_` variables of `holdfast serve`, and from the file that
 * `HOLDFAST_CONFIG` names. Settings that are not given are left out, so the defaults of `open` apply, not those of `serve`.
 * Those that only `serve` uses, such as `HOLDFAST_UI`, and unknown `HOLDFAST_` variables cause a process warning.
 *
 * @example
 * ```ts
 * import { optionsFromEnv } from 'holdfast/env';
 *
 * // HOLDFAST_MEMBERS=a=127.0.0.1:7400 HOLDFAST_DATA_DIR=.data/a node service.mjs
 * await using node = await Holdfast.open({ ...optionsFromEnv(), thread: true });
 * ```
 * @param env The variables. Default: `process.env`.
 * @throws Synchronously: a TypeError with the code `INVALID_ARGUMENT` that names the wrong or missing variable. It
 * needs `HOLDFAST_MEMBERS`, where a single node lists itself, or `HOLDFAST_FOUNDERS` with `HOLDFAST_JOIN=auto`. It also
 * needs `HOLDFAST_DATA_DIR`, and except for a single node `HOLDFAST_NODE_ID` and `HOLDFAST_LISTEN`.
 */
export function optionsFromEnv(
  env: Readonly<Record<string, string | undefined>> = process.env,
): HoldfastOptions | JoiningOptions {
  const environment = variablesIn(env);
  const ignored = unknownVariables(environment).map(({ warning }) => warning);
  try {
    const file = configFileOf({}, environment);
    const sources = { flags: {}, environment, file };
    const settings = givenNodeSettings(sources);
    const options = optionsOf(settings);
    const cut = cutMembers({ ...sources, file: undefined });
    if (cut !== undefined) throw wrongType(cut);
    for (const warning of [...settingWarnings(settings, sources), ...onlyForServe(sources), ...ignored]) warn(warning);
    return options;
  } catch (error) {
    // A setting may be missing because its variable is misspelt, and the process may end before it prints a warning.
    throw ignored.length === 0 ? error : wrongType([messageOf(error), ...ignored].join('\n'));
  }
}

function optionsOf(settings: Partial<Settings>): HoldfastOptions | JoiningOptions {
  const { members, dataDir, healthListen } = settings;
  const cluster = clusterOptions(settings, asVariable);
  const isFleet = cluster.join === 'auto';
  const count = Object.keys(members ?? {}).length;
  if (!isFleet && count === 0) throw wrongType(noMembers);
  const nodeId = nodeIdOf(settings, asVariable);
  if (dataDir === undefined) throw wrongType(noDataDir);
  const listen = settings.listen && formatAddress(settings.listen);
  if (listen === undefined && (isFleet || cluster.join === true || count > 1)) throw wrongType(noListen);
  const limits = passedTo('limits', settings);
  const options = {
    ...passedTo('options', settings),
    ...cluster,
    nodeId,
    listen,
    healthListen: typeof healthListen === 'object' ? formatAddress(healthListen) : undefined,
    tls: tlsOptions(settings, asVariable),
    limits: Object.keys(limits).length === 0 ? undefined : limits,
  };
  // In `{ ...defaults, ...options }`, an undefined option would replace the program's own. Only `off` is meant to.
  const given = Object.entries(options).filter(([name, value]) => value !== undefined || isOff(name, settings));
  return { ...Object.fromEntries(given), dataDir };
}

const isOff = (option: string, { healthListen }: Partial<Settings>): boolean =>
  option === 'healthListen' && healthListen !== undefined;

const noMembers =
  'HOLDFAST_MEMBERS is not set, so each copy of this program would be a cluster of its own, and all could hold the same lock. ' +
  'List all nodes, as in a=10.0.0.1:7400,b=10.0.0.2:7400,c=10.0.0.3:7400; a single node lists itself. ' +
  'For a fleet, set HOLDFAST_JOIN=auto and HOLDFAST_FOUNDERS instead';

const noDataDir =
  'HOLDFAST_DATA_DIR is not set: name a directory for this node alone that survives restarts and deployments';

const noListen = 'HOLDFAST_LISTEN is not set: give the host:port on which this node accepts the other nodes';

const warn = (text: string): void => process.emitWarning(text, { type: 'HoldfastWarning' });

const remedies: Readonly<Partial<Record<SettingKey, string>>> = {
  drain: 'call drain() some time before close()',
  leaveOnStop: 'call close({ leave: true })',
  logLevel: 'set the level of the logger that you pass to open',
  ui: 'call serveUi of holdfast/dashboard',
  uiTokenFile: 'pass token to serveUi',
  uiOperate: 'pass operate to serveUi',
};

const onlyForServe = (sources: Sources): readonly string[] =>
  settingKeys
    .filter((key) => settingOf(key).to === 'serve' && givenAs(key, sources) !== undefined)
    .map(
      (key) => `${givenAs(key, sources)} is only for "holdfast serve", and is ignored: ${remedies[key] ?? 'remove it'}`,
    );

function variablesIn(env: unknown): Environment {
  if (typeof env !== 'object' || env === null)
    throw wrongType('env must be an object of variables, such as process.env');
  const found = new Map<string, string>();
  for (const [name, value] of Object.entries(env)) {
    if (typeof value === 'string') found.set(name, value);
    else if (value !== undefined && /^HOLDFAST_/i.test(name))
      throw wrongType(`${name} must be a string, as in process.env`);
  }
  const environment = Object.fromEntries(found);
  const hidden = hiddenVariable(environment);
  if (hidden !== undefined) throw wrongType(hidden);
  return withMarkedVariables(environment);
}
