import { mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { configFileOf, type ServeFlags, serveSettings, serveWarnings } from '../../src/cli/serve/settings.ts';
import { temporaryDirectory } from '../support/directory.ts';

const warningsFor = (flags: ServeFlags, environment: NodeJS.ProcessEnv = {}) =>
  serveWarnings(serveSettings(flags, environment), configFileOf(flags, environment), environment);

it.each([
  ['{ "insecure": false,\n  "insecure": true }', 'line 2, column 3: "insecure"'],
  ['{ "members": { "a": "127.0.0.1:1", "b": "127.0.0.1:2",\n"b": "127.0.0.1:3" } }', 'line 2, column 1: "b"'],
])('a name that is repeated in the configuration file gets a warning: %j', async (content, place) => {
  using directory = temporaryDirectory();
  const config = join(directory.path, 'holdfast.json');
  writeFileSync(config, content);

  expect(warningsFor({ config, nodeId: 'a' })).toEqual([
    `${config}: ${place} is there twice, and only the last one counts`,
  ]);
});

it.each([
  ['HOLDFAST_CONFIG_FILE', 'did you mean HOLDFAST_CONFIG?'],
  ['HOLDFAST_DATADIR', 'did you mean HOLDFAST_DATA_DIR?'],
  ['HOLDFAST_ENDPOINT', 'did you mean HOLDFAST_ENDPOINTS?'],
  ['HOLDFAST_TLS', 'did you mean HOLDFAST_TLS_DIR?'],
  ['holdfast_listen', 'did you mean HOLDFAST_LISTEN?'],
  ['HOLDFAST_PORT', 'see docs/configuration.md for the variables'],
])('the variable %s gets a warning without its value', (name, advice) => {
  expect(warningsFor({}, { [name]: '7400' })).toEqual([`${name} is not a setting, and is ignored: ${advice}`]);
});

it.each(['HOLDFAST', 'HOLDFAST_UI'])('the variables of Kubernetes for the service %s get no warning', (service) => {
  const links = {
    SERVICE_HOST: '10.0.0.5',
    SERVICE_PORT: '7400',
    SERVICE_PORT_RAFT: '7400',
    PORT: 'tcp://10.0.0.5:7400',
    PORT_7400_TCP: 'tcp://10.0.0.5:7400',
    PORT_7400_TCP_PROTO: 'tcp',
    PORT_7400_TCP_PORT: '7400',
    PORT_7400_TCP_ADDR: '10.0.0.5',
  };
  const environment = Object.fromEntries(Object.entries(links).map(([name, value]) => [`${service}_${name}`, value]));

  expect(warningsFor({}, environment)).toEqual([]);
});

it('the variables of clients, and those that holdfast lock sets, get no warning', () => {
  expect(warningsFor({}, { HOLDFAST_ENDPOINTS: 'a:1', HOLDFAST_TOKEN: 't', HOLDFAST_LOCK_TOKEN: '7' })).toEqual([]);
});

it('a data directory below ~ is in the home directory, unless it exists in a folder named ~', async () => {
  using directory = temporaryDirectory();
  const before = process.cwd();
  mkdirSync(join(directory.path, '~', 'old'), { recursive: true });
  process.chdir(directory.path);
  try {
    expect(serveSettings({ dataDir: '~/new' }, {}).dataDir).toBe(join(homedir(), 'new'));
    expect(warningsFor({ dataDir: '~/new' })).toEqual([]);
    expect(serveSettings({ dataDir: '~/old' }, {}).dataDir).toBe('~/old');
    expect(warningsFor({ dataDir: '~/old' })).toEqual([
      expect.stringContaining(`move it to ${join(homedir(), 'old')}`),
    ]);
  } finally {
    process.chdir(before);
  }
});
