import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { serveSettings } from '../../../src/cli/serve/settings.ts';
import { durationMs, passedTo } from '../../../src/config/index.ts';
import { checkNodeOptions } from '../../../src/settings.ts';
import { temporaryDirectory } from '../../support/directory.ts';

const folder = temporaryDirectory({ removedBy: afterAll }).path;

function fileWith(content: string): string {
  const path = join(folder, `${content.length}.json`);
  writeFileSync(path, content);
  return path;
}

describe('the configuration of serve', () => {
  it('has this precedence: flags, environment, file, defaults', () => {
    const config = fileWith('{"nodeId":"file","dataDir":"file","sessionTtl":"30s","members":{"flag":"127.0.0.1:1"}}');

    const settings = serveSettings(
      { nodeId: 'flag', config },
      { HOLDFAST_NODE_ID: 'variable', HOLDFAST_DATA_DIR: 'variable' },
    );

    expect(settings).toMatchObject({ nodeId: 'flag', dataDir: 'variable', sessionTtl: 30_000 });
    expect(settings).toMatchObject({ listen: '127.0.0.1:7400', healthListen: '127.0.0.1:8400', insecure: false });
  });

  it('can come from the environment alone, as in a container', () => {
    const settings = serveSettings(
      {},
      {
        HOLDFAST_NODE_ID: 'b',
        HOLDFAST_LISTEN: '[::1]:7500',
        HOLDFAST_MEMBERS: 'a=a:7400, b=b:7400',
        HOLDFAST_INSECURE: 'true',
        HOLDFAST_ELECTION_TIMEOUT: '2s',
        // Not ours: some platforms set such a variable for every service.
        HOLDFAST_PORT: 'tcp://10.0.0.1:7400',
      },
    );

    expect(settings).toMatchObject({
      members: { a: 'a:7400', b: 'b:7400' },
      healthListen: '[::1]:8500',
      insecure: true,
      electionTimeout: 2_000,
    });
  });

  it('names a journal file, or none', () => {
    expect(serveSettings({}, {}).journal).toBeUndefined();
    expect(serveSettings({ journal: 'flag' }, { HOLDFAST_JOURNAL: 'variable' }).journal).toBe('flag');
    expect(serveSettings({}, { HOLDFAST_JOURNAL: 'variable' }).journal).toBe('variable');
    expect(serveSettings({ config: fileWith('{"journal":"file"}') }, {}).journal).toBe('file');
  });

  it('sets retention limits by flag, variable or file', () => {
    const config = fileWith('{"keptEvents":1024,"keptEntries":7}');

    expect(serveSettings({}, {})).toMatchObject({ keptEvents: undefined, keptEntries: undefined });
    expect(serveSettings({ config }, {})).toMatchObject({ keptEvents: 1_024, keptEntries: 7 });
    expect(serveSettings({ config }, { HOLDFAST_KEPT_EVENTS: '2048' }).keptEvents).toBe(2_048);
    expect(serveSettings({ config, keptEvents: '4096' }, { HOLDFAST_KEPT_EVENTS: '2048' }).keptEvents).toBe(4_096);
  });

  it('reaches the library under the same names', () => {
    const settings = serveSettings({ sessionTtl: '3s', sealed: true, keptEvents: '2048', keptEntries: '7' }, {});

    const node = checkNodeOptions({ ...passedTo('options', settings), limits: passedTo('limits', settings) });

    expect(node).toMatchObject({ sessionTtl: 3_000, dataDirTimeout: 30_000, sealed: true });
    expect(node.limits).toMatchObject({ keptEvents: 2_048, keptEntries: 7 });
  });

  it('keeps the secret of the dashboard in the data directory, and checks host names only on loopback', () => {
    const tokenFile = expect.stringMatching(/holdfast-data.a.\.ui-token$/);

    expect(serveSettings({ ui: '127.0.0.2:9400' }, {}).ui).toMatchObject({ tokenFile, hosts: [] });
    expect(serveSettings({ ui: '10.0.0.1:9400' }, {}).ui).toMatchObject({ tokenFile, hosts: undefined });
  });

  it('can turn the health port off, and uses a free one if the listen port is 0', () => {
    expect(serveSettings({ healthListen: 'off' }, {}).healthListen).toBeUndefined();
    expect(serveSettings({ listen: '127.0.0.1:0' }, {}).healthListen).toBe('127.0.0.1:0');
  });

  it.each([
    ['an address without a port', { listen: 'localhost' }, {}, '--listen: expected host:port'],
    ['a port that is none', {}, { HOLDFAST_LISTEN: 'a:65536' }, 'HOLDFAST_LISTEN: expected host:port'],
    ['no health port beside the last one', { listen: 'a:65535' }, {}, '--health-listen'],
    ['a member without address', { members: 'a' }, {}, '--members: expected a=host:port,b=host:port, got "a"'],
    ['a member twice', { members: 'a=h:1,a=h:2' }, {}, '--members: the member "a" is listed twice'],
    ['no choice among several members', { members: 'a=h:1,b=h:2' }, {}, '--node-id: expected which of a, b'],
    ['a duration without a unit', {}, { HOLDFAST_SESSION_TTL: '10' }, 'HOLDFAST_SESSION_TTL: expected a duration'],
    ['a count that is none', { keptEntries: 'many' }, {}, '--kept-entries: expected a whole number'],
    ['events that are no number', {}, { HOLDFAST_KEPT_EVENTS: '1e3' }, 'HOLDFAST_KEPT_EVENTS: expected a whole number'],
    ['a log level of its own', { logLevel: 'loud' }, {}, '--log-level: expected one of fatal'],
    ['a switch that is neither on nor off', {}, { HOLDFAST_INSECURE: 'maybe' }, 'HOLDFAST_INSECURE: expected true'],
  ])('is refused with its source: %s', (_name, flags, environment, message) => {
    expect(() => serveSettings(flags, environment)).toThrow(message);
  });

  it.each([
    ['an unknown setting', '{"nodeid":"a"}', 'line 1, column 11: unknown setting "nodeid"; known are nodeId'],
    ['a wrong type', '{"dataDir":7}', 'line 1, column 12: dataDir: expected a path'],
    ['a list', '[]', 'expected a JSON object of settings'],
    ['no JSON', 'nodeId=a', 'cannot be read as a JSON configuration file'],
  ])('is refused with its location in the file: %s', (_name, content, message) => {
    const path = fileWith(content);

    expect(() => serveSettings({ config: path }, {})).toThrow(`${path}: ${message}`);
  });

  it('is refused when the file does not exist', () => {
    expect(() => serveSettings({}, { HOLDFAST_CONFIG: resolve('/nowhere.json') })).toThrow(
      'nowhere.json: cannot be read',
    );
  });
});

describe('a duration', () => {
  it.each([
    ['250ms', 250],
    ['5s', 5_000],
    ['1.5m', 90_000],
    ['1h', 3_600_000],
    ['0', 0],
  ])('%s is %d ms', (text, ms) => {
    expect(durationMs(text)).toBe(ms);
  });

  it.each(['', '5', '-1s', '1e3s', 's', 'NaN', '1s2', ' ', '1 s', '99999999999999999999s'])('"%s" is bad', (text) => {
    expect(durationMs(text)).toBeUndefined();
  });
});
