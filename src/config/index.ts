/**
 * Reads the settings of a node from flags, `HOLDFAST_` variables and a configuration file, all by one table. `holdfast serve`
 * uses it through this file, and embedded nodes through the package entry `env.ts`.
 */

export type { ConfigFile } from './config-file.ts';
export { durationMs, durationText } from './duration.ts';
export { hiddenVariable, markedVariables, withMarkedVariables } from './env-file-faults.ts';
export { homePath, shellPath, tildeFolderWarning } from './home-path.ts';
export { clusterOptions, nodeIdOf, passedTo, tlsOptions } from './node-options.ts';
export { asFlag, flagName, logLevels, variableName } from './setting-names.ts';
export { isSettingKey, type SettingKey, settingKeys, settingOf } from './setting-table.ts';
export { cutMembers, hashInPath, settingWarnings } from './setting-warnings.ts';
export {
  configFileOf,
  givenAs,
  givenText,
  type OverriddenPath,
  overriddenDataDirs,
  type Settings,
  type Sources,
  settingsWithDefaults,
} from './sources.ts';
export { type TlsSettings, tlsFiles } from './tls-files.ts';
export { quoted, quotedAddress, switchIn } from './typed-text.ts';
export { type UnknownVariable, unknownVariables } from './unknown-variables.ts';
export { type Environment, unwrapped, variableIn } from './variables.ts';
