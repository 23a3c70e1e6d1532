/** The name of a setting of `holdfast serve` in a configuration file. */
export type SettingKey = (typeof settingKeys)[number];

export const settingKeys = [
  'nodeId',
  'listen',
  'advertise',
  'dataDir',
  'dataDirTimeout',
  'members',
  'join',
  'founders',
  'discover',
  'founded',
  'sealed',
  'avoidLeadership',
  'leaveOnStop',
  'drain',
  'insecure',
  'tlsDir',
  'tlsCert',
  'tlsKey',
  'tlsCa',
  'tlsNodeNames',
  'auth',
  'sessionTtl',
  'heartbeatInterval',
  'electionTimeout',
  'closeTimeout',
  'healthListen',
  'ui',
  'uiTokenFile',
  'uiOperate',
  'logLevel',
  'journal',
  'checkpointEntries',
  'keptEntries',
  'keptEvents',
] as const;

export const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'silent'] as const;

/** Returns the flag of a setting: `sessionTtl` is `--session-ttl`. */
export const flagName = (key: string): string => `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

export const variableName = (key: string): string =>
  `HOLDFAST_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
