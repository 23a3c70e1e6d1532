import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { withLock as withExpressLock } from '../../src/adapters/express.ts';
import { withLock } from '../../src/adapters/fetch.ts';
import { ConnectionError, type LockHandle, PermissionDeniedError } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { latch } from './latch.ts';
import { pausingWork, webStreamOf } from './lazy-work.ts';
import { processWarnings } from './warnings.ts';

const { provider, other, isHeld, waiting, lose, stateAfter } = handlerCluster();

type Handler = (handle: LockHandle, request: Request) => Response | Promise<Response>;

const request = (init?: RequestInit): Request => new Request('http://127.0.0.1/', init);

function serving(handler: Handler, options: { readonly timeout?: number; readonly cancelOnDisconnect?: boolean } = {}) {
  const name = freshName();
  const wrapped = withLock(provider(), { name, ...options }, handler);
  // A request follows its signal only until it is collected, and a server keeps it.
  const requests: Request[] = [];
  const call = (init?: RequestInit): Promise<Response> => {
    const sent = request(init);
    requests.push(sent);
    return wrapped(sent);
  };
  return { name, call };
}

async function* endlessChunks(): AsyncGenerator<Buffer> {
  for (;;) yield Buffer.from('a');
}

describe('the lock of a handler of the Fetch standard', () => {
  it('lasts until the body has ended, which keeps its status and headers', async () => {
    const work = pausingWork();
    const headers: [string, string][] = [
      ['set-cookie', 'a=1'],
      ['set-cookie', 'b=2'],
    ];
    const { name, call } = serving(() => new Response(webStreamOf(work.chunks()), { status: 201, headers }));
    const response = await call();
    const text = response.text();
    await work.paused;

    expect(await isHeld(name)).toBe(true);
    work.resume();
    expect([response.status, response.headers.getSetCookie(), await text]).toEqual([201, ['a=1', 'b=2'], 'ab']);
    expect(await isHeld(name)).toBe(false);
  });

  it.each(['cancels the body', 'aborts the request'])(
    'lasts until the work has stopped if the server %s',
    async (way) => {
      const [work, client] = [pausingWork(), new AbortController()];
      const { name, call } = serving(() => new Response(webStreamOf(work.chunks())));
      const reader = (await call({ signal: client.signal })).body?.getReader();
      await reader?.read();
      reader?.read().catch(() => undefined);
      await work.paused;
      if (way === 'cancels the body') void reader?.cancel();
      else client.abort();

      expect(await isHeld(name)).toBe(true);
      work.resume();
      expect(await isHeld(name)).toBe(false);
    },
  );

  it('ends if the body fails', async () => {
    const { name, call } = serving(
      () => new Response(new ReadableStream({ pull: () => Promise.reject(new Error('a bug')) })),
    );

    await expect((await call()).text()).rejects.toThrow('a bug');
    expect(await isHeld(name)).toBe(false);
  });

  it.each([
    new Response(null, { status: 204 }),
    new Response(null, { status: 304 }),
    Response.redirect('http://127.0.0.1/'),
  ])('ends at once without a body, and the response of status $status can be used again', async (response) => {
    const { name, call } = serving(() => response);

    expect(await call()).toBe(response);
    expect(await call()).toBe(response);
    expect(await isHeld(name)).toBe(false);
  });

  it('ends for HEAD, whose body nobody reads', async () => {
    const cancel = vi.fn();
    const { name, call } = serving(() => new Response(new ReadableStream({ cancel }), { headers: { etag: '"7"' } }));
    const response = await call({ method: 'HEAD' });

    expect([response.body, response.headers.get('etag')]).toEqual([null, '"7"']);
    await expect.poll(() => isHeld(name)).toBe(false);
    expect(cancel).toHaveBeenCalledOnce();
  });

  it.each<[string, () => Response, boolean]>([
    ['a stream, whose start may still work', () => new Response(new ReadableStream()), true],
    ['a stream of bytes', () => new Response(new ReadableStream({ type: 'bytes' })), true],
    ['JSON', () => Response.json('done'), false],
  ])('ends as a loss only if work can be left behind a cancelled body: %s', async (_what, answer, isAborted) => {
    const warnings = processWarnings();
    let signal: AbortSignal | undefined;
    const { name, call } = serving((handle) => {
      ({ signal } = handle);
      return answer();
    });
    await (await call()).body?.cancel();

    expect([await isHeld(name), signal?.aborted, warnings]).toEqual([false, isAborted, []]);
  });

  it.each([{ method: 'HEAD' }, { signal: AbortSignal.abort() }])(
    'ends without taking an item that nobody gets: %j',
    async (init) => {
      const pull = vi.fn();
      const { name, call } = serving(() => new Response(new ReadableStream({ pull }, { highWaterMark: 0 })));

      await call(init);

      await expect.poll(() => isHeld(name)).toBe(false);
      expect(pull).not.toHaveBeenCalled();
    },
  );

  const large = 'a'.repeat(20_000_000);
  describe.each<[string, () => Response, string]>([
    ['JSON', () => Response.json(7), '7'],
    ['a large text', () => new Response(large), large],
    ['a Blob', () => new Response(new Blob(['ab'])), 'ab'],
    ['a finished stream', () => new Response(ReadableStream.from([Buffer.from('a'), Buffer.from('b')])), 'ab'],
    [
      'a stream of many rows',
      () => new Response(ReadableStream.from(Array(2_000).fill(Buffer.from('a')))),
      'a'.repeat(2_000),
    ],
  ])('with %s as the body', (what, answer, text) => {
    it.each(what.includes('stream') ? ['GET'] : ['GET', 'HEAD'])(
      'is released without a reader, and a late one gets it all: %s',
      async (method) => {
        const begun = Promise.withResolvers<LockHandle>();
        const { call } = serving((handle) => {
          begun.resolve(handle);
          return answer();
        });
        fakeTimeouts();
        const response = await call({ method });
        await setImmediate();

        expect(await stateAfter(0, await begun.promise)).toBe('released');
        await vi.advanceTimersByTimeAsync(600_000);
        expect((await response.text()) === (method === 'GET' ? text : '')).toBe(true);
      },
    );
  });

  it.each(['text/plain', 'application/json'])('lasts for a body of %s that is streamed', async (type) => {
    const work = pausingWork();
    const { name, call } = serving(
      () => new Response(webStreamOf(work.chunks()), { headers: { 'content-type': type } }),
    );
    const response = await call();
    await setImmediate().then(() => setImmediate());

    expect(await isHeld(name)).toBe(true);
    work.resume();
    expect([await response.text(), await isHeld(name)]).toEqual(['ab', false]);
  });

  it('ends after 5 s without a reader, and a late reader gets an error', async () => {
    fakeTimeouts();
    const { name, call } = serving(() => new Response(new ReadableStream()));
    const response = await call();
    await vi.advanceTimersByTimeAsync(4_999);

    expect(await isHeld(name)).toBe(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(await isHeld(name)).toBe(false);
    await expect(response.text()).rejects.toThrow('not read in time');
  });

  it('ends five minutes after its reader has stopped reading, as in a pipe that a middleware has dropped', async () => {
    fakeTimeouts();
    const { name, call } = serving(() => new Response(webStreamOf(endlessChunks())));
    const reader = (await call()).body?.getReader();
    await vi.advanceTimersByTimeAsync(50_000);
    await reader?.read();
    await vi.advanceTimersByTimeAsync(299_999);

    expect(await isHeld(name)).toBe(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(await isHeld(name)).toBe(false);
    await expect(reader?.read()).rejects.toThrow('not read in time');
  });

  it('gives a reader the time for a large chunk at 30 kB/s, although it has taken the next one too', async () => {
    fakeTimeouts();
    const work = pausingWork();
    async function* chunks(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(30_000_000);
      yield* work.chunks();
    }
    const { name, call } = serving(() => new Response(webStreamOf(chunks())));
    const reader = (await call()).body?.getReader();
    expect([(await reader?.read())?.value.length, (await reader?.read())?.value.length]).toEqual([30_000_000, 1]);
    await vi.advanceTimersByTimeAsync(1_299_999);

    expect(await isHeld(name)).toBe(true);
    work.resume();
    await vi.advanceTimersByTimeAsync(1);
    await expect(reader?.read()).rejects.toThrow('not read in time');
  });

  it.each([
    ['a stream', undefined, 1],
    ['a byte stream', 'bytes', 16],
  ] as const)('stops reading ahead in %s', async (_what, type, mebibytes) => {
    let chunks = 0;
    const pull = (controller: { enqueue(chunk: Uint8Array): void }): void => {
      chunks += 1;
      controller.enqueue(new Uint8Array(65_536));
    };
    const source = (): ReadableStream => new ReadableStream(Object({ type, pull }), { highWaterMark: 0 });
    const response = await serving(() => new Response(source())).call();
    await setImmediate().then(() => setImmediate());

    expect(chunks).toBe(mebibytes * 16);
    await response.body?.cancel();
  });

  it('lasts however long its reader waits for the next chunk', async () => {
    fakeTimeouts();
    const work = pausingWork();
    const { name, call } = serving(() => new Response(webStreamOf(work.chunks())));
    const text = (await call()).text();
    await work.paused;
    await vi.advanceTimersByTimeAsync(600_000);

    expect(await isHeld(name)).toBe(true);
    work.resume();
    expect(await text).toBe('ab');
  });

  it('ends 10 s after a cancellation that never ends, as that of a clone', async () => {
    fakeTimeouts();
    const cached = new Response(new ReadableStream());
    const { name, call } = serving(() => cached.clone());
    await call({ method: 'HEAD' });
    await setImmediate().then(() => setImmediate());
    await vi.advanceTimersByTimeAsync(9_999);

    expect(await isHeld(name)).toBe(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(await isHeld(name)).toBe(false);
  });

  const thrown = new Error('a bug');
  const used = new Response('once');
  used.body?.getReader();
  it.each<[string, Handler, string]>([
    [
      'throws synchronously',
      () => {
        throw thrown;
      },
      'a bug',
    ],
    ['returns a response for the second time', () => used, 'a new Response for each request'],
    ['returns no response', () => undefined as never, 'must return a Response, not undefined'],
  ])('ends if it %s, and the call rejects', async (_what, handler, message) => {
    const { name, call } = serving(handler);

    await expect(call()).rejects.toThrow(message);
    expect(await isHeld(name)).toBe(false);
  });
});

describe('a lost lock', () => {
  it.each<[string, (handle: LockHandle) => Response]>([
    ['returns a body', () => Response.json('done', { status: 201 })],
    ['returns no body', () => new Response(null, { status: 204 })],
    [
      'throws the loss',
      (handle) => {
        throw handle.signal.reason;
      },
    ],
  ])('gives a neutral 500 and is reported once if the handler then %s', async (_what, answer) => {
    const warnings = processWarnings();
    const response = await serving((handle) => lose(handle).then(() => answer(handle))).call();

    expect([response.status, await response.text()]).toEqual([500, 'Internal Server Error']);
    await expect.poll(() => warnings).toEqual([expect.stringMatching(/lost while its handler ran.*operator-ann/)]);
  });

  it('gives 500 if the handler then throws something else, which Next.js would turn into a redirect', async () => {
    const warnings = processWarnings();
    const redirect = () => Promise.reject(new Error('NEXT_REDIRECT'));

    expect((await serving((handle) => lose(handle).then(redirect)).call()).status).toBe(500);
    await expect.poll(() => warnings).toContainEqual(expect.stringContaining('NEXT_REDIRECT'));
  });

  it('begins no work behind the body', async () => {
    processWarnings();
    const pull = vi.fn();
    const answer = () => new Response(new ReadableStream({ pull }, { highWaterMark: 0 }));

    expect((await serving((handle) => lose(handle).then(answer)).call()).status).toBe(500);
    await setImmediate();
    expect(pull).not.toHaveBeenCalled();
  });

  it('is reported if the body has begun, which goes on', async () => {
    const warnings = processWarnings();
    async function* chunks(handle: LockHandle): AsyncGenerator<Buffer> {
      yield Buffer.from('a');
      await lose(handle);
      yield Buffer.from('b');
    }
    const response = await serving((handle) => new Response(webStreamOf(chunks(handle)))).call();

    expect(await response.text()).toBe('ab');
    await expect.poll(() => warnings).toEqual([expect.stringContaining('lost while its handler ran')]);
  });
});

describe('a request that does not get its lock', () => {
  const never = (): Response => new Response('ran');

  it('gets 503, which does not name the holder', async () => {
    const { name, call } = serving(never, { timeout: 0 });
    await using _held = await other().acquireLock(name);
    const response = await call();

    expect([response.status, await response.text()]).toEqual([503, 'Service Unavailable']);
  });

  it.each([true, false])(
    'leaves the queue with its client only with cancelOnDisconnect: %s',
    async (cancelOnDisconnect) => {
      const client = new AbortController();
      const { name, call } = serving(never, { cancelOnDisconnect });
      const held = await other().acquireLock(name);
      const answer = call({ signal: client.signal });
      await expect.poll(() => waiting(name)).toBe(1);
      client.abort();
      await held.release();

      expect((await answer).status).toBe(cancelOnDisconnect ? 503 : 200);
      expect(await isHeld(name)).toBe(false);
    },
  );

  it('gets 400 if a parameter makes an invalid name', async () => {
    const wrapped = withLock<[Request, object]>(provider, 'orders/:id', never);

    expect((await wrapped(request(), { params: Promise.resolve({ id: '\0' }) })).status).toBe(400);
  });

  it.each([
    [new ConnectionError('no node answers'), 503, 0],
    [new PermissionDeniedError('no rule allows it'), 500, 1],
  ])(
    'is answered if the provider cannot be opened, and only a lasting cause is a warning: %s',
    async (error, status, count) => {
      const warnings = processWarnings();
      const wrapped = withLock<[Request]>(() => Promise.reject(error), 'x', never);

      expect([(await wrapped(request())).status, warnings.length]).toEqual([status, count]);
    },
  );
});

it('an error of Holdfast that a handler throws has a neutral message, and its class', async () => {
  await using held = await other().acquireLock(freshName());
  const { call } = serving(() =>
    provider()
      .acquireLock(held.name, { timeout: 0 })
      .then(() => new Response()),
  );

  await expect(call()).rejects.toMatchObject({ code: 'TIMEOUT', message: 'Internal Server Error' });
});

it('each request keeps its own async context, also if another one has passed the lock on to it', async () => {
  const done = latch();
  const { name, call } = serving(async (handle) => {
    await done.opened;
    return Response.json((await provider().inspect(handle.name)).holders[0]?.owner);
  });
  const owners = ['one', 'two'].map((owner) =>
    provider().withOwner(owner, () => call().then((response) => response.json())),
  );
  await expect.poll(() => waiting(name)).toBe(1);
  done.open();

  expect(await Promise.all(owners)).toEqual(['one', 'two']);
});

describe.each([
  ['express', withExpressLock],
  ['fetch', withLock],
])('withLock of holdfast/%s', (_entry, wrap) => {
  const handler = (): Response => new Response();

  it.each<[string, () => readonly unknown[]]>([
    ['not a promise: await it', () => [Promise.resolve(provider()), 'x', handler]],
    ['needs a node or client', () => ['x', handler]],
    ['must be a lock name, or an object', () => [provider(), () => 'x', handler]],
    ['must be a lock name, or an object', () => [provider(), null, handler]],
    ['must be the handler', () => [provider(), 'x', { timeout: 1 }, handler]],
    ['name', () => [provider(), '', handler]],
    ['name', () => [provider(), { name: 7 }, handler]],
    ['timeout must be', () => [provider(), { name: 'x', timeout: -1 }, handler]],
    ['unknown option "ttl"', () => [provider(), { name: 'x', ttl: 1 }, handler]],
    ['cancelOnDisconnect must be', () => [provider(), { name: 'x', cancelOnDisconnect: 1 }, handler]],
    ['neither owner nor reentrant', () => [provider(), { name: 'x', owner: 'all' }, handler]],
    ['neither owner nor reentrant', () => [provider(), { name: 'x', reentrant: true }, handler]],
  ])('refuses invalid arguments at once, case %#: %s', (message, args) => {
    expect(() => Reflect.apply(wrap, undefined, args())).toThrow(message);
  });
});

it('a handler of holdfast/fetch that gets no Request names the other entry', async () => {
  const wrapped = withLock<[object]>(provider(), 'x', () => new Response());

  await expect(wrapped({ method: 'GET' })).rejects.toThrow('use holdfast/express');
});
