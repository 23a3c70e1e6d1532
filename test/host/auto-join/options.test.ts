import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../../src/holdfast.ts';
import { checkJoiningOptions } from '../../../src/host/auto-join/joining-settings.ts';
import { lockFor } from '../../../src/host/embedded/lock-for.ts';
import type { JoiningOptions } from '../../../src/options.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';

const founders = { a: '127.0.0.1:7401', b: '127.0.0.1:7402', c: '127.0.0.1:7403' };
const valid: JoiningOptions = { join: 'auto', nodeId: 'd', listen: '127.0.0.1:0', dataDir: 'data', founders };

const check = (changed: Readonly<Record<string, unknown>>) => (): unknown => {
  const options = { ...valid, ...changed };
  return checkJoiningOptions(options);
};

describe('the options of a process that joins by itself', () => {
  it('name the founders one by one, or by a template', () => {
    const { founders: expanded } = checkJoiningOptions({ ...valid, founders: 'holdfast-{0..2}.holdfast:7400' });

    expect(expanded).toEqual({
      'holdfast-0': 'holdfast-0.holdfast:7400',
      'holdfast-1': 'holdfast-1.holdfast:7400',
      'holdfast-2': 'holdfast-2.holdfast:7400',
    });
  });

  it('need advertise if the system refuses to tell the addresses of this machine', () => {
    const refusing = vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
      throw new Error('Unknown system error 97');
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      refusing.mockRestore();
      syncBuiltinESMExports();
    });

    expect(check({ listen: '0.0.0.0:7400', insecure: true })).toThrow(/^advertise is needed.*system error 97/);
  });

  it.for([
    ['[::]', ['fd00::7', 'fe80::7'], '[fd00::7]:7400'],
    ['[::]', ['fd00::7', '10.0.0.7'], '10.0.0.7:7400'],
    ['[::]', ['fd00::7', 'fd00::8'], /has 2 addresses/],
    ['0.0.0.0', ['fd00::7'], /has no IPv4 address/],
  ] as const)('that listen on %s of a machine with %j lead to %s', ([host, addresses, expected]) => {
    const common = { netmask: '', mac: '', cidr: null, internal: false, scopeid: 0 };
    const eth0 = addresses.map(
      (address): os.NetworkInterfaceInfo => ({ ...common, address, family: address.includes(':') ? 'IPv6' : 'IPv4' }),
    );
    const interfaces = vi.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0 });
    syncBuiltinESMExports();
    onTestFinished(() => {
      interfaces.mockRestore();
      syncBuiltinESMExports();
    });
    const settings = () =>
      checkJoiningOptions({ ...valid, listen: `${host}:7400`, insecure: true }).node({
        founds: false,
        members: founders,
      });

    if (typeof expected === 'string') expect(settings()).toMatchObject({ advertise: expected });
    else expect(settings).toThrow(expected);
  });

  it('give a founder and any other process the settings of their nodes', () => {
    const ofFounder = checkJoiningOptions({ ...valid, nodeId: 'a', listen: founders.a });
    const ofOther = checkJoiningOptions(valid);

    expect(ofFounder.node({ founds: true, members: founders })).toMatchObject({ join: false, members: founders });
    expect(ofOther.node({ founds: false, members: founders })).toMatchObject({
      join: true,
      founders: { nodeIds: ['a', 'b', 'c'], ttlMax: 10_000 },
    });
  });

  it.each<[string, Readonly<Record<string, unknown>>, string]>([
    ['founded as text', { founded: 'yes' }, 'founded must be true or false'],
    ['onlyFoundersVote as text', { onlyFoundersVote: 'yes' }, 'onlyFoundersVote must be true or false'],
    ['no founders', { founders: undefined }, "join: 'auto' needs founders, the nodes that start"],
    ['founders without a name', { founders: {} }, 'founders: expected 3 to 9 nodes, not 0'],
    [
      'a process that names only itself',
      { founders: { d: '127.0.0.1:1' } },
      'For a single node, leave join and founders out',
    ],
    ['a template without a range', { founders: 'holdfast:7400' }, 'is not a template; expected one range'],
    ['a range that ends before it begins', { founders: 'h-{2..0}.h:7400' }, 'is not a template; expected one range'],
    ['too many founders', { founders: 'h-{0..20}.h:7400' }, 'expected 3 to 9 nodes, not 21'],
    ['a template of IP addresses', { founders: '10.0.0.{1..3}:7400' }, 'give node ids with addresses instead'],
    ['a founder without a port', { founders: { ...founders, a: 'host' } }, 'founders.a "host" has no port'],
    ['members as well', { members: founders }, 'name the same nodes in founders'],
    ['no node id', { nodeId: undefined }, 'needs a nodeId of its own for each process'],
    ['no address', { listen: undefined }, 'needs listen'],
    ['a founder on any port', { nodeId: 'a' }, 'a founder needs a fixed port'],
    ['founders that are a number', { founders: 5 }, 'founders must be an object such as'],
    ['discovery that is no name', { discover: 'holdfast:7400' }, 'discover must be dns:name:port'],
    ['a longer session than in any such cluster', { sessionTtl: 10_001 }, 'sessionTtl: expected at most 10000'],
    ['a shared node', { shared: true }, "shared contradicts join: 'auto'"],
    ['null instead of founders', { founders: null }, "join: 'auto' needs founders, the nodes that start"],
    ['an option that does not exist', { founder: 'a' }, 'unknown option "founder"'],
  ])('are refused with advice: %s', (_name, changed, text) => {
    expect(check(changed)).toThrow(text);
  });

  it('are refused for a node without automatic joining', async () => {
    const options = { dataDir: 'data', founders };
    await expect(Holdfast.open(options)).rejects.toThrow("founders is only for join: 'auto'");
  });
});

it('a process that finds no founder reports after readyTimeout which nodes can found a cluster', async () => {
  const alone = () =>
    Holdfast.open({
      ...valid,
      founders: { a: '127.0.0.1:1', b: '127.0.0.1:2', c: '127.0.0.1:3' },
      readyTimeout: 300,
    });

  // On a busy machine, an attempt can end before it has asked the founders.
  await expect
    .poll(() => alone().catch((error: unknown) => error))
    .toMatchObject({
      code: 'NOT_READY',
      message: expect.stringContaining('d is not a founder, so it cannot start a new cluster: start processes'),
    });
});

it('with the option founded, a founder that finds no cluster says what to do', async () => {
  using directory = temporaryDirectory();
  const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const options = { ...valid, nodeId: 'a', listen: a, founders: { a, b, c }, dataDir: directory.path };

  const open = () => Holdfast.open({ ...options, founded: true, readyTimeout: 300 }).catch((error: unknown) => error);

  await expect.poll(open).toMatchObject({
    code: 'NOT_READY',
    message: expect.stringContaining('the option founded (--founded) forbids a new one: start its members'),
  });
});

it('/readyz of such a founder says the same', async () => {
  using directory = temporaryDirectory();
  const [a = '', b = '', c = '', healthListen = ''] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const options = { ...valid, nodeId: 'a', listen: a, founders: { a, b, c }, dataDir: directory.path, healthListen };
  const waiting = new AbortController();
  const opening = Holdfast.open({ ...options, founded: true, signal: waiting.signal });
  const readiness = async (): Promise<string> => (await fetch(`http://${healthListen}/readyz`)).text();

  try {
    await expect.poll(readiness).toContain('the option founded (--founded) forbids a new one');
  } finally {
    waiting.abort();
    await opening.catch(() => undefined);
  }
});

it('a founder whose directory is in use is not told to share it, which a fleet forbids', async () => {
  using directory = temporaryDirectory();
  await using _other = await Holdfast.open({ dataDir: directory.path });
  const options = { ...valid, nodeId: 'a', listen: founders.a, dataDir: directory.path, dataDirTimeout: 0 };

  const locking = lockFor(checkJoiningOptions(options).node({ founds: true, members: founders }));

  await expect(locking).rejects.toThrow(/in use.*Give each process a directory of its own$/);
});
