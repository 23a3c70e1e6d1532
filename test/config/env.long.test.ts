import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { nodeOptions, serveSettings } from '../../src/cli/serve/settings.ts';
import { optionsFromEnv } from '../../src/config/env.ts';
import { type Environment, settingKeys, settingOf, variableName } from '../../src/config/index.ts';
import type { SettingKind } from '../../src/config/setting-kinds.ts';
import type { FleetProvider, Holdfast, HoldfastNode, HoldfastOptions, JoiningOptions } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { needsPosix } from '../systems.ts';

const single = { HOLDFAST_MEMBERS: 'a=127.0.0.1:7400', HOLDFAST_DATA_DIR: 'data' };
const ofNode = { HOLDFAST_NODE_ID: 'b', HOLDFAST_LISTEN: 'b:1', HOLDFAST_DATA_DIR: 'data' };
const three = { ...ofNode, HOLDFAST_MEMBERS: 'a=a:1,b=b:1,c=c:1' };
const fleet = { ...ofNode, HOLDFAST_JOIN: 'auto', HOLDFAST_FOUNDERS: 'h-{0..2}.h:1' };

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** The process warnings of one call. */
function warningsFor(env: Environment): readonly unknown[] {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  optionsFromEnv(env);
  return emitWarning.mock.calls.map(([text]) => text);
}

describe('optionsFromEnv', () => {
  it('gives only what is set, and no default of serve', () => {
    const members = { a: '127.0.0.1:7400' };

    expect(optionsFromEnv(single)).toStrictEqual({ nodeId: 'a', members, dataDir: 'data' });
  });

  it('reads process.env by default, and gives what open takes', () => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    for (const [name, value] of Object.entries(single)) vi.stubEnv(name, value);
    const options = { ...optionsFromEnv(), thread: true };

    expect(options).toStrictEqual({ ...optionsFromEnv(single), thread: true });
    expectTypeOf((given: typeof Holdfast) => given.open(options)).returns.resolves.toEqualTypeOf<
      HoldfastNode | FleetProvider
    >();
  });

  it('leaves the other types of open as they were in 0.3.0', () => {
    type Open = typeof Holdfast.open;

    expectTypeOf<Awaited<ReturnType<Open>>>().toEqualTypeOf<FleetProvider>();
    expectTypeOf<Parameters<Open>>().toEqualTypeOf<[JoiningOptions]>();
    expectTypeOf((open: Open, given: HoldfastOptions) => open(given)).returns.resolves.toEqualTypeOf<HoldfastNode>();
    expectTypeOf((open: Open, given: JoiningOptions) => open(given)).returns.resolves.toEqualTypeOf<FleetProvider>();
  });

  it('gives the options of a fleet', () => {
    expect(optionsFromEnv({ ...fleet, HOLDFAST_FOUNDED: '1' })).toStrictEqual({
      nodeId: 'b',
      listen: 'b:1',
      dataDir: 'data',
      join: 'auto',
      founders: 'h-{0..2}.h:1',
      founded: true,
    });
  });

  it('ignores what only serve uses, even if serve would refuse it', () => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const ofServe = { HOLDFAST_LOG_LEVEL: 'trace', HOLDFAST_UI_OPERATE: 'true', HOLDFAST_DRAIN: '5s' };

    expect(optionsFromEnv({ ...three, ...ofServe })).toStrictEqual(optionsFromEnv(three));
  });

  it("switches a program's own health port off", () => {
    const options = { healthListen: 'b:2', ...optionsFromEnv({ ...three, HOLDFAST_HEALTH_LISTEN: 'OFF' }) };

    expect(options.healthListen).toBeUndefined();
  });

  it('reads the file of HOLDFAST_CONFIG, below the variables', async () => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'holdfast.json');
    writeFileSync(path, '{ "auth": "old", "auth": "rules.json", "nodeId": "c", "join": true, "ui": true }');
    const env = { ...three, HOLDFAST_CONFIG: path };

    expect(warningsFor(env)).toEqual([
      expect.stringContaining('"auth" is there twice'),
      expect.stringContaining('ui is only for'),
    ]);
    expect(optionsFromEnv(env)).toStrictEqual({ ...optionsFromEnv(three), auth: 'rules.json', join: true });
  });

  it.each<[string, unknown, string]>([
    ['nothing', {}, 'HOLDFAST_MEMBERS is not set, so each copy of this program would be a cluster of its own'],
    ['join without members', { ...ofNode, HOLDFAST_JOIN: 'true' }, 'HOLDFAST_MEMBERS is not set'],
    ['a list that ends after one member', { ...ofNode, HOLDFAST_MEMBERS: 'b=b:1,' }, 'a comma after its only member'],
    ['founders without auto', { ...fleet, HOLDFAST_JOIN: 'true' }, 'expected HOLDFAST_JOIN=auto as well'],
    ['auto without founders', { ...fleet, HOLDFAST_FOUNDERS: undefined }, 'HOLDFAST_FOUNDERS: expected the nodes'],
    ['auto with members', { ...three, ...fleet }, 'HOLDFAST_MEMBERS: with HOLDFAST_JOIN=auto, name these nodes in'],
    ['no node id', { ...three, HOLDFAST_NODE_ID: undefined }, 'HOLDFAST_NODE_ID: expected which of a, b, c'],
    ['no data directory', { ...three, HOLDFAST_DATA_DIR: undefined }, 'HOLDFAST_DATA_DIR is not set'],
    ['no address', { ...three, HOLDFAST_LISTEN: undefined }, 'HOLDFAST_LISTEN is not set'],
    ['no address in a fleet', { ...fleet, HOLDFAST_LISTEN: undefined }, 'HOLDFAST_LISTEN is not set'],
    ['one TLS file', { ...three, HOLDFAST_TLS_CERT: 'a.crt' }, 'HOLDFAST_TLS_KEY: expected the path'],
    ['a wrong switch', { ...three, HOLDFAST_JOIN: 'yes' }, 'HOLDFAST_JOIN: expected true, false or auto'],
    ['a number', { ...three, HOLDFAST_KEPT_EVENTS: 2_048 }, 'HOLDFAST_KEPT_EVENTS must be a string'],
    ['null', null, 'env must be an object'],
    ['a misspelt variable', { ...ofNode, HOLDFAST_MEMBER: 'b=b:1' }, 'did you mean HOLDFAST_MEMBERS?'],
    ['the password in a URL', { ...three, HOLDFAST_MEMBERS: 'a=https://ann:s3cr3t@a:1' }, 'got "a=https://...@a:1"'],
  ])('refuses %s with a TypeError', (_name, env, text) => {
    const read = (): unknown => Reflect.apply(optionsFromEnv, undefined, [env]);

    expect(read).toThrow(text);
    expect(read).toThrow(expect.objectContaining({ name: 'TypeError', code: 'INVALID_ARGUMENT' }));
  });

  it('warns of unknown variables without their values, but not of those of Kubernetes and clients', () => {
    const unknown = { HOLDFAST_TOKENS: 's3cr3t', HOLDFAST_THREAD: 'true' };
    const others = { HOLDFAST_PORT: 'tcp://10.0.0.5:7400', HOLDFAST_SERVICE_HOST: '10.0.0.5', HOLDFAST_TOKEN: 't' };

    expect(warningsFor({ ...three, ...unknown, ...others })).toEqual([
      'HOLDFAST_TOKENS is not a setting, and is ignored: did you mean HOLDFAST_TOKEN?',
      expect.stringContaining('HOLDFAST_THREAD is not a setting'),
    ]);
  });
});

describe.each([
  ['optionsFromEnv', optionsFromEnv],
  ['serve', (env: Environment) => nodeOptions(serveSettings({}, env))],
])('%s', (_name, read) => {
  it.each([
    ['True', true],
    ['FALSE', false],
    ['"true"\r', true],
  ])('reads the switch %j', (text, isOn) => {
    expect(read({ ...three, HOLDFAST_JOIN: text, HOLDFAST_SEALED: text })).toMatchObject({ join: isOn, sealed: isOn });
  });

  // A template leaves an empty text for a missing value. The default could mean a second cluster, or no protection.
  const checkedByOpen = ['tlsNodeNames', 'discover'];
  const mustHaveValue = settingKeys.filter((key) => settingOf(key).to !== 'serve' && !checkedByOpen.includes(key));

  it.each([...mustHaveValue, 'config'].map(variableName))('refuses an empty %s', (name) => {
    const refusal = new RegExp(`^${name}: expected .*, got (nothing|""|an empty entry)$`);

    for (const text of ['', '\r', '""']) expect(() => read({ ...three, [name]: text })).toThrow(refusal);
  });

  it('keeps a data directory that an earlier release has made with a carriage return', async () => {
    needsPosix('such a name');
    using directory = temporaryDirectory();
    const [old, fresh] = [join(directory.path, 'old'), join(directory.path, 'fresh')];
    mkdirSync(`${old}\r`);

    expect(read({ ...three, HOLDFAST_DATA_DIR: `${old}\r` }).dataDir).toBe(`${old}\r`);
    expect(read({ ...three, HOLDFAST_DATA_DIR: `${fresh}\r` }).dataDir).toBe(fresh);
  });
});

describe('for random environments', () => {
  beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined));

  const switches = ['true', 'FALSE', '0', 'false'];
  const addresses = ['h:1', '[::1]:7400', '0.0.0.0:7'];
  const texts: Readonly<Record<SettingKind, readonly string[]>> = {
    switch: switches,
    count: ['16', '2048'],
    duration: ['250ms', '1.5m', '0'],
    durationUpToAnHour: ['5s'],
    path: ['x', '~/y', 'a b/c'],
    names: ['n', '*.h, m,'],
    address: addresses,
    hostAndPort: addresses,
    addressOrOff: [...addresses, 'Off'],
    addressOrSwitch: ['true'],
    nodeId: ['a', 'b'],
    members: ['a=a:1', 'a=a:1, b=b:1,c=[::1]:1,'],
    founders: ['h-{0..2}.h:1', 'a=a:1,b=b:1,c=c:1'],
    join: [...switches, 'Auto'],
    discover: ['dns:h:1'],
    logLevel: ['debug'],
  };
  const shared = settingKeys.filter((key) => settingOf(key).to !== 'serve');
  const variable = fc.constantFrom(...shared).chain((key) => {
    const right = fc.constantFrom(...texts[settingOf(key).kind]);
    const text = fc.oneof({ arbitrary: right, weight: 9 }, fc.constantFrom('', '?'));
    return fc.tuple(fc.constant(variableName(key)), text);
  });
  const environments = fc
    .tuple(
      fc.constantFrom<Environment>(three, fleet, { ...three, HOLDFAST_TLS_DIR: 'certs' }),
      fc.array(variable, { maxLength: 5 }),
    )
    .map(([base, more]): Environment => ({ ...base, ...Object.fromEntries(more) }));

  /** Undefined if the environment is refused. */
  function outcome<Options>(read: () => Options): Options | undefined {
    try {
      return read();
    } catch (error) {
      expect(error).toMatchObject({ code: 'INVALID_ARGUMENT' });
      return undefined;
    }
  }

  it('serve and optionsFromEnv differ only by the defaults of serve, and each shared setting has an effect', async () => {
    const effective = new Set<string>();
    const property = fc.property(environments, (env) => {
      const embedded = outcome(() => optionsFromEnv(env));
      const served = outcome(() => nodeOptions(serveSettings({}, env)));
      expect(embedded === undefined).toBe(served === undefined);
      if (embedded === undefined) return;
      const off = { sealed: false, avoidLeadership: false, insecure: false };
      const ofCluster = embedded.join === 'auto' ? { founded: false, onlyFoundersVote: false } : { join: false };
      const healthListen = embedded.listen?.replace(/\d+$/, (port) => `${Number(port) + 1_000}`);
      expect(served).toEqual({ ...off, ...ofCluster, dataDirTimeout: 30_000, healthListen, limits: {}, ...embedded });
      for (const name of Object.keys(env).filter((each) => !effective.has(each))) {
        const without = outcome(() => optionsFromEnv({ ...env, [name]: undefined }));
        if (JSON.stringify(without) !== JSON.stringify(embedded)) effective.add(name);
      }
    });

    const examples = shared.map((key): [Environment] => [
      {
        ...(key === 'members' ? three : fleet),
        HOLDFAST_TLS_DIR: 'certs',
        [variableName(key)]: texts[settingOf(key).kind][0],
      },
    ]);

    await fc.assert(property, { numRuns: 250, examples });

    expect(shared.map(variableName).filter((name) => !effective.has(name))).toEqual([]);
  });

  it('quotes, blanks and line ends around the values change nothing', async () => {
    const wrapping = fc.constantFrom('_\r', ' _ ', '"_"', "'_'\r\n", '\t" _"');
    const property = fc.property(environments, wrapping, (env, form) => {
      const wrapped = Object.entries(env).map(([name, text = '']) => [name, form.replace('_', () => text)]);

      expect(outcome(() => optionsFromEnv(Object.fromEntries(wrapped)))).toEqual(outcome(() => optionsFromEnv(env)));
    });

    await fc.assert(property);
  });
});
