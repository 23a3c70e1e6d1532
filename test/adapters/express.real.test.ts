import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type HandlerLock, withLock } from '../../src/adapters/express.ts';
import { type LockHandle, TimeoutError } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { type ExpressResponse, expressApplication, type Next } from './express-application.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { latch } from './latch.ts';
import { pausingWork } from './lazy-work.ts';
import { processWarnings } from './warnings.ts';

const { provider, other, isHeld, waiting, lose, stateAfter } = handlerCluster();

type Handler = (handle: LockHandle, response: ExpressResponse, next: Next) => unknown;
type Options = Partial<HandlerLock<[IncomingMessage, ExpressResponse]>>;

/** A locked route between a middleware and a later route. */
async function serving(handler: Handler, options: Options = {}) {
  const { app, url, port, close } = await expressApplication();
  onTestFinished(close);
  const name = freshName();
  const responses: ExpressResponse[] = [];
  const errors: unknown[] = [];
  const begun = latch();
  app.get(
    '/{:id}',
    (_request, response, next) => {
      responses.push(response.setHeader('x-middleware', 'kept'));
      next();
    },
    withLock(provider(), { name, ...options }, (handle, _request, response, next) => {
      begun.open();
      return handler(handle, response, next);
    }),
  );
  app.get('/', (_request, response) => response.send('later'));
  app.use((error, _request, _response, next) => {
    errors.push(error);
    next(error);
  });
  /** Sends a request, and disconnects once `when` has resolved. */
  const leave = async (when: () => Promise<unknown> = () => begun.opened): Promise<void> => {
    const request = httpRequest(url).on('error', () => undefined);
    request.end();
    await when();
    request.destroy();
    await Promise.all(responses.map((response) => once(response, 'close')));
  };
  return { app, url, port, name, responses, errors, leave, begun: begun.opened };
}

describe('the lock of a handler of Express', () => {
  it.each<[string, Handler, string]>([
    ['answered', (_handle, response) => response.send('done'), 'done'],
    ['called next', (_handle, _response, next) => next(), 'later'],
    ["called next('route')", (_handle, _response, next) => next('route'), 'later'],
    ['passed an error on', (_handle, _response, next) => next(new Error('a bug')), 'a bug'],
  ])('lasts until its promise has settled, although it has %s', async (_what, answer, text) => {
    const done = latch();
    const { url, name } = await serving(async (...args) => {
      answer(...args);
      await done.opened;
    });

    expect(await (await fetch(url)).text()).toContain(text);
    expect(await isHeld(name)).toBe(true);
    done.open();
    await expect.poll(() => isHeld(name)).toBe(false);
  });

  it('lasts until a callback has answered, although its client has left', async () => {
    const { name, leave, responses } = await serving(() => undefined);
    fakeTimeouts();
    await leave();
    await isHeld(name);
    await vi.advanceTimersByTimeAsync(299_999);

    expect(await isHeld(name)).toBe(true);
    responses[0]?.send('late');
    expect(await isHeld(name)).toBe(false);
  });

  it.each([
    [new Error('a bug'), 'held, but aborted', 'failed'],
    ['route', 'held', 'released'],
    [undefined, 'held', 'released'],
  ])('after next(%s) is %s, and then %s', async (value, before, after) => {
    const [done, begun] = [latch(), Promise.withResolvers<LockHandle>()];
    const { url } = await serving((handle, _response, next) => {
      begun.resolve(handle);
      next(value);
      return done.opened;
    });
    await fetch(url);
    const handle = await begun.promise;
    fakeTimeouts();

    expect(await stateAfter(0, handle)).toBe(before);
    done.open();
    expect(await stateAfter(0, handle)).toBe(after);
    expect(handle.signal.reason?.cause).toBe(after === 'failed' ? value : undefined);
  });

  it('ends with an end that a middleware defers', async () => {
    const { app, url, close } = await expressApplication();
    onTestFinished(close);
    const begun = Promise.withResolvers<LockHandle>();
    app.get(
      '/',
      (_request, response, next) => {
        response.end = () => response;
        next();
      },
      withLock(provider(), freshName(), (handle, _request, response) => {
        begun.resolve(handle);
        response.end();
      }),
    );
    fetch(url).catch(() => undefined);
    const handle = await begun.promise;
    fakeTimeouts();

    expect(await stateAfter(0, handle)).toBe('released');
  });

  it('names the route and the remedy when it is given up', async () => {
    const warn = vi.fn();
    const { leave, name } = await serving(async (handle) => {
      const spy = vi.spyOn(handle.logger, 'warn').mockImplementation(warn);
      onTestFinished(() => spy.mockRestore());
    });
    fakeTimeouts();
    await leave();
    await isHeld(name);
    await vi.advanceTimersByTimeAsync(300_000);

    expect(warn.mock.calls).toEqual([
      [{ lock: name }, expect.stringMatching(/^GET \/\{:id\}: .* 300 s.*Await all work/)],
    ]);
  });

  it.each<[string, unknown]>([
    ['an error', new Error('a bug')],
    ['undefined', undefined],
  ])('ends if it throws %s synchronously, and no later route answers', async (_what, thrown) => {
    const { url, name } = await serving(() => {
      throw thrown;
    });

    expect((await fetch(url)).status).toBe(500);
    expect(await isHeld(name)).toBe(false);
  });

  it.each([
    [fileURLToPath(import.meta.url), 200],
    [fileURLToPath(new URL('missing', import.meta.url)), 404],
  ])('ends with sendFile, case %#', async (path, status) => {
    const { url, name } = await serving((_handle, response) => response.sendFile(path));
    const answer = await fetch(url);
    await answer.text();

    expect(answer.status).toBe(status);
    await expect.poll(() => isHeld(name)).toBe(false);
  });

  it('ends after 10 s without a client and without a write', async () => {
    const { name, leave, responses } = await serving((_handle, response) => response.write('a'));
    fakeTimeouts();
    await leave();
    await isHeld(name);
    await vi.advanceTimersByTimeAsync(9_000);
    responses[0]?.write('b');
    await vi.advanceTimersByTimeAsync(9_999);

    expect(await isHeld(name)).toBe(true);
    await vi.advanceTimersByTimeAsync(1);
    expect(await isHeld(name)).toBe(false);
  });

  it('ends for a pipelined request, whose response never closes', async () => {
    const { app, port, name, begun } = await serving((_handle, response) => response.write('a'));
    const sockets: IncomingMessage['socket'][] = [];
    app.get('/never/answers', (request) => sockets.push(request.socket));
    const client = connect(port, '127.0.0.1');
    client.write(['/never/answers', '/'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    await begun;
    fakeTimeouts();
    client.destroy();
    await Promise.all(sockets.map((socket) => once(socket, 'close')));
    await isHeld(name);
    await vi.advanceTimersByTimeAsync(10_000);

    expect(await isHeld(name)).toBe(false);
  });

  it.each(['waits', 'prepares', 'streams'])(
    'ends for a pipeline whose pipelined client leaves while the handler %s',
    async (state) => {
      function* endless() {
        for (;;) yield Buffer.alloc(65_536);
      }
      const prepared = latch();
      const { app, port, name, begun } = await serving(async (_handle, response) => {
        if (state === 'prepares') await prepared.opened;
        await pipeline(Readable.from(endless()), response);
      });
      const sockets: IncomingMessage['socket'][] = [];
      app.get('/never/answers', (request) => sockets.push(request.socket));
      const held = state === 'waits' ? await other().acquireLock(name) : undefined;
      const client = connect(port, '127.0.0.1');
      client.write(['/never/answers', '/'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
      await (held === undefined ? begun : expect.poll(() => waiting(name)).toBe(1));

      client.destroy();
      await Promise.all(sockets.map((socket) => once(socket, 'close')));
      await held?.release();
      await begun;
      prepared.open();

      await expect.poll(() => isHeld(name)).toBe(false);
    },
  );

  it('closes the response to a pipelined request once, although it has passed two locked handlers', async () => {
    const { app, port } = await serving((_handle, _response, next) => next());
    const [closes, begun] = [vi.fn(), latch()];
    const sockets: IncomingMessage['socket'][] = [];
    app.get('/never/answers', (request) => sockets.push(request.socket));
    app.get(
      '/twice',
      withLock(provider(), freshName(), (_handle, _request, response) => {
        response.on('close', closes).on('close', () => response.end());
        begun.open();
      }),
    );
    const client = connect(port, '127.0.0.1');
    client.write(['/never/answers', '/twice'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    await begun.opened;

    client.destroy();
    await Promise.all(sockets.map((socket) => once(socket, 'close')));
    await setImmediate();

    expect(closes).toHaveBeenCalledTimes(1);
  });

  it.each(['response', 'request'])(
    'ends if it listens for the close of a %s that closed during the wait',
    async (part) => {
      const { name, leave, begun } = await serving((_handle, response) =>
        (part === 'request' ? response.req : response).on('close', () => response.end()),
      );
      const held = await other().acquireLock(name);

      await leave(() => expect.poll(() => waiting(name)).toBe(1));
      await held.release();
      await begun;

      await expect.poll(() => isHeld(name)).toBe(false);
    },
  );

  it('lasts while the handler awaits a pipeline whose source still works after a disconnect', async () => {
    const work = pausingWork();
    const { name, leave } = await serving((_handle, response) => pipeline(Readable.from(work.chunks()), response));
    fakeTimeouts();
    await leave(() => work.paused);
    await isHeld(name);
    await vi.advanceTimersByTimeAsync(10_000);
    await setImmediate();

    expect(await isHeld(name)).toBe(true);
    work.resume();
    await expect.poll(() => isHeld(name)).toBe(false);
  });

  it.each(['stops', 'hangs'])(
    'outlasts a pipeline that a disconnect has ended, for 10 s at most: its source %s',
    async (way) => {
      const work = pausingWork();
      const { name, leave } = await serving((_handle, response) =>
        Promise.all([pipeline(Readable.from(work.chunks()), response), finished(response)]),
      );
      fakeTimeouts();
      await leave(() => work.paused);
      await isHeld(name);
      await vi.advanceTimersByTimeAsync(9_999);

      expect(await isHeld(name)).toBe(true);
      if (way === 'stops') work.resume();
      else await vi.advanceTimersByTimeAsync(1);
      await setImmediate();
      expect(await isHeld(name)).toBe(false);
    },
  );

  it('ends with an abort of its signal if a disconnect has cut off a source that other work feeds', async () => {
    let signal: AbortSignal | undefined;
    const { name, leave } = await serving((handle, response) => {
      ({ signal } = handle);
      // A throw would abort the signal by itself.
      return pipeline(new PassThrough(), response).catch(() => response.end());
    });

    await leave();

    await expect.poll(() => isHeld(name)).toBe(false);
    expect(signal?.aborted).toBe(true);
  });

  it('passes no owner that the handler has set on to later handlers', async () => {
    const { app, url, close } = await expressApplication();
    onTestFinished(close);
    const name = freshName();
    const ownerOfAcquire = () =>
      provider()
        .createLock(name)
        .use(async () => (await provider().inspect(name)).holders[0]?.owner);
    app.get(
      '/',
      (_request, _response, next) => provider().withOwner('of the request', next),
      withLock(provider(), freshName(), (_handle, _request, _response, next) =>
        provider().withOwner('of the handler', next),
      ),
      async (_request, response) => response.send(`${await ownerOfAcquire()}`),
    );

    expect(await (await fetch(url)).text()).toBe('of the request');
  });
});

describe('a lock that is lost before the answer', () => {
  it.each<[string, Handler]>([
    ['sends', (_handle, response) => response.setHeader('location', '/7').status(201).send('done')],
    ['writes its head', (_handle, response) => response.writeHead(201, { location: '/7' }).end('done')],
    ['flushes its head', (_handle, response) => response.flushHeaders()],
    ['awaits a write', (_handle, response) => new Promise((resolve) => response.write('done', resolve))],
    ['awaits a pipeline', (_handle, response) => pipeline(Readable.from(['do', 'ne']), response)],
    ['sends a file', (_handle, response) => response.sendFile(fileURLToPath(import.meta.url))],
    ['calls next', (_handle, _response, next) => next()],
    ['throws the loss', (handle) => handle.assertHeld()],
  ])('gives a neutral 500 and is reported once if the handler then %s', async (_what, answer) => {
    const warnings = processWarnings();
    const { url } = await serving((...args) => lose(args[0]).then(() => answer(...args)));
    const response = await fetch(url);
    const text = await response.text();

    expect([response.status, response.headers.get('x-middleware'), response.headers.get('location')]).toEqual([
      500,
      'kept',
      null,
    ]);
    expect(text).toContain('Internal Server Error');
    expect(text).not.toMatch(/done|operator-ann|token/);
    await expect.poll(() => warnings).toEqual([expect.stringMatching(/lost while its handler ran.*operator-ann/)]);
  });

  const awaitingDrain = async (chunks: AsyncIterable<string>, response: ExpressResponse): Promise<void> => {
    for await (const chunk of chunks) if (!response.write(chunk)) await once(response, 'drain');
  };

  it.each<[string, (chunks: AsyncGenerator<string>, response: ExpressResponse) => Promise<unknown>]>([
    ['a pipeline', (chunks, response) => pipeline(chunks, response)],
    [
      'a later pipeline',
      (chunks, response) => once(response.writeHead(200), 'close').then(() => pipeline(chunks, response)),
    ],
    ['a loop that awaits drain', awaitingDrain],
  ])('stops an endless generator in %s, and leaves the connection open', async (_what, send) => {
    processWarnings();
    const stopped = latch();
    async function* endless(): AsyncGenerator<string> {
      try {
        for (;;) yield await setImmediate('a');
      } finally {
        stopped.open();
      }
    }
    const { url, errors } = await serving((handle, response) => lose(handle).then(() => send(endless(), response)));

    expect((await fetch(url)).status).toBe(500);
    await stopped.opened;
    await setImmediate();
    expect(errors).toEqual([]);
  });

  it('gives 500 behind a middleware that delays the end, as one for sessions does', async () => {
    processWarnings();
    const { app, url, close } = await expressApplication();
    onTestFinished(close);
    app.get(
      '/',
      (_request, response, next) => {
        const end = response.end.bind(response);
        response.end = (text?: unknown) => {
          void setImmediate().then(() => end(text));
          return response;
        };
        next();
      },
      withLock(provider(), freshName(), (handle, _request, response) =>
        lose(handle).then(() => response.writeHead(201).end('done')),
      ),
    );
    const response = await fetch(url);

    expect([response.status, await response.text()]).toEqual([500, 'Internal Server Error']);
  });
});

it('a lock that is lost after the headers were sent is reported, and the answer goes on', async () => {
  const warnings = processWarnings();
  const { url } = await serving(async (handle, response) => {
    response.write('a');
    await lose(handle);
    response.end('b');
  });

  expect(await (await fetch(url)).text()).toBe('ab');
  await expect.poll(() => warnings).toEqual([expect.stringContaining('lost while its handler ran')]);
});

describe('a request that does not get its lock', () => {
  it('gets 503 without the holder, and the error handler gets the class and the cause', async () => {
    const { url, name, errors } = await serving(() => undefined, { timeout: 0 });
    await using _held = await other().acquireLock(name);
    const response = await fetch(url);

    expect(response.status).toBe(503);
    expect(await response.text()).not.toMatch(/not acquired|the lock is held|token/);
    expect(errors[0]).toBeInstanceOf(TimeoutError);
    expect(errors[0]).toMatchObject({
      message: 'Service Unavailable',
      cause: { holders: [expect.anything()] },
    });
  });

  it.each<[string, Options['name'], number]>([
    ['a parameter makes an invalid name', 'orders/:id', 400],
    ['the route lacks the parameter', 'orders/:other', 500],
    ['the function for the name fails', () => Promise.reject(undefined), 500],
  ])('is refused if %s', async (_what, name, status) => {
    const { url } = await serving((_handle, response) => response.send('ran'), name === undefined ? {} : { name });

    expect((await fetch(`${url}/%00`)).status).toBe(status);
  });

  it('leaves the queue with cancelOnDisconnect', async () => {
    const { name, leave, errors } = await serving(() => undefined, { cancelOnDisconnect: true });
    await using _held = await other().acquireLock(name);
    await leave(() => expect.poll(() => waiting(name)).toBe(1));

    await expect.poll(() => errors).toMatchObject([{ code: 'CANCELLED', statusCode: 503 }]);
    await expect.poll(() => waiting(name)).toBe(0);
  });

  it.each([true, false])(
    'does not run if it was answered during the wait, with cancelOnDisconnect: %s',
    async (cancelOnDisconnect) => {
      const handler = vi.fn();
      const { url, name, responses, errors } = await serving(handler, { cancelOnDisconnect });
      const held = await other().acquireLock(name);
      const answer = fetch(url);
      await expect.poll(() => waiting(name)).toBe(1);
      responses[0]?.status(504).send('late');
      await answer;
      await held.release();

      await expect.poll(() => isHeld(name)).toBe(false);
      expect([handler.mock.calls, errors]).toEqual([[], []]);
    },
  );
});

it.each<[string, (error: unknown, response: ExpressResponse, next: Next) => unknown, number]>([
  ['throws', (error) => Promise.reject(error), 500],
  ['passes on with a status', (error, response, next) => [response.status(409), next(error)], 409],
])('an error of Holdfast that a handler %s does not name the holder', async (_what, fail, status) => {
  await using held = await other().acquireLock(freshName());
  const acquire = () => provider().acquireLock(held.name, { timeout: 0 });
  const { url } = await serving((_handle, response, next) => acquire().catch((error) => fail(error, response, next)));
  const response = await fetch(url);

  expect(response.status).toBe(status);
  expect(await response.text()).not.toMatch(/not acquired|the lock is held|token/);
});
