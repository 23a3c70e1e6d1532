import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { endpointsFrom } from '../../src/cli/common/endpoints.ts';
import { serveSettings } from '../../src/cli/serve/settings.ts';
import { refusal } from '../e2e/refusal.ts';
import { temporaryDirectory } from '../support/directory.ts';

it('a list may end with a comma', () => {
  const settings = serveSettings({ members: 'a=h:1, ', founders: 'a=h:1,', tlsDir: 'x', tlsNodeNames: 'n,' }, {});

  expect(settings).toMatchObject({ members: { a: 'h:1' }, founders: { a: 'h:1' }, tls: { nodeNames: ['n'] } });
});

it.each([
  [{ founders: 'a=h:1,b=h' }, '--founders: expected a=host:port,b=host:port, got "b=h"'],
  [{ founders: 'a=h:1,a=h:2' }, '--founders: the member "a" is listed twice'],
  [{ members: 'a=h:1,,b=h:2' }, '--members: expected a=host:port,b=host:port, got an empty entry'],
  [{ members: ',' }, '--members: expected a=host:port,b=host:port, got an empty entry'],
])('the wrong entry of a list is named: %j', (flags, message) => {
  expect(() => serveSettings(flags, {})).toThrow(message);
});

it('switching off the operations of the dashboard needs no dashboard', () => {
  expect(serveSettings({}, { HOLDFAST_UI_OPERATE: 'false' }).ui).toBeUndefined();
});

it('an IPv6 address may have a zone', () => {
  expect(serveSettings({ listen: '[fe80::1%eth0]:7400' }, {}).healthListen).toBe('[fe80::1%eth0]:8400');
  expect(endpointsFrom({ endpoints: '[::1%lo]:7400' }, {})).toEqual(['[::1%lo]:7400']);
});

it.each([
  ['fd00::1:7401', '[fd00::1]:7401'],
  ['fd00::1', '[fd00::1]:7400'],
])('the IPv6 address %s is refused with a hint at brackets', (text, meant) => {
  const hint = `write an IPv6 address in brackets, as in ${meant}`;

  expect(() => endpointsFrom({ endpoints: text }, {})).toThrow(hint);
  expect(() => serveSettings({ listen: text }, {})).toThrow(hint);
  expect(() => serveSettings({ members: `a=${text}` }, {})).toThrow(hint);
});

it('a client reads its variables as a node does', async () => {
  const env = { HOLDFAST_ENDPOINTS: '"127.0.0.1:1"\r', HOLDFAST_INSECURE: 'True\r', HOLDFAST_TLS_CA: '"no.crt"' };

  expect((await refusal(['locks'], env)).stderr).toMatch(/^holdfast: HOLDFAST_TLS_CA: .*[ /]no\.crt does not exist/);
});

it('the value of an unknown flag is not shown', async () => {
  const { code, stderr } = await refusal(['status', '--token=s3cr3t']);

  expect([code, stderr.split('\n')[0]]).toEqual([64, "error: unknown option '--token'"]);
});

it.each([
  [['serve', '--members', 'a=h:1,b=h:2'], 'HOLDFAST_NODEID', 'HOLDFAST_NODE_ID'],
  [['status', '--endpoints', 'no-port'], 'HOLDFAST_TOKENFILE', 'HOLDFAST_TOKEN_FILE'],
])('%j names the misspelt variable %s beside its error, but no unrelated one', async (words, typed, meant) => {
  const { stderr } = await refusal(words, { [typed]: 'a', HOLDFAST_CHART_VERSION: '1' });

  expect(stderr).toContain(`${typed} is not a setting, and is ignored: did you mean ${meant}?`);
  expect(stderr).not.toContain('CHART');
});

it('serve does not start without the rules that an env file has swallowed, and names the cause', async () => {
  const { code, stderr } = await refusal(['serve', '--listen', '127.0.0.1:0'], { EMPTY: 'HOLDFAST_AUTH=rules.json' });

  expect(code).toBe(64);
  expect(stderr).toContain('HOLDFAST_AUTH is ignored, because its line is in the value of EMPTY');
});

it('a client blames a missing --tls-ca on that flag, not on --tls-dir beside it', async () => {
  const { stderr } = await refusal(['locks', '--endpoints', '127.0.0.1:1', '--tls-dir', 'certs', '--tls-ca', 'no.crt']);

  expect(stderr).toMatch(/^holdfast: --tls-ca: /);
});

it.each([
  ['key', { ['k'.repeat(1e6)]: 1 }],
  ['value', { listen: 'k'.repeat(1e6) }],
  ['list', { members: Object.fromEntries(Array.from({ length: 20_000 }, (_, at) => [`n${at}`, 'h:1'])) }],
])('a configuration file with a huge %s is refused in a short message', async (_what, values) => {
  using directory = temporaryDirectory();
  const config = join(directory.path, 'holdfast.json');
  writeFileSync(config, JSON.stringify(values));

  expect(() => serveSettings({ config }, {})).toThrow(/^.{1,1500}$/);
});
