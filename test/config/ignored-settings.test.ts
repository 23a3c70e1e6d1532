import { afterEach, expect, it, vi } from 'vitest';
import { recoveredForServe, serveSettings, serveWarnings } from '../../src/cli/serve/settings.ts';
import { optionsFromEnv } from '../../src/config/env.ts';
import type { Environment } from '../../src/config/index.ts';

const single = { HOLDFAST_MEMBERS: 'a=127.0.0.1:7400', HOLDFAST_DATA_DIR: 'data' };

afterEach(() => void vi.restoreAllMocks());

function embedded(more: Environment) {
  const warnings: unknown[] = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(text));
  return { ...optionsFromEnv({ ...single, ...more }), warnings };
}

function served(given: Environment) {
  const environment = { ...given, ...recoveredForServe({}, given) };
  const settings = serveSettings({}, environment);
  return { ...settings, warnings: serveWarnings(settings, undefined, environment) };
}

it.each(['# who may\n', '\n# one\r\n  # two\n\t', '# who may\nexport ', '\uFEFF'])(
  'a setting after %j applies',
  (before) => {
    for (const read of [embedded, served]) {
      expect(read({ [`${before}HOLDFAST_AUTH`]: 'rules' })).toMatchObject({ auth: 'rules', warnings: [] });
    }
  },
);

it('a setting in an indented comment does not apply', () => {
  for (const read of [embedded, served]) expect(read({ '# HOLDFAST_INSECURE': 'true' })).toEqual(read({}));
});

it.each([
  [{ 'HOLDFAST_TOKEN: s3cr3t\nPORT': '1' }, 'its line has no "="'],
  [{ 'HOLDFAST_TOKEN: s3cr3t': '' }, 'with more text before its "="'],
  [{ 'HOLDFAST_TOKEN"s3cr3t': '"' }, 'with more text before its "="'],
  [{ 'HOLDFAST_TOKEN-s3cr3t': '' }, 'with more text before its "="'],
  [{ NPM_TOKEN: 'HOLDFAST_AUTH=s3cr3t' }, 'the value of another variable'],
  [{ EMPTY: 'HOLDFAST_AUTH=s3cr3t' }, 'the value of another variable'],
  [{ HOLDFAST_AUTH: 'one', '# c\nHOLDFAST_AUTH': 's3cr3t' }, 'is set twice'],
  [{ HOLDFAST_TLS_NODE_NAMES: 'n' }, 'ignored without certificates'],
  [{ HOLDFAST_DATA_DIR: 'data # fast disk' }, 'a part of the path'],
])('%j gets one warning, without a secret', (environment, text) => {
  for (const { warnings } of [embedded(environment), served(environment)]) {
    expect(warnings).toEqual([expect.stringContaining(text)]);
    expect(String(warnings)).not.toContain('s3cr3t');
  }
});

it.each(['npm_lifecycle_script', 'npm_package_scripts_join', 'BASH_FUNC_join%%'])(
  'a script in %s gets no warning',
  (name) => {
    for (const read of [embedded, served])
      expect(read({ [name]: 'HOLDFAST_JOIN=true node app.mjs' }).warnings).toEqual([]);
  },
);

it('serve keeps the data directory that earlier releases took from a garbled name, and says so', () => {
  expect(served({ '# c\nHOLDFAST_DATA_DIR': 'other' })).toMatchObject({
    dataDir: 'holdfast-data/a',
    warnings: [expect.stringMatching(/^HOLDFAST_DATA_DIR .* is ignored/)],
  });
});

it('serve warns of a comma after the only member, unless the node joins', () => {
  const flags = { members: 'a=h:1, ' };
  const warnings = [expect.stringContaining('a comma after its only member')];

  expect(served({ HOLDFAST_MEMBERS: 'a=h:1,' }).warnings).toEqual(warnings);
  expect(serveWarnings(serveSettings(flags, {}), undefined, {}, flags)).toEqual(warnings);
  expect(served({ HOLDFAST_MEMBERS: 'a=h:1,', HOLDFAST_NODE_ID: 'b', HOLDFAST_JOIN: '1' }).warnings).toEqual([]);
});

it('optionsFromEnv names the call that replaces a setting of serve', () => {
  expect(embedded({ HOLDFAST_LEAVE_ON_STOP: 'true' }).warnings).toEqual([expect.stringContaining('leave: true')]);
});
