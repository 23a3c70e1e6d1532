import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveUi } from '../../src/dashboard/index.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { closeAll, closeAtEnd, send, startCluster } from './site.ts';

afterAll(closeAll);

const token = 'correct-horse-battery';
const basic = (password: string) => ({ authorization: `Basic ${Buffer.from(`me:${password}`).toString('base64')}` });

let node: HoldfastNode;

beforeAll(async () => {
  node = (await startCluster(1)).node('a');
});

it('serves the page on loopback until it is closed', async () => {
  const { url, close } = await serveUi(node, { listen: '127.0.0.1:0' });

  expect((await send(url)).status).toBe(200);
  await close();
  await expect(send(url)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  expect(node.status().role).toBe('leader');
});

it('lets a client that takes its port for a node find its mistake', async () => {
  await using server = await serveUi(node, { listen: '127.0.0.1:0' });

  const connect = () => Holdfast.connect({ endpoints: [new URL(server.url).host], readyTimeout: 2_000 }).catch(String);

  // On a busy machine, an attempt can end before the answer.
  await expect.poll(connect).toContain('this port speaks HTTP');
});

describe('with a token', () => {
  it('answers only with the token as password', async () => {
    const server = await serveUi(node, { listen: '127.0.0.1:0', token });
    closeAtEnd(() => server.close());

    const refused = await Promise.all(
      [{}, basic(''), basic(`${token}x`), { authorization: `Bearer ${token}` }].map((headers) =>
        send(server.url, { headers }),
      ),
    );

    expect(refused.map(({ status }) => status)).toEqual([401, 401, 401, 401]);
    expect(refused[0]?.headers['www-authenticate']).toContain('Basic');
    expect((await send(server.url, { headers: basic(token) })).status).toBe(200);
  });

  it.each([
    ['opens under any name', { token }, 200],
    ['opens only under the names of hosts, if that is given', { token, hosts: ['ops.example.org'] }, 421],
  ])('%s', async (_claim, options, status) => {
    await using server = await serveUi(node, { listen: '127.0.0.1:0', ...options });

    const answer = await send(server.url, { headers: { ...basic(token), host: 'locks.example.org' } });

    expect(answer.status).toBe(status);
  });
});

it('without a token, a foreign name is refused', async () => {
  await using server = await serveUi(node, { listen: '127.0.0.1:0' });

  expect((await send(server.url, { headers: { host: 'locks.example.org' } })).status).toBe(421);
});

it.runIf(process.platform === 'linux')(
  'any address of 127.0.0.0/8 needs no token, and no other name opens it',
  async () => {
    await using server = await serveUi(node, { listen: '127.0.0.2:0' });

    expect((await send(server.url)).status).toBe(200);
    expect((await send(server.url, { headers: { host: '127.0.0.3' } })).status).toBe(421);
  },
);

describe('options', () => {
  it.each([
    [{ listen: '0.0.0.0:7500' }, 'so the option "token" is needed'],
    [{ listen: '10.0.0.1:7500' }, 'so the option "token" is needed'],
    [{ listen: 'localhost.:7500' }, 'so the option "token" is needed'],
    [{ listen: '127.0.0.1.example:7500' }, 'so the option "token" is needed'],
    [{ listen: '7500' }, 'expected host:port'],
    [{ listen: '127.0.0.1:70000' }, 'at most 65535'],
    [{ listen: '127.0.0.1:0', token: 'short' }, 'expected 16 to 256'],
    [{}, 'expected host:port'],
    [{ listen: '127.0.0.1:0', port: 1 }, 'unknown option "port"'],
  ])('%j are refused before a port is opened', async (options, message) => {
    await expect(Reflect.apply(serveUi, undefined, [node, options])).rejects.toThrow(message);
  });

  it('with a port in use throw the system error', async () => {
    const server = await serveUi(node, { listen: '127.0.0.1:0' });
    closeAtEnd(() => server.close());

    await expect(serveUi(node, { listen: new URL(server.url).host })).rejects.toMatchObject({ code: 'EADDRINUSE' });
  });
});
