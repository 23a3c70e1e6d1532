import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { configFileOf, type ServeFlags, serveSettings } from '../../src/cli/serve-settings.ts';
import { serveWarnings } from '../../src/cli/serve-warnings.ts';
import { temporaryDirectory } from '../api/real-cluster.ts';

const warningsFor = (flags: ServeFlags) => serveWarnings(serveSettings(flags, {}), configFileOf(flags, {}));

it.each([
  ['{ "insecure": false,\n  "insecure": true }', 'line 2, column 3: "insecure"'],
  ['{ "members": { "a": "127.0.0.1:1", "b": "127.0.0.1:2",\n"b": "127.0.0.1:3" } }', 'line 2, column 1: "b"'],
])('a name that is repeated in the configuration file gets a warning: %j', async (content, place) => {
  await using directory = await temporaryDirectory();
  const config = join(directory.path, 'holdfast.json');
  writeFileSync(config, content);

  expect(warningsFor({ config, nodeId: 'a' })).toEqual([
    `${config}: ${place} is there twice, and only the last one counts`,
  ]);
});

it('a dashboard without a password gets a warning if the node restricts its clients', () => {
  expect(warningsFor({ ui: true, auth: 'rules.json' })).toEqual([expect.stringContaining('can see all locks')]);
  expect(warningsFor({ ui: true, uiOperate: true, tlsDir: 'certs' })).toEqual([
    expect.stringContaining('can see and release all locks'),
  ]);
  expect(warningsFor({ ui: true, auth: 'rules.json', uiTokenFile: 'password' })).toEqual([]);
  expect(warningsFor({ ui: true })).toEqual([]);
});
