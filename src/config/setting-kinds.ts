import { z } from 'zod';
import { nodeIdPattern } from '../commands/node-id.ts';
import { type Address, formatAddress, parseAddress } from '../platform/index.ts';
import { durationMs } from './duration.ts';
import { homePath } from './home-path.ts';
import { logLevels } from './setting-names.ts';
import { quoted, quotedAddress, switchIn } from './typed-text.ts';

/** The kinds of values that settings take, each with its type after validation. Durations are milliseconds. */
export interface SettingValues {
  readonly switch: boolean;
  readonly count: number;
  readonly duration: number;
  readonly durationUpToAnHour: number;
  readonly path: string;
  readonly names: readonly string[];
  readonly address: string;
  readonly hostAndPort: Address;
  readonly addressOrOff: Address | 'off' | false;
  readonly addressOrSwitch: Address | boolean;
  readonly nodeId: string;
  readonly members: Members;
  readonly founders: Members | string;
  readonly join: boolean | 'auto';
  readonly discover: string;
  readonly logLevel: (typeof logLevels)[number];
}

export type SettingKind = keyof SettingValues;

/** Addresses by node id. */
type Members = Readonly<Record<string, string>>;

interface Kind<Value> {
  /** Takes the text of a flag or variable, or any JSON value of the file. Ranges are left to the library. */
  readonly check: z.ZodType<Value>;
  /** What holdfast.schema.json tells editors about such a value. */
  readonly json: object;
}

/** One of these words, in any letter case. */
const wordIn = <const Word extends string>(...words: readonly Word[]): z.ZodType<Word> =>
  z.string().toLowerCase().pipe(z.literal(words));

/** The patterns of JSON Schema have no flag for the letter case. */
const inAnyCase = (...words: readonly string[]): object => ({
  type: 'string',
  pattern: `^(${words.join('|').replace(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`)})$`,
});

const onOrOff: Kind<boolean> = {
  check: z.union([z.boolean(), z.string().transform(switchIn).pipe(z.boolean())], 'expected true or false'),
  json: { anyOf: [{ enum: [true, false, 'true', 'false', '1', '0'] }, inAnyCase('true', 'false')] },
};

const duration: Kind<number> = {
  check: z.union([z.int().nonnegative(), z.string()], 'expected a duration').transform((given, context) => {
    const ms = typeof given === 'number' ? given : durationMs(given);
    if (ms !== undefined) return ms;
    context.addIssue(`expected a duration such as 250ms, 5s or 2m, got ${quoted(String(given))}`);
    return z.NEVER;
  }),
  json: {
    anyOf: [
      { type: 'string', pattern: '^\\s*(0+|\\d{1,12}(\\.\\d{1,6})?(ms|s|m|h))\\s*$', examples: ['250ms', '5s', '2m'] },
      { type: 'integer', minimum: 0, description: 'milliseconds' },
    ],
  },
};

const hostAndPort: Kind<Address> = {
  check: z.string('expected host:port').transform((given, context) => {
    const { address } = parseAddress(given, 'lenient');
    if (address !== undefined) return address;
    context.addIssue(`expected host:port with a port from 0 to 65535, got ${quotedAddress(given)}`);
    return z.NEVER;
  }),
  json: { type: 'string', pattern: ':\\d{1,5}$' },
};

const memberList = z.union(
  [z.record(z.string(), z.string()), z.string()],
  'expected a=host:port,b=host:port or an object of them',
);

const memberListJson = (minProperties: number, pattern: string): object => ({
  anyOf: [
    { type: 'object', minProperties, maxProperties: 9, additionalProperties: hostAndPort.json },
    { type: 'string', pattern },
  ],
});

export const settingKinds: { readonly [Name in SettingKind]: Kind<SettingValues[Name]> } = {
  switch: onOrOff,
  count: {
    check: z
      .union([z.int(), z.string().regex(/^\d{1,9}$/, 'expected a whole number')], 'expected a whole number')
      .transform(Number),
    json: {
      anyOf: [
        { type: 'integer', minimum: 0 },
        { type: 'string', pattern: '^\\d{1,9}$' },
      ],
    },
  },
  duration,
  durationUpToAnHour: {
    check: duration.check.refine((ms) => ms <= 3_600_000, 'expected at most 1h'),
    json: duration.json,
  },
  path: {
    check: z.string('expected a path').min(1, 'expected a path').transform(homePath),
    json: { type: 'string', minLength: 1 },
  },
  names: {
    check: z
      .union([z.array(z.string()), z.string()], 'expected names')
      .transform((given) => (typeof given === 'string' ? itemsIn(given) : given)),
    json: { anyOf: [{ type: 'array', items: { type: 'string' } }, { type: 'string' }] },
  },
  address: { check: hostAndPort.check.transform(formatAddress), json: hostAndPort.json },
  hostAndPort,
  addressOrOff: {
    check: z.union([wordIn('off'), z.literal(false), hostAndPort.check], 'expected host:port or off'),
    json: { anyOf: [hostAndPort.json, { enum: ['off', false] }, inAnyCase('off')] },
  },
  addressOrSwitch: {
    check: z.union([onOrOff.check, hostAndPort.check], 'expected host:port, or true for a port on this machine'),
    json: { anyOf: [hostAndPort.json, onOrOff.json] },
  },
  nodeId: {
    check: z.string('expected a node id').min(1, 'expected a node id'),
    json: { type: 'string', pattern: nodeIdPattern.source },
  },
  members: { check: memberList.transform(membersIn), json: memberListJson(1, '=') },
  founders: {
    // A template such as `holdfast-{0..2}.holdfast:7400` is expanded by the library.
    check: memberList.transform((given, context) =>
      typeof given === 'string' && given.includes('{') ? given : membersIn(given, context),
    ),
    json: memberListJson(3, '[={]'),
  },
  join: {
    check: z.union([wordIn('auto'), onOrOff.check], 'expected true, false or auto'),
    json: { anyOf: [{ const: 'auto' }, inAnyCase('auto'), onOrOff.json] },
  },
  discover: { check: z.string('expected dns:name:port'), json: { type: 'string', pattern: '^dns:.+:[0-9]+$' } },
  logLevel: { check: z.enum(logLevels, `expected one of ${logLevels.join(', ')}`), json: { enum: logLevels } },
};

function membersIn(given: Members | string, context: z.RefinementCtx): Members {
  const pairs = typeof given === 'string' ? itemsIn(given).map(pairIn) : Object.entries(given);
  const wrong = pairs.find(([id, at]) => id === '' || parseAddress(at, 'lenient').address === undefined);
  if (wrong !== undefined) {
    const item = wrong[1] === '' ? wrong[0] : wrong.join('=');
    context.addIssue(`expected a=host:port,b=host:port, got ${item === '' ? 'an empty entry' : quotedAddress(item)}`);
  }
  const ids = pairs.map(([id]) => id);
  const unseen = new Set(ids);
  const twice = ids.find((id) => id !== '' && !unseen.delete(id));
  if (twice !== undefined) context.addIssue(`the member ${quoted(twice)} is listed twice`);
  return Object.fromEntries(pairs);
}

/** Splits a list at its commas. One may follow the last item, as loops in templates leave it. */
const itemsIn = (list: string): readonly string[] =>
  list
    .replace(/,\s*$/, '')
    .split(',')
    .map((item) => item.trim());

function pairIn(text: string): [string, string] {
  const at = text.indexOf('=');
  return at === -1 ? [text.trim(), ''] : [text.slice(0, at).trim(), text.slice(at + 1).trim()];
}
