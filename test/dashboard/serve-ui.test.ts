import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveUi } from '../../src/dashboard/index.ts';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { closeAll, closeAtEnd, send, startCluster, withSecretOf } from './site.ts';

afterAll(closeAll);

const token = 'correct-horse-battery';
const locksAt = (url: string): string => new URL('api/locks', url).href;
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

describe('without a token', () => {
  it('makes a new secret, and puts it into the fragment of its address', async () => {
    await using one = await serveUi(node, { listen: '127.0.0.1:0' });
    await using other = await serveUi(node, { listen: '127.0.0.1:0' });

    expect(one.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#token=[\w-]{43}$/);
    expect((await send(locksAt(one.url), { headers: withSecretOf(one.url) })).status).toBe(200);
    expect((await send(locksAt(one.url), { headers: withSecretOf(other.url) })).status).toBe(401);
  });

  it('shows a stranger nothing, and changes nothing for one', async () => {
    await using server = await serveUi(node, { listen: '127.0.0.1:0', operate: true });
    await using handle = await node.acquireLock('payroll');
    const { origin } = new URL(server.url);
    const body = JSON.stringify({ name: 'payroll', token: handle.fencingToken, actor: 'anyone', reason: 'test' });
    const change = { method: 'POST', headers: { origin, 'content-type': 'application/json' }, body };
    const questions = ['overview', 'locks', 'lock?name=payroll', 'sessions', 'session-locks?session=1'];

    const answers = await Promise.all([
      ...questions.map((question) => send(`${origin}/api/${question}`)),
      ...['release', 'ask', 'close-session'].map((operation) => send(`${origin}/operate/${operation}`, change)),
    ]);

    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([401]));
    expect(await handle.verify()).toBe(true);
  });
});

describe('with a token', () => {
  it('answers only with the token as password', async () => {
    await using server = await serveUi(node, { listen: '127.0.0.1:0', token });

    const refused = await Promise.all(
      [{}, basic(''), basic(`${token}x`), { authorization: `Bearer ${token}` }].map((headers) =>
        send(locksAt(server.url), { headers }),
      ),
    );

    expect(refused.map(({ status }) => status)).toEqual([401, 401, 401, 401]);
    expect((await send(locksAt(server.url), { headers: basic(token) })).status).toBe(200);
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
  'any address of 127.0.0.0/8 opens under its own name, and under no other',
  async () => {
    await using server = await serveUi(node, { listen: '127.0.0.2:0' });

    expect((await send(server.url)).status).toBe(200);
    expect((await send(server.url, { headers: { host: '127.0.0.3' } })).status).toBe(421);
  },
);

describe('options', () => {
  it.each([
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
