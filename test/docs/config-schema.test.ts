import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { serveSettings } from '../../src/cli/serve/settings.ts';
import { type SettingKind, settingKinds } from '../../src/config/setting-kinds.ts';
import { flagName } from '../../src/config/setting-names.ts';
import { settingKeys, settingOf } from '../../src/config/setting-table.ts';
import { temporaryDirectory } from '../support/directory.ts';

/** holdfast.schema.json, made from the table of settings. */
const schema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Configuration file of "holdfast serve"',
  description:
    'All settings have a flag and an environment variable as well, which take precedence. See docs/configuration.md.',
  type: 'object',
  additionalProperties: false,
  properties: {
    $schema: { description: 'The path of this schema, for editors.', type: 'string' },
    ...Object.fromEntries(
      settingKeys.map((key) => {
        const { kind, help, default: fallback } = settingOf(key);
        return [key, { description: `${flagName(key)}: ${help}`, default: fallback, ...settingKinds[kind].json }];
      }),
    ),
  },
};
const text = `${JSON.stringify(schema, null, 2)}\n`;
const checked = z.fromJSONSchema(JSON.parse(text));

const folder = temporaryDirectory({ removedBy: afterAll }).path;

/** What `holdfast serve` says to this file; undefined if it accepts it. */
const errorOf = (values: object): string | undefined => {
  const path = join(folder, 'holdfast.json');
  writeFileSync(path, JSON.stringify({ $schema: './holdfast.schema.json', ...values }));
  try {
    serveSettings({ config: path }, {});
    return undefined;
  } catch (error) {
    return String(error);
  }
};

interface Examples {
  readonly right: readonly unknown[];
  readonly wrong: readonly unknown[];
}

const addresses: Examples = { right: ['127.0.0.1:7400', '[::1]:7400'], wrong: ['127.0.0.1', 7_400] };
const durations: Examples = { right: ['5s', '250ms', 5_000, '0'], wrong: ['5 seconds', -1, true] };
const switches: Examples = { right: [true, 'false', '1', 'TRUE'], wrong: ['yes', 1] };
const three = { a: 'a:1', b: 'b:1', c: 'c:1' };

const examples: Readonly<Record<SettingKind, Examples>> = {
  switch: switches,
  count: { right: [9_000, '9000'], wrong: ['many', 1.5] },
  duration: durations,
  durationUpToAnHour: durations,
  path: { right: ['somewhere'], wrong: ['', 5] },
  names: { right: ['a,b', ['a']], wrong: [1, [1]] },
  address: addresses,
  hostAndPort: addresses,
  addressOrOff: { right: [...addresses.right, 'off', 'Off', false], wrong: [...addresses.wrong, true] },
  addressOrSwitch: { right: [...addresses.right, true, '1'], wrong: addresses.wrong },
  nodeId: { right: ['a'], wrong: ['', 1] },
  members: { right: [three, 'a=a:1'], wrong: ['a', { a: 'a' }] },
  founders: { right: [three, 'h-{0..2}.h:1'], wrong: ['a', { ...three, a: 'a' }] },
  join: { right: [...switches.right, 'auto', 'Auto'], wrong: switches.wrong },
  discover: { right: ['dns:h:1'], wrong: [1] },
  logLevel: { right: ['debug'], wrong: ['loud'] },
};

describe('the schema of the configuration file', () => {
  it('is what the table of settings gives', async () => {
    await expect(text).toMatchFileSnapshot('../../holdfast.schema.json', 'run "npm run schema" to write it anew');
  });

  it.each(settingKeys)('agrees with the program about %s', (key) => {
    const { right, wrong } = examples[settingOf(key).kind];
    // Some settings are refused without these.
    const others = { nodeId: 'a', ui: true, tlsDir: 'certs' };
    const disagreements = (values: readonly unknown[], isRight: boolean): readonly unknown[] =>
      values.filter((value) => {
        const file = { ...others, [key]: value };
        return checked.safeParse(file).success !== isRight || (errorOf(file) === undefined) !== isRight;
      });

    expect(disagreements(right, true)).toEqual([]);
    expect(disagreements(wrong, false)).toEqual([]);
  });

  it('accepts what the manual shows, and refuses a misspelt setting', () => {
    const manual = readFileSync(new URL('../../docs/configuration.md', import.meta.url), 'utf8');
    const [, shown = ''] = /```json\n([\s\S]*?)```/.exec(manual) ?? [];

    expect(checked.safeParse(JSON.parse(shown)).success).toBe(true);
    expect(checked.safeParse({ sessionTTL: '5s' }).success).toBe(false);
  });
});
