import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { checkBlankStart } from '../../../src/host/embedded/index.ts';
import { Holdfast, type HoldfastOptions, resetDataDir } from '../../../src/index.ts';
import { checkNodeOptions } from '../../../src/settings.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';

let [folder, dataDir] = ['', ''];
beforeEach(() => {
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  dataDir = join(folder, 'data');
});
afterEach(() => vi.unstubAllEnvs());

const openAndClose = async (options: Partial<HoldfastOptions> = {}): Promise<void> =>
  await (await Holdfast.open({ ...quick, dataDir, ...options })).close();

const refusal = (text: string): object => ({
  name: 'TypeError',
  code: 'INVALID_ARGUMENT',
  message: expect.stringContaining(text),
});

describe('with NODE_ENV=production', () => {
  beforeEach(() => void vi.stubEnv('NODE_ENV', 'production'));
  const members = { node: '127.0.0.1:7400' };

  it('a blank node without members writes nothing, and says how it lists itself', async () => {
    await expect(openAndClose()).rejects.toMatchObject(refusal('members: { "node": "127.0.0.1:7400" }'));
    expect(readdirSync(folder)).toEqual([]);
  });

  it('a node that lists itself begins a cluster, whose data open without members only with listen, until they are wiped', async () => {
    const checkWithPort = () =>
      checkBlankStart(checkNodeOptions({ dataDir, listen: '127.0.0.1:1' }), { isServer: false });
    await openAndClose({ members });

    await expect(checkWithPort()).resolves.toBeUndefined();
    await resetDataDir(dataDir);
    await expect(checkWithPort()).rejects.toMatchObject(refusal('members is needed'));
  });

  it('the data of a run in development are refused without members, and open once the node lists itself', async () => {
    vi.stubEnv('NODE_ENV', 'development');
    await openAndClose();
    vi.stubEnv('NODE_ENV', 'production');
    const identity = readFileSync(join(dataDir, 'identity.json'));

    await expect(openAndClose()).rejects.toThrow(/are intact.* lists itself.* list each other, and never share a copy/);
    expect(readFileSync(join(dataDir, 'identity.json'))).toEqual(identity);
    for (const options of [{ shared: true }, { sealed: true }]) {
      await checkBlankStart(checkNodeOptions({ dataDir, ...options }), { isServer: false });
    }
    await openAndClose({ members });
  });

  it('data that have lost their identity are reported as that, not as blank', async () => {
    await openAndClose({ members });
    rmSync(join(dataDir, 'identity.json'));

    await expect(openAndClose()).rejects.toThrow('identity.json is missing');
  });

  it.each([
    ['a shared node', { shared: true }, false],
    ['a sealed node', { sealed: true }, false],
    ['the node of serve', {}, true],
  ] as const)('%s needs no members', async (_, options, isServer) => {
    await expect(checkBlankStart(checkNodeOptions({ dataDir, ...options }), { isServer })).resolves.toBeUndefined();
  });
});

it.each(['.next', '.output', '.nuxt', '.svelte-kit'])('not even a node that joins creates data in %s', async (name) => {
  const joining = { join: true, listen: '127.0.0.1:1', members: { other: '127.0.0.1:2' } };
  const settings = checkNodeOptions({ dataDir: join(folder, name, 'data'), ...joining });

  await expect(checkBlankStart(settings, { isServer: true })).rejects.toMatchObject(refusal(`inside ${name},`));
});
