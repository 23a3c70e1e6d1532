/** The options of an embedded node from the variables of `holdfast serve`: `holdfast/env`. */

import { wrongType } from '../errors.ts';
import type { HoldfastOptions, JoiningOptions } from '../options.ts';
import { formatAddress, messageOf } from '../platform/index.ts';
import { clusterOptions, nodeIdOf, passedTo, tlsOptions } from './node-options.ts';
import { asVariable } from './setting-names.ts';
import { configFileOf, givenNodeSettings, type Settings } from './sources.ts';
import { unknownVariables } from './unknown-variables.ts';
import { type Environment, variableIn } from './variables.ts';

/**
 * Returns the options for `Holdfast.open` from the `HOLDFAST_` variables of `holdfast serve`, and from the file that
 * `HOLDFAST_CONFIG` names. Settings that are not given are left out, so the defaults of `open` apply, not those of `serve`.
 * Those that only `serve` uses, such as `HOLDFAST_UI`, are ignored. An unknown `HOLDFAST_` variable causes a process warning.
 *
 * @example
 * ```ts
 * import { optionsFromEnv } from 'holdfast/env';
 *
 * // HOLDFAST_MEMBERS=a=127.0.0.1:7400 HOLDFAST_DATA_DIR=.data/a node service.mjs
 * await using node = await Holdfast.open({ ...optionsFromEnv(), thread: true });
 * ```
 * @param env The variables. Default: `process.env`.
 * @throws At once a TypeError with the code `INVALID_ARGUMENT` that names the wrong or missing variable. It needs
 * `HOLDFAST_MEMBERS`, where a single node lists itself, or `HOLDFAST_FOUNDERS` with `HOLDFAST_JOIN=auto`. It also needs
 * `HOLDFAST_DATA_DIR`, and except for a single node `HOLDFAST_NODE_ID` and `HOLDFAST_LISTEN`.
 */
export function optionsFromEnv(
  env: Readonly<Record<string, string | undefined>> = process.env,
): HoldfastOptions | JoiningOptions {
  const environment = ownVariables(env);
  const ignored = unknownVariables(environment).map(({ warning }) => warning);
  try {
    const file = configFileOf({}, environment);
    const options = optionsOf(givenNodeSettings({ flags: {}, environment, file }));
    if (/^[^,]+,$/.test(variableIn(environment, 'members', 'members') ?? '')) throw wrongType(cutMembers);
    if (file?.repetition !== undefined) warn(`${file.repetition}, and only the last one counts`);
    for (const warning of ignored) warn(warning);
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

/** What `${SELF},${PEERS}` becomes without peers. */
const cutMembers =
  'HOLDFAST_MEMBERS has a comma after its only member. Add the others, or each copy would be a cluster of its own; ' +
  'for a single node, remove the comma';

const noDataDir =
  'HOLDFAST_DATA_DIR is not set: name a directory for this node alone that survives restarts and deployments';

const noListen = 'HOLDFAST_LISTEN is not set: give the host:port on which this node accepts the other nodes';

const warn = (text: string): void => process.emitWarning(text, { type: 'HoldfastWarning' });

/**
 * The `HOLDFAST_` variables. Some versions of `node --env-file` take a line of blanks or a byte order mark for the start of
 * the next name. `serve` only warns of such a name, because its node may have data in the default directory by now.
 */
function ownVariables(env: unknown): Environment {
  if (typeof env !== 'object' || env === null)
    throw wrongType('env must be an object of variables, such as process.env');
  const found = new Map<string, string>();
  for (const [given, value] of Object.entries(env)) {
    const name = given.trim();
    if (!/^HOLDFAST_/i.test(name) || value === undefined) continue;
    if (typeof value !== 'string') throw wrongType(`${name} must be a string, as in process.env`);
    if (name === given || !found.has(name)) found.set(name, value);
  }
  return Object.fromEntries(found);
}
