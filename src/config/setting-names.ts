export const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'silent'] as const;

/** Returns the flag of a setting: `sessionTtl` is `--session-ttl`. */
export const flagName = (key: string): string => `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

export const variableName = (key: string): string =>
  `HOLDFAST_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;

/** Writes a setting for a message, with a value if one is given. */
export type Spelling = (key: string, value?: string) => string;

/** `--join auto` */
export const asFlag: Spelling = (key, value) => (value === undefined ? flagName(key) : `${flagName(key)} ${value}`);

/** `HOLDFAST_JOIN=auto` */
export const asVariable: Spelling = (key, value) =>
  value === undefined ? variableName(key) : `${variableName(key)}=${value}`;
