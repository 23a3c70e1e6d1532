import { createHash, createPrivateKey, type KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { CommanderError } from 'commander';
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { AccessControl } from '../../src/access/index.ts';
import { program } from '../../src/cli/program.ts';
import { openDashboard } from '../../src/cli/serve/dashboard.ts';
import { type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { optionsFromEnv } from '../../src/config/env.ts';
import { flagName, variableName } from '../../src/config/setting-names.ts';
import { serveUi } from '../../src/dashboard/index.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import { checkNodeOptions } from '../../src/settings.ts';
import { testSeed } from '../seed.ts';
import { freePorts } from '../support/ports.ts';
import { Issuer, ofAuthority, ofNodeA } from './issuer.ts';

const issuer = new Issuer();
const root = issuer.issue('root', { extensions: ofAuthority });
const own = issuer.issue('a', { by: root, extensions: ofNodeA });
const good = {
  cert: issuer.write('tls.crt', own.cert),
  key: issuer.write('tls.key', own.key),
  ca: issuer.write('ca.crt', root.cert),
};

/** All that a user could get to see: errors with their causes, log lines, and the output of commands. */
const seen: string[] = [];
const see = (...values: readonly unknown[]): boolean =>
  seen.push(inspect(values, { depth: 8, maxStringLength: null })) > 0;
const logger = { debug: see, info: see, warn: see, error: see, fatal: see };

let node: HoldfastNode;
let endpoint = '';
beforeAll(async () => {
  endpoint = `127.0.0.1:${(await freePorts(1))[0]}`;
  const auth = { rules: [{ who: 'ops', admin: true }] };
  const dataDir = join(issuer.directory, 'data');
  node = await Holdfast.open({ dataDir, nodeId: 'a', listen: endpoint, tls: good, auth, logger });
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
afterAll(async () => {
  await node.close();
  issuer.remove();
});

/** Programs in JavaScript can pass anything. */
const call = (method: (...given: never[]) => unknown, ...given: readonly unknown[]): unknown =>
  Reflect.apply(method, node, given);

/** The directory is in use, so no second node starts even if the options are accepted. */
const open = (options: object): unknown =>
  call(Holdfast.open, { dataDir: join(issuer.directory, 'data'), nodeId: 'a', logger, ...options });

const connect = (options: object): unknown =>
  call(Holdfast.connect, { endpoints: [endpoint], tls: { ca: good.ca }, logger, ...options });

const parts = ['cert', 'key', 'ca'] as const;

type Place = readonly [name: string, give: (value: unknown) => unknown];

const libraryOptions: readonly Place[] = [
  ['open: tls', (tls) => open({ tls })],
  ['connect: tls', (tls) => connect({ tls })],
  ...parts.flatMap((part): readonly Place[] => [
    [`open: tls.${part}`, (value) => open({ tls: { ...good, [part]: value } })],
    [`connect: tls.${part}`, (value) => connect({ tls: { ...good, [part]: value } })],
  ]),
  ['open: tls.passphrase', (passphrase) => open({ tls: { ...good, passphrase } })],
  ['open: auth', (auth) => open({ auth })],
  ['open: hash in auth', (hash) => open({ auth: { tokens: { billing: hash }, rules: [] } })],
  ['open: name and hash exchanged', (name) => open({ auth: { tokens: { [String(name)]: 'billing' }, rules: [] } })],
  ['connect: token', (token) => connect({ token })],
  ['serveUi: token', (token) => call(serveUi, node, { listen: '127.0.0.1:0', token })],
  ['acquireLock: secret', (secret) => call(node.acquireLock, 'job', { secret })],
  ['attachLock: secret', (secret) => call(node.attachLock, { name: 'job', secret })],
  ['attachLock: ticket', (ticket) => call(node.attachLock, ticket)],
];

const serveKeys = ['tlsDir', 'tlsCert', 'tlsKey', 'tlsCa', 'auth', 'uiTokenFile'];
const clientKeys = ['tlsDir', 'tlsCert', 'tlsKey', 'tlsCa', 'tokenFile'];

/** The steps of `holdfast serve` that read secrets. The command itself would run until a signal. */
async function serve(flags: ServeFlags, environment: NodeJS.ProcessEnv): Promise<unknown> {
  const { tls, auth, ui } = serveSettings(
    { ui: '127.0.0.1:0', dataDir: join(issuer.directory, 'data'), ...flags },
    environment,
  );
  await (await openDashboard(node, ui, { logger, isTerminal: false }))();
  return ui?.isOwnFile !== false ? open({ tls, auth }) : undefined;
}

async function client(words: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<void> {
  vi.unstubAllEnvs();
  const hasFiles = /tls.(cert|key)/i.test([...words, ...Object.keys(environment)].join());
  const tls = hasFiles ? { HOLDFAST_TLS_DIR: issuer.directory } : { HOLDFAST_TLS_CA: good.ca };
  for (const [name, value] of Object.entries({ ...tls, ...environment })) vi.stubEnv(name, value);
  await program(() => undefined).parseAsync(['locks', '--endpoints', endpoint, ...words], { from: 'user' });
}

const withDirectory = (key: string): object => (key.startsWith('tls') ? { tlsDir: issuer.directory } : {});

const configFile = (text: string): ServeFlags => ({ config: issuer.write('config.json', text) });

const commandLine: readonly Place[] = [
  ...serveKeys.flatMap((key): readonly Place[] => [
    [`serve ${flagName(key)}`, (value) => serve({ ...withDirectory(key), [key]: String(value) }, {})],
    [
      `serve ${variableName(key)}`,
      (value) => serve(key === 'tlsDir' ? {} : withDirectory(key), { [variableName(key)]: String(value) }),
    ],
    [`${key} in a file`, (value) => serve(configFile(JSON.stringify({ ...withDirectory(key), [key]: value })), {})],
    [`${key} in a file, without quotes`, (value) => serve(configFile(`{ "${key}": ${String(value)} }`), {})],
  ]),
  ...clientKeys.flatMap((key): readonly Place[] => [
    [flagName(key), (value) => client([flagName(key), String(value)])],
    [variableName(key), (value) => client([], { [variableName(key)]: String(value) })],
  ]),
  ...['tlsDir', 'tlsCert', 'tlsKey', 'tlsCa', 'auth', 'config'].map(variableName).map(
    (name): Place => [
      `optionsFromEnv: ${name}`,
      (value) => {
        const env = { HOLDFAST_MEMBERS: 'a=h:1', HOLDFAST_DATA_DIR: 'data', HOLDFAST_TLS_DIR: issuer.directory };
        const { tls, auth } = optionsFromEnv({ ...env, [name]: String(value) });
        return open({ tls, auth });
      },
    ],
  ),
  ['serve --config', (value) => serve({ config: String(value) }, {})],
  ['HOLDFAST_CONFIG, as JSON', (tlsKey) => serve({}, { HOLDFAST_CONFIG: JSON.stringify({ tlsKey }) })],
  ['HOLDFAST_TOKEN', (value) => client([], { HOLDFAST_TOKEN: String(value) })],
  ['--token, which does not exist', (value) => client([`--token=${String(value)}`])],
];

/** Writes the value into a file that was right before, and reloads it. */
const reloads: readonly Place[] = [
  ...parts.map(
    (part): Place => [
      `reload of tls.${part}`,
      (value) => {
        const path = issuer.write('reloaded', part === 'ca' ? root.cert : own[part]);
        const { tls } = checkNodeOptions({ dataDir: 'data', nodeId: 'a', tls: { ...good, [part]: path } });
        issuer.write('reloaded', String(value));
        return tls?.certificates.reload({ clock: systemClock, logger });
      },
    ],
  ),
  [
    'reload of auth',
    (value) => {
      const access = new AccessControl(issuer.write('reloaded', '{ "rules": [] }'));
      issuer.write('reloaded', `{ "tokens": { "billing": ${String(value)} }, "rules": [] }`);
      return access.reload({ logger });
    },
  ],
];

const bytesOf = (seed: number): Buffer => createHash('sha256').update(String(seed)).digest();

/** An Ed25519 key in PKCS #8 is this, followed by any 32 bytes. */
const keyStart = Buffer.from('302e020100300506032b657004220420', 'hex');
const keyOf = (bytes: Buffer): KeyObject =>
  createPrivateKey({ key: Buffer.concat([keyStart, bytes]), format: 'der', type: 'pkcs8' });
const pemOf = (bytes: Buffer): string => String(keyOf(bytes).export({ type: 'pkcs8', format: 'pem' }));

/** How secrets reach a program. */
const forms: Readonly<Record<string, (bytes: Buffer) => unknown>> = {
  'a key in PEM': pemOf,
  'a key in PEM and base64': (bytes) => Buffer.from(pemOf(bytes)).toString('base64'),
  'a key without its first line': (bytes) => pemOf(bytes).replace(/.*\n/, ''),
  'a key with \\n for line breaks': (bytes) => JSON.stringify(pemOf(bytes)),
  'a key in a URL encoding': (bytes) => encodeURIComponent(pemOf(bytes)),
  'a key as a JSON Web Key': (bytes) => JSON.stringify({ d: keyOf(bytes).export({ format: 'jwk' }).d }),
  'a key in a Buffer': (bytes) => Buffer.from(pemOf(bytes)),
  'a token of holdfast token, in an array': (bytes) => [bytes.toString('base64url')],
  'a token in base64 that begins with a slash': (bytes) => `/${bytes.toString('base64')}`,
  'a short token in hexadecimal digits': (bytes) => bytes.toString('hex', 0, 8),
  'a token with a scheme': (bytes) => `Bearer ${bytes.toString('base64url')}\n`,
  'a token as a number': (bytes) => 10 ** 15 + bytes.readUIntBE(0, 6),
};

/** Gives the value to one place, and returns all that was shown. */
async function shownAfter(give: Place[1], value: unknown): Promise<string> {
  seen.length = 0;
  try {
    const result = await give(value);
    see(result);
    if (typeof result === 'object' && result !== null) await Reflect.get(result, Symbol.asyncDispose)?.call(result);
  } catch (error) {
    // Commander has printed its own text, and the program prints nothing more.
    if (!(error instanceof CommanderError)) see(error);
  }
  return seen.join('\n');
}

/** The pieces of eight characters of a secret that appear in a text. */
function piecesIn(text: string, secret: unknown): readonly string[] {
  const content = String(secret).replace(/BEGIN|END|PRIVATE|KEY|Bearer|-----|%20|%0A/g, ' ');
  const pieces = Array.from(content, (_, at) => content.slice(at, at + 8));
  return pieces.filter((piece) => /^\S{8}$/.test(piece) && text.includes(piece));
}

/** The form, the seed of the secret, and whether a file with the secret is given instead of the secret itself. */
type Given = [form: string, seed: number, isInFile: boolean];

const examples: Given[] = [
  ['a short token in hexadecimal digits', 0, false],
  ['a short token in hexadecimal digits', 0, true],
];

const numRuns = examples.length + Math.ceil(Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5) / 2);

describe('No error, log line or output shows a secret that is given to', () => {
  const places = [...libraryOptions, ...commandLine, ...reloads];

  it.each(places)('%s', async (name, give) => {
    for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockImplementation(see);
    const anyForm = fc.constantFrom(...Object.keys(forms));
    const property = fc.property(anyForm, fc.nat(), fc.boolean(), async (form, seed, isInFile) => {
      const secret = forms[form]?.(bytesOf(seed));
      const shown = await shownAfter(give, isInFile ? issuer.write('secret', String(secret)) : secret);
      expect(piecesIn(shown, secret), shown).toEqual([]);
    });
    // With one seed for all, each place would get the same form.
    const seed = testSeed + 7_919 * places.findIndex(([each]) => each === name);
    await fc.assert(property, { seed, numRuns, examples, endOnFailure: true });
  });

  it('any flag, because those above are all that concern secrets', () => {
    const flags = program(() => undefined).commands.flatMap(({ options }) => options.map(({ long }) => long ?? ''));
    const concerned = flags.filter((flag) => /tls|token|auth|key|secret|password/.test(flag));
    // A fencing token and the names of nodes are no secrets.
    const known = [...serveKeys, ...clientKeys, 'token', 'tlsNodeNames'].map(flagName);
    expect(concerned.filter((flag) => !known.includes(flag) && !flag.includes('first-token'))).toEqual([]);
  });
});

it.each(['/nowhere/ca.crt', 'certs/a/tls.key', join(issuer.directory, 'Some Missing File')])(
  'A missing file is named if its path cannot be a secret: %#',
  async (ca) => {
    await expect(connect({ tls: { ca } })).rejects.toThrow(ca);
  },
);
