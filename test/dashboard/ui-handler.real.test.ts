import { connect, createServer } from 'node:http2';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { LockDetails, LockPage, Overview, SessionPage } from '../../src/dashboard/answers.ts';
import { uiHandler } from '../../src/dashboard/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { pollMsMax } from '../support/waiting.ts';
import { ask, closeAll, closeAtEnd, send, serve, startCluster } from './site.ts';

afterAll(closeAll);

const names = [
  '<script>alert(1)</script>',
  '__proto__',
  'constructor',
  '=1+1',
  'invoice\u202e7811',
  'x'.repeat(512),
  '../../etc/passwd',
  'a%00b',
  '/',
  '*',
  'é',
  'e\u0301',
  'trailing ',
];

const polling = { timeout: pollMsMax, interval: 50 };

let cluster: TestCluster;
let base: string;

beforeAll(async () => {
  cluster = await startCluster();
  base = await serve(uiHandler(cluster.node('a'), { hosts: [] }));
});

describe('the page', () => {
  it.each(['/', '/locks/', '/deep/below/', '/admin/api/', '/operate/', '/api/locks/'])(
    'is served at %s, with its files beside it',
    async (path) => {
      const [page, style, script] = await Promise.all(
        ['', 'style.css', 'main.js'].map((file) => send(`${base}${path}${file}`)),
      );

      expect([page?.status, style?.status, script?.status]).toEqual([200, 200, 200]);
      expect(page?.headers['content-type']).toBe('text/html; charset=utf-8');
      expect(page?.text).toContain('src="main.js"');
      expect(page?.text).not.toMatch(/<style|<script>| on\w+=| style=|https?:/);
    },
  );

  it.each(['/locks', '/ops/holdfast.ui', '/api/locks', '/operate/locks', '/admin/api'])(
    'is found by a browser at %s, without the trailing slash',
    async (path) => {
      const { status, headers } = await send(`${base}${path}`, { headers: { accept: 'text/html,*/*' } });

      expect([status, new URL(headers.location ?? '', `${base}${path}`).pathname]).toEqual([302, `${path}/`]);
    },
  );

  it('allows only its own scripts and styles, and forbids framing', async () => {
    const { headers } = await send(`${base}/`);

    expect(headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self'; style-src 'self';/);
    expect(headers['content-security-policy']).not.toContain('unsafe');
    expect(headers).toMatchObject({ 'x-frame-options': 'DENY', 'x-content-type-options': 'nosniff' });
  });

  it.each(['/api/nothing', '/operate/nothing'])('has no %s', async (path) => {
    const { status, text } = await send(`${base}${path}`);

    expect(status).toBeGreaterThanOrEqual(404);
    expect(JSON.parse(text)).toHaveProperty('error');
  });
});

describe('a lock with any name', () => {
  beforeAll(async () => {
    for (const name of names) await cluster.node('b').acquireLock(name, { metadata: `of ${name}` });
  });

  it('is listed and can be looked up', async () => {
    await vi.waitFor(async () => {
      const { locks } = await ask<LockPage>(base, 'locks');
      expect(new Set(locks.map(({ name }) => name))).toEqual(new Set(names));
    }, polling);
    for (const name of names) {
      const lock = await ask<LockDetails>(base, 'lock', { name });
      expect(lock).toMatchObject({ name, kind: 'exclusive', holders: [{ label: 'b', metadata: `of ${name}` }] });
    }
  });

  it('is found by a prefix of its name', async () => {
    const { locks } = await ask<LockPage>(base, 'locks', { prefix: '<script' });

    expect(locks.map(({ name }) => name)).toEqual(['<script>alert(1)</script>']);
  });

  it('is refused with the reason if the name is invalid', async () => {
    const { status, text } = await send(`${base}/api/lock?name=a%00b`);

    expect(status).toBe(400);
    expect(JSON.parse(text).error).toContain('control character');
  });
});

it('HTTP/2 works too', async () => {
  const handler = uiHandler(cluster.node('a'), { hosts: [] });
  const server = createServer((request, response) => Reflect.apply(handler, undefined, [request, response]));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closeAtEnd(() => new Promise((resolve) => void server.close(() => resolve())));
  const address = server.address();
  const session = connect(`http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`);
  closeAtEnd(async () => session.destroy());

  const statusOf = (authority: string) =>
    new Promise((resolve, reject) => {
      const stream = session.request({ ':path': '/api/locks', ':authority': authority });
      stream.on('response', (headers) => resolve(headers[':status'])).on('error', reject);
      stream.resume();
    });

  expect([await statusOf('localhost'), await statusOf('evil.example')]).toEqual([200, 421]);
});

it('locks come in pages of 100', async () => {
  const node = cluster.node('c');
  await Promise.all(Array.from({ length: 130 }, (_, at) => node.acquireLock(`page/${String(at).padStart(3, '0')}`)));

  // Node a answers from its own table, which may be a moment older.
  await vi.waitFor(
    async () => expect((await ask<LockDetails>(base, 'lock', { name: 'page/129' })).holding).toBe(1),
    pollMsMax,
  );
  const first = await ask<LockPage>(base, 'locks', { prefix: 'page/' });
  const second = await ask<LockPage>(base, 'locks', { prefix: 'page/', after: first.locks.at(-1)?.name ?? '' });

  expect([first.locks.length, first.hasMore, second.locks.length, second.hasMore]).toEqual([100, true, 30, false]);
});

it('a long wait is shown with its cause and the chain of owners', async () => {
  const [first, second, third] = ['billing', 'stock', 'reports'].map((name) => cluster.client(name));
  await second?.withOwner('order/9', () => second.acquireLock('stock'));
  await first?.withOwner('order/7', () => first.acquireLock('ledger'));
  const waiting = [
    first?.withOwner('order/7', () => first.acquireLock('stock')),
    third?.withOwner('order/8', () => third.acquireLock('ledger')),
  ];
  for (const wait of waiting) wait?.catch(() => undefined);

  const ledger = await vi.waitFor(async () => {
    const { waits } = await ask<Overview>(base, 'overview');
    const found = waits.find(({ name }) => name === 'ledger');
    expect(found).toBeDefined();
    return found;
  }, polling);

  expect(ledger).toMatchObject({
    waiting: 1,
    waiter: { label: 'reports', owner: 'order/8' },
    holders: [{ label: 'billing', owner: 'order/7', ttlMs: 10_000 }],
    chain: {
      steps: [{ lock: 'ledger' }, { lock: 'stock', blocker: { holder: { owner: 'order/9' } } }],
      end: { kind: 'blocker' },
    },
  });
});

it('many readers that wait for nothing end a chain', async () => {
  for (const name of ['r1', 'r2', 'r3', 'r4']) {
    const reader = cluster.client(name);
    await reader.withOwner(name, () => reader.acquireReadLock('catalogue'));
  }
  cluster
    .client('writer')
    .acquireWriteLock('catalogue')
    .catch(() => undefined);

  await expect
    .poll(async () => (await ask<Overview>(base, 'overview')).waits.find(({ name }) => name === 'catalogue'))
    .toMatchObject({ holding: 4, chain: { steps: [{ blocker: { holding: 4 } }], end: { kind: 'blocker' } } });
});

describe('a chain of owners in one session', () => {
  /** Each owner holds one lock, and waits for that of the next. Returns the shown waits once the first is among them. */
  async function waitsInChainOf(count: number): Promise<Overview['waits']> {
    const own = await startCluster();
    const site = await serve(uiHandler(own.node('a'), { hosts: [] }));
    const client = own.client('shop');
    const acquire = (owner: number, lock: number) =>
      client.withOwner(`o${owner}`, () => client.acquireLock(`l${lock}`));
    for (let at = 0; at <= count; at += 1) await acquire(at, at);
    for (let at = 0; at < count; at += 1) acquire(at, at + 1).catch(() => undefined);
    return await vi.waitFor(async () => {
      const { waits } = await ask<Overview>(site, 'overview');
      expect(waits).toHaveLength(Math.min(count, 10));
      return waits;
    }, polling);
  }

  it('is followed from each of its locks, and loses its middle if it is long', async () => {
    const waits = await waitsInChainOf(8);

    expect(
      waits
        .map(({ name, chain }) => `${name}: ${chain.steps.map(({ lock }) => lock).join(' ')}, ${chain.skipped} skipped`)
        .sort()
        .slice(0, 2),
    ).toEqual(['l1: l1 l2 l3 l6 l7 l8, 2 skipped', 'l2: l2 l3 l4 l5 l6 l7 l8, 0 skipped']);
    expect(waits.filter(({ chain }) => chain.end.kind !== 'blocker')).toEqual([]);
  });

  it('does not look complete if there are too many waits to follow it', async () => {
    const waits = await waitsInChainOf(100);

    expect(waits.filter(({ chain }) => chain.end.kind !== 'cut' && chain.steps.at(-1)?.lock !== 'l100')).toEqual([]);
  });
});

it('a wait for a free lock is explained by the other locks that its first waiter requested', async () => {
  const node = cluster.node('b');
  await node.acquireLock('account/1');
  const both = cluster.client('transfer').acquireAll([{ lock: 'account/1' }, { lock: 'account/2' }]);
  both.catch(() => undefined);

  await vi.waitFor(async () => {
    const { waits } = await ask<Overview>(base, 'overview');
    const free = waits.find(({ name }) => name === 'account/2');
    expect(free).toMatchObject({
      holding: 0,
      waiter: { label: 'transfer' },
      chain: { steps: [{ lock: 'account/1' }] },
    });
  }, polling);
});

it('contended locks are counted, and a forced release is an incident', async () => {
  const node = cluster.node('b');
  const handle = await node.acquireLock('contended');
  const next = [node.acquireLock('contended'), cluster.node('c').acquireLock('contended')];
  await vi.waitFor(async () => expect((await node.inspect('contended')).waiting).toBe(2), polling);
  await node.forceRelease('contended', { actor: '<b>ops</b>', reason: 'it hangs' });
  await (await Promise.any(next)).release();
  await Promise.all(next);

  await vi.waitFor(async () => {
    const { contention, incidents } = await ask<Overview>(base, 'overview');
    expect(contention.locks).toContainEqual({ name: 'contended', queued: 2, cancelled: 0 });
    expect(incidents[0]?.text).toEqual([
      { name: '<b>ops</b>' },
      ' released ',
      { lock: 'contended' },
      ' of ',
      { name: expect.stringMatching(/^b \(session \d+\)$/) },
      ' by force',
      ': ',
      { name: 'it hangs' },
    ]);
  }, polling);
  expect(handle.isHeld).toBe(false);
  const { events } = await ask<LockDetails>(base, 'lock', { name: 'contended' });
  expect(events.length).toBeGreaterThan(5);
});

it('locks with waiters are listed in pages, without those whose names they begin', async () => {
  const [holder, waiter] = [cluster.client('holder'), cluster.client('waiter')];
  const awaited = Array.from({ length: 102 }, (_, at) => `busy/${String(at).padStart(3, '0')}`);
  const handles = await Promise.all([...awaited, 'busy/', 'busy/000/x'].map((name) => holder.acquireLock(name)));
  const waits = awaited.map((name) => waiter.acquireLock(name).then((handle) => handle.release()));
  const page = async (after: string): Promise<readonly [readonly string[], boolean]> => {
    const { locks, hasMore } = await ask<LockPage>(base, 'locks', { prefix: 'busy/', waiting: '1', after });
    return [locks.map(({ name }) => name), hasMore];
  };

  await expect.poll(() => page('busy/099')).toEqual([awaited.slice(100), false]);
  expect(await page('')).toEqual([awaited.slice(0, 100), true]);
  await Promise.all([...handles.map((handle) => handle.release()), ...waits]);
  await expect.poll(() => page('')).toEqual([[], false]);
});

it('the page of a lock says that older events are left out', async () => {
  for (let count = 0; count < 26; count += 1) await (await cluster.node('a').acquireLock('eventful')).release();

  await expect
    .poll(() => ask<LockDetails>(base, 'lock', { name: 'eventful' }))
    .toMatchObject({ events: { length: 50 }, hasMoreEvents: true });
});

it('sessions are found by label', async () => {
  await cluster.client('mailer-1').acquireLock('mail');

  // The dashboard may have read the sessions after this one was opened, and before its grant.
  await vi.waitFor(async () => {
    const { matching, sessions } = await ask<SessionPage>(base, 'sessions', { search: 'MAILER' });
    expect([matching, sessions]).toMatchObject([1, [{ label: 'mailer-1', node: null, holds: 1, waiters: 0 }]]);
  }, polling);
});

it('a client that may not inspect is told so, and shows no quiet cluster', async () => {
  await using guarded = await InProcessCluster.start({
    node: { auth: { rules: [{ who: '*', acquire: ['*'] }] }, insecure: true },
  });
  const client = await guarded.connect();

  const { status, text } = await send(`${await serve(uiHandler(client, { hosts: [] }))}/api/overview`);

  expect([status, text]).toEqual([403, expect.stringContaining('may not inspect')]);
});

it('wrong arguments are refused at once', () => {
  const node = cluster.node('a');
  const call = (provider: unknown, options?: unknown) => () => Reflect.apply(uiHandler, undefined, [provider, options]);

  expect(call({})).toThrow('uiHandler(provider): expected a node from Holdfast.open()');
  expect(call(node, { operate: 1 })).toThrow('uiHandler({ operate }) must be true or false');
  expect(call(node, { hosts: 'ops' })).toThrow('hosts must be an array of names');
  expect(call(node, { hosts: ['http://ops'] })).toThrow('without scheme and port');
  expect(call(node, { host: [] })).toThrow('unknown option "host"');
});

describe('a lock that was lost and is free now', () => {
  it('is found by the search and on its own page, with holder and cause', async () => {
    await cluster.client('loser').acquireLock('gone/1');
    await cluster.node('a').forceRelease('gone/1', { actor: 'ann', reason: 'stuck' });

    const page = await ask<LockPage>(base, 'locks', { prefix: 'gone/' });
    const lock = await ask<LockDetails>(base, 'lock', { name: 'gone/1' });

    const latest = [{ name: 'gone/1', label: 'loser', why: '"ann" released it by force: "stuck"' }];
    expect(page).toMatchObject({ locks: [], losses: { latest, count: 1, since: expect.any(Number) } });
    expect(lock).toMatchObject({ kind: null, losses: page.losses });
  });
});

describe('partitions', () => {
  it('are described without their encoding, also to a semaphore that asks for their name', async () => {
    const stop = new AbortController();
    const own = (_: unknown, ended: AbortSignal) => new Promise((resolve) => ended.addEventListener('abort', resolve));
    const running = cluster.node('a').createPartitions('shards', 2).run({ own, signal: stop.signal });

    await vi.waitFor(async () => {
      const lock = await ask<LockDetails>(base, 'lock', { name: 'shards' });
      expect(lock).toMatchObject({ partitions: '2 partitions', holders: [{ mode: 'worker', metadata: null }] });
    }, polling);
    await expect(cluster.node('b').acquireSemaphore('shards', 2)).rejects.toThrow(
      '"shards" is in use for 2 partitions',
    );
    stop.abort();
    await running.catch(() => undefined);
  });
});
