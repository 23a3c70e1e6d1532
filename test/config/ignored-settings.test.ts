import { parseEnv } from 'node:util';
import { afterEach, expect, it, vi } from 'vitest';
import { serveSettings, serveWarnings } from '../../src/cli/serve/settings.ts';
import { optionsFromEnv } from '../../src/config/env.ts';
import type { Environment } from '../../src/config/index.ts';
import { refusal } from '../e2e/refusal.ts';

const single = { HOLDFAST_MEMBERS: 'a=127.0.0.1:7400', HOLDFAST_DATA_DIR: 'data' };

afterEach(() => void vi.restoreAllMocks());

function embedded(more: Environment) {
  const warnings: unknown[] = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(text));
  return { ...optionsFromEnv({ ...single, ...more }), warnings };
}

function served(environment: Environment) {
  const settings = serveSettings({}, environment);
  return { ...settings, warnings: serveWarnings(settings, undefined, environment) };
}

it.each(['  # who may\n', 'A=1\n  \n  # two\n\t', '# who may\nexport ', '\uFEFF# who may\n', '\uFEFFA=1\n'])(
  'a setting after %j in an env file applies',
  (before) => {
    for (const read of [embedded, served]) {
      expect(read(parseEnv(`${before}HOLDFAST_AUTH=rules`))).toMatchObject({ auth: 'rules', warnings: [] });
    }
  },
);

it.each(['\uFEFF', '\uFEFFexport ', '\uFEFF  '])('optionsFromEnv reads a setting right after %j', (before) => {
  expect(embedded(parseEnv(`${before}HOLDFAST_AUTH=rules\r\n`))).toMatchObject({ auth: 'rules', warnings: [] });
});

it('a variable that is also set without a byte-order mark is refused, unless both values are equal', () => {
  expect(() => embedded(parseEnv('\uFEFFHOLDFAST_DATA_DIR=other'))).toThrow(/^HOLDFAST_DATA_DIR has two values/);
  expect(embedded(parseEnv('\uFEFFHOLDFAST_DATA_DIR=data'))).toMatchObject({ dataDir: 'data', warnings: [] });
});

it.each(['\u00A0', '\uFEFF\u00A0'])('optionsFromEnv refuses a setting right after %j', (before) => {
  expect(() => embedded(parseEnv(`${before}HOLDFAST_AUTH=rules`))).toThrow(/^HOLDFAST_AUTH has a blank/);
});

it.each(['export\t', '\uFEFFexport\t'])('optionsFromEnv refuses a setting after %j', (before) => {
  expect(() => embedded(parseEnv(`${before}HOLDFAST_AUTH=rules`))).toThrow(/^HOLDFAST_AUTH is lost: .* no tab/);
});

it.each([
  ['HOLDFAST_DATA_DIR=/s3cr3t', 'HOLDFAST_JOIN=true'],
  ['HOLDFAST_DATA_DIR=/s3cr3t ', 'HOLDFAST_SEALED=true'],
  ['HOLDFAST_DATA_DIR=/s3cr3t', 'export HOLDFAST_JOIN = true'],
  ['\uFEFFHOLDFAST_NODE_ID=s3cr3t', 'HOLDFAST_FOUNDED=true'],
  ['HOLDFAST_NODE_ID=', 'HOLDFAST_TOKEN=s3cr3t'],
  ['HOLDFAST_TOKEN=s3cr3t=', 'HOLDFAST_TOKEN_FILE=token'],
])('%j without a line end, followed by %j, is refused with both names and no value', async (last, appended) => {
  const [outer, glued] = [last, appended].map((line) => /HOLDFAST_\w+/.exec(line)?.[0]);
  const environment = parseEnv(`${last}${appended}\n`);
  const text = `${glued} is lost in the value of ${outer}: give it a line of its own`;

  expect(() => embedded(environment)).toThrow(text);
  expect(() => embedded(environment)).not.toThrow('s3cr3t');
  expect(await refusal(['status', '--endpoints', 'no-port'], environment)).toEqual({
    code: 64,
    stderr: expect.stringContaining(text),
  });
});

it('the refusal of a glued data directory says where the data are', () => {
  expect(() => embedded({ HOLDFAST_DATA_DIR: 'dataHOLDFAST_JOIN=true' })).toThrow('its newest data');
});

it.each([
  { COMMIT_MESSAGE: 'Set HOLDFAST_JOIN=true' },
  { HOLDFAST_LOCK_NAME: 'deploy/HOLDFAST_JOIN=true' },
  { HOLDFAST_DATA_DIR: '/srv/HOLDFAST_DATA_DIR/zone=a' },
])('%j has no glued setting', (environment) => {
  expect(embedded(environment).warnings).toEqual([]);
});

it.each([
  [{ NPM_TOKEN: 'HOLDFAST_AUTH=s3cr3t' }, 'the value of NPM_TOKEN:'],
  [{ ec2_user_data: 'HOLDFAST_AUTH=s3cr3t' }, 'the value of ec2_user_data:'],
  [{ QmVhc_VyIHRvaw: 'HOLDFAST_AUTH=rules' }, 'whose name begins with "QmVh":'],
  [{ s3cr3t: 'HOLDFAST_AUTH=rules' }, 'the value of the variable whose name begins with "s3cr":'],
  [parseEnv('EMPTY= \nHOLDFAST_AUTH=s3cr3t\n'), 'the value of EMPTY:'],
  [parseEnv('OPEN="a\r\nexport HOLDFAST_AUTH=s3cr3t\r\nNEXT="b"'), 'the value of OPEN:'],
  [parseEnv('OPEN="a\nexport\tHOLDFAST_AUTH=s3cr3t\nNEXT="b"'), 'the value of OPEN:'],
  [{ HOLDFAST_AUTH_FILE: 's3cr3t' }, 'did you mean HOLDFAST_AUTH?'],
  [parseEnv('\uFEFFEMPTY= \nHOLDFAST_AUTH=s3cr3t\n'), 'the value of EMPTY:'],
  [{ HOLDFAST_AUHT: 's3cr3t' }, 'did you mean HOLDFAST_AUTH?'],
  [{ HOLDFAST_AUT: 's3cr3t' }, 'did you mean HOLDFAST_AUTH?'],
  [{ holdfast_authfile: 's3cr3t' }, 'holdfast_authfile is not a setting'],
])('%j keeps a node from starting without its rules, and shows no secret', (environment, text) => {
  expect(() => embedded(environment)).toThrow(text);
  expect(() => embedded(environment)).not.toThrow('s3cr3t');
  expect(() => served(environment)).toThrow(/^HOLDFAST_AUTH is not set/);
});

it.each(['HOLDFAST_SEALED', 'HOLDFAST_FOUNDED'])('optionsFromEnv refuses to go on without a lost %s', (name) => {
  expect(() => embedded(parseEnv(`EMPTY= \n${name}=true\n`))).toThrow(`${name} is not set`);
  expect(() => embedded({ [name.slice(0, -1)]: 'true' })).toThrow(`${name} is not set`);
  expect(() => embedded({ [name.replace(/ED$/, 'DE')]: 'true' })).toThrow(`${name} is not set`);
});

it('a lost variable does not count if a flag gives its setting', () => {
  expect(serveSettings({ auth: 'rules' }, { HOLDFAST_AUTH_FILE: 'rules' }).auth).toBe('rules');
});

it.each([
  [{ 'HOLDFAST_TOKEN: s3cr3t': '' }, 'with more text before its "="'],
  [{ 'HOLDFAST_TOKEN"s3cr3t': '"' }, 'with more text before its "="'],
  [{ 'HOLDFAST_TOKEN-s3cr3t': '' }, 'with more text before its "="'],
  [parseEnv('EMPTY= \nHOLDFAST_TOKEN=s3cr3t\n'), 'the value of EMPTY:'],
  [{ HOLDFAST_PATH: 's3cr3t' }, 'is not a setting'],
  [{ HOLDFAST_AUTH_TOKEN: 's3cr3t' }, 'is not a setting'],
  [{ HOLDFAST_SHARED: 'true' }, 'is not a setting'],
  [{ HOLDFAST_AUTH: 'rules', HOLDFAST_AUTH_FILE: 's3cr3t' }, 'did you mean HOLDFAST_AUTH?'],
  [{ HOLDFAST_DATA_DIR: Buffer.from('köln', 'latin1').toString() }, 'save the env file as UTF-8'],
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
