import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { uiHandler } from '../../src/dashboard/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { pollMsMax } from '../support/waiting.ts';
import { type Answer, ask, closeAll, post, send, serve, startCluster } from './site.ts';

afterAll(closeAll);

const by = { actor: 'ops', reason: 'a test' };
const errorOf = ({ text }: Answer): string => JSON.parse(text).error;

let cluster: TestCluster;
let readOnly: string;
let operating: string;

beforeAll(async () => {
  cluster = await startCluster(1);
  readOnly = await serve(uiHandler(cluster.node('a'), { hosts: [] }));
  operating = await serve(uiHandler(cluster.node('a'), { operate: true, hosts: ['ops.example.org'] }));
});

it('without hosts, a handler answers everything with 403, and warns that hosts stands for a login', async () => {
  using emit = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const handle = await cluster.node('a').acquireLock('payroll');
  const base = await serve(uiHandler(cluster.node('a'), { operate: true, hosts: undefined }));

  const answers = await Promise.all([
    ...['', 'main.js', 'api/locks', 'api/overview'].map((path) => send(`${base}/${path}`)),
    post(base, 'release', { name: 'payroll', token: handle.fencingToken, ...by }),
  ]);

  const text = expect.stringMatching(/^Passing hosts to uiHandler states that it is behind your login\./);
  expect(answers.map((answer) => [answer.status, errorOf(answer)])).toEqual(Array(5).fill([403, text]));
  expect(emit.mock.calls).toEqual([[text, { type: 'HoldfastWarning' }]]);
  expect(handle.isHeld).toBe(true);
});

describe('a request for another host', () => {
  it.each(['evil.example', 'evil.example:80', 'localhost.evil.example', '127.0.0.1.evil.example', '[::2]'])(
    'is refused: %j',
    async (host) => {
      const answer = await send(`${readOnly}/api/locks`, { headers: { host } });

      expect(answer.status).toBe(421);
      expect(errorOf(answer)).toContain('this page is served for localhost, 127.0.0.1, [::1]');
    },
  );

  it.each(['localhost', 'LOCALHOST:7500', '127.0.0.1:1', '[::1]:7500', 'ops.example.org'])(
    'is answered if the host is known: %s',
    async (host) => {
      expect((await send(`${operating}/api/locks`, { headers: { host } })).status).toBe(200);
    },
  );
});

describe('a mutating request', () => {
  const json = { 'content-type': 'application/json' };
  const change = async (headers: Readonly<Record<string, string>>, method = 'POST') => {
    const handle = await cluster.node('a').acquireLock('guarded');
    const body = JSON.stringify({ name: 'guarded', token: handle.fencingToken, ...by });
    const answer = await send(`${operating}/operate/release`, { method, headers, body });
    const { isHeld } = handle;
    await handle.release().catch(() => undefined);
    return { status: answer.status, isHeld };
  };

  it('is accepted from the origin of the page', async () => {
    expect(await change({ ...json, origin: operating })).toEqual({ status: 200, isHeld: false });
  });

  it.each([
    ['comes from another origin', { ...json, origin: 'http://evil.example' }, 403],
    ['comes from another port', { ...json, origin: 'http://127.0.0.1:1' }, 403],
    ['comes from a sandbox', { ...json, origin: 'null' }, 403],
    ['names no origin', json, 403],
    ['is a form', { 'content-type': 'application/x-www-form-urlencoded' }, 415],
    ['is plain text', { 'content-type': 'text/plain' }, 415],
  ])('is refused if it %s', async (_why, headers, status) => {
    expect(await change(headers)).toEqual({ status, isHeld: true });
  });

  it('is refused if the browser marks it as cross-site', async () => {
    const headers = { ...json, origin: operating, 'sec-fetch-site': 'cross-site' };

    expect(await change(headers)).toEqual({ status: 403, isHeld: true });
  });

  it('is refused unless it is a POST request', async () => {
    expect(await change({ ...json, origin: operating }, 'PUT')).toEqual({ status: 405, isHeld: true });
  });

  it('is refused on a page that is read-only', async () => {
    const answer = await post(readOnly, 'release', { name: 'guarded', token: 1, ...by });

    expect(answer.status).toBe(403);
    expect(errorOf(answer)).toContain('{ operate: true }');
  });

  it.each([
    ['has no reason', { name: 'x', token: 1, actor: 'ops' }, 400, 'the text "reason" is missing'],
    ['has an empty actor', { name: 'x', token: 1, actor: '', reason: '' }, 400, 'actor must be'],
    ['has spaces as its reason', { name: 'x', token: 1, actor: 'ops', reason: '  ' }, 400, 'reason must be more'],
    [
      'has a long actor',
      { name: 'x', token: 1, ...by, actor: 'ж'.repeat(256) },
      400,
      'your name is too long: 512 bytes',
    ],
    ['has a long reason', { name: 'x', token: 1, ...by, reason: 'ж'.repeat(257) }, 400, 'the reason is too long'],
    ['has no token', { name: 'x', ...by }, 400, 'the number "token" is missing'],
    ['is a list', [], 400, 'expected a JSON object'],
    ['is too large', { name: 'x'.repeat(20_000), token: 1, ...by }, 413, 'too large'],
  ])('is refused if it %s', async (_why, body, status, text) => {
    const answer = await post(operating, 'release', body);

    expect(answer.status).toBe(status);
    expect(errorOf(answer)).toContain(text);
  });
});

describe('an operator', () => {
  it('releases only the hold that was shown', async () => {
    const former = await cluster.node('a').acquireLock('moved');
    const token = former.fencingToken;
    await former.release();
    const handle = await cluster.node('a').acquireLock('moved');

    const { text } = await post(operating, 'release', { name: 'moved', token, ...by });

    expect(JSON.parse(text).text).toBe('This hold had already ended. Nothing has changed.');
    expect(handle.isHeld).toBe(true);
  });

  it('asks a holder to release', async () => {
    const handle = await cluster.client('asked').acquireLock('asked');
    const request = new Promise((resolve) => handle.on('revokeRequested', resolve));

    await post(operating, 'ask', { name: 'asked', token: handle.fencingToken, ...by });

    expect(await request).toMatchObject(by);
  });

  it('is told that a lease has no process to ask', async () => {
    const lease = await cluster.node('a').createLease('leased', 'order-1').tryAcquire({ ttl: 60_000 });

    const { text } = await post(operating, 'ask', { name: 'leased', token: lease?.fencingToken, ...by });

    expect(JSON.parse(text).text).toBe('This hold has no process that could be asked. Nothing has changed.');
  });

  it('sees which locks a session holds, and who waits for them', async () => {
    const client = cluster.client('busy');
    await client.acquireLock('a lock of busy');
    await client.acquireLock('contended');
    cluster
      .client('waiting')
      .acquireLock('contended')
      .catch(() => undefined);
    const node = cluster.node('a');
    await vi.waitFor(async () => expect((await node.inspect('contended')).waiting).toBe(1), pollMsMax);
    const { holders } = await node.inspect('contended');

    const locks = await ask(operating, 'session-locks', { session: String(holders[0]?.session) });

    expect(locks).toEqual({
      total: 2,
      locks: [
        { name: 'a lock of busy', waiting: 0, sticky: false },
        { name: 'contended', waiting: 1, sticky: false },
      ],
    });
  });

  it('closes a session', async () => {
    const handle = await cluster.client('closed').acquireLock('closed');
    const lost = new Promise((resolve) => handle.on('lost', resolve));
    const { holders } = await cluster.node('a').inspect('closed');

    await post(operating, 'close-session', { session: holders[0]?.session, ...by });

    expect(await lost).toMatchObject({ reason: 'forced', by });
  });
});
