import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { serveSettings } from '../../src/cli/serve/settings.ts';

const text = readFileSync(new URL('../../holdfast.schema.json', import.meta.url), 'utf8');
const schema: Parameters<typeof z.fromJSONSchema>[0] & { readonly properties: Readonly<Record<string, unknown>> } =
  JSON.parse(text);
const checked = z.fromJSONSchema(schema);

const folder = mkdtempSync(join(tmpdir(), 'holdfast-schema-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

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

/** For each setting, values that are right and wrong. */
const examples: Readonly<Record<string, { readonly right: readonly unknown[]; readonly wrong: readonly unknown[] }>> = {
  address: { right: ['127.0.0.1:7400', '[::1]:7400'], wrong: ['127.0.0.1', 7_400] },
  duration: { right: ['5s', '250ms', 5_000, '0'], wrong: ['5 seconds', -1, true] },
  switch: { right: [true, 'false', '1'], wrong: ['yes', 1] },
  count: { right: [9_000, '9000'], wrong: ['many', 1.5] },
  path: { right: ['somewhere'], wrong: ['', 5] },
};

const kinds: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['listen', 'advertise', 'healthListen', 'ui'].map((key) => [key, 'address'])),
  ...Object.fromEntries(
    ['drain', 'sessionTtl', 'heartbeatInterval', 'electionTimeout', 'closeTimeout'].map((key) => [key, 'duration']),
  ),
  ...Object.fromEntries(['join', 'sealed', 'leaveOnStop', 'insecure'].map((key) => [key, 'switch'])),
  ...Object.fromEntries(['checkpointEntries', 'keptEntries', 'keptEvents'].map((key) => [key, 'count'])),
  ...Object.fromEntries(['dataDir', 'auth', 'journal'].map((key) => [key, 'path'])),
};

describe('the schema of the configuration file', () => {
  it('has each setting, and no other', () => {
    const known = /known are (.*)/.exec(errorOf({ unknown: 1 }) ?? '')?.[1]?.split(', ') ?? [];
    const { $schema, ...settings } = schema.properties;

    expect(known.length).toBeGreaterThan(20);
    expect(Object.keys(settings).sort()).toEqual([...known].sort());
  });

  it.each(Object.entries(kinds))('agrees with the program about %s', (key, kind) => {
    // A node that joins needs others to join.
    const others = key === 'join' ? { nodeId: 'b', members: { a: '127.0.0.1:1' } } : {};
    const disagreements = (values: readonly unknown[], isRight: boolean): readonly unknown[] =>
      values.filter((value) => {
        const file = { ...others, [key]: value };
        return checked.safeParse(file).success !== isRight || (errorOf(file) === undefined) !== isRight;
      });

    expect(disagreements(examples[kind]?.right ?? [], true)).toEqual([]);
    expect(disagreements(examples[kind]?.wrong ?? [], false)).toEqual([]);
  });

  it('accepts what the manual shows, and refuses a misspelt setting', () => {
    const manual = readFileSync(new URL('../../docs/configuration.md', import.meta.url), 'utf8');
    const [, shown = ''] = /```json\n([\s\S]*?)```/.exec(manual) ?? [];

    expect(checked.safeParse(JSON.parse(shown)).success).toBe(true);
    expect(checked.safeParse({ sessionTTL: '5s' }).success).toBe(false);
  });
});
