import Fastify, { type FastifyError, type FastifyInstance, type preHandlerHookHandler } from 'fastify';
import { expect, it } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { start } from '../testing/start.ts';

it('a route without a lock tells its caller nothing of a holder, and keeps its other results and errors', async () => {
  const cluster = await start({ nodes: 1 });
  await cluster.client('secret-label').acquireLock('busy');
  const app = Fastify();
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  app.get('/busy', () => app.holdfast.acquireLock('busy', { timeout: 0 }));
  app.get('/own', () => Promise.reject(new Error('an error of the application')));
  app.get('/reply', (_request, reply) => reply.send('sent'));

  const [busy, own, reply] = await Promise.all(['/busy', '/own', '/reply'].map((url) => app.inject(url)));

  expect(busy?.json()).toMatchObject({ statusCode: 500, code: 'TIMEOUT', message: 'Internal Server Error' });
  expect([own?.json().message, reply?.body]).toEqual(['an error of the application', 'sent']);
});

it('a route without a lock leaves the status to the error handler, and its handler to other plugins', async () => {
  const cluster = await start({ nodes: 1 });
  await cluster.client().acquireLock('busy');
  const app = Fastify();
  const names: string[] = [];
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  app.addHook('onRoute', ({ handler }) => void names.push(handler.name));
  app.setErrorHandler((error, _request, reply) => reply.code(409).send(error));
  const ship = () => app.holdfast.acquireLock('busy', { timeout: 0 });
  app.post('/', ship);

  const { statusCode } = await app.inject({ method: 'POST', url: '/' });

  expect([statusCode, names]).toEqual([409, ['ship']]);
});

it.each([
  [409, 'Conflict'],
  [499, 'Error'],
])(
  'a route without a lock answers with the text of the status %i that its handler has set',
  async (statusCode, message) => {
    const cluster = await start({ nodes: 1 });
    await cluster.client().acquireLock('busy');
    const app = Fastify();
    const statuses: unknown[] = [];
    app.setErrorHandler((error: FastifyError, _request, reply) => {
      statuses.push(error.statusCode);
      return reply.send(error);
    });
    await app.register(holdfastPlugin, { provider: cluster.node('a') });
    app.post('/', (_request, reply) =>
      app.holdfast.acquireLock('busy', { timeout: 0 }).finally(() => void reply.code(statusCode)),
    );

    const answer = await app.inject({ method: 'POST', url: '/' });

    expect(answer.json()).toMatchObject({ statusCode, message });
    expect(statuses).toEqual([statusCode]);
  },
);

it.each([undefined, 'free'])('no part of a route with the lock %s tells its caller of a holder', async (lock) => {
  const cluster = await start({ nodes: 1 });
  await cluster.client('secret-label').acquireLock('busy');
  const app = Fastify();
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  const fail = () => app.holdfast.acquireLock('busy', { timeout: 0 });
  const config = lock === undefined ? {} : { lock };
  app.get('/hook', { config, preHandler: fail }, () => 'done');
  app.get('/send', { config }, (_request, reply) => void fail().catch((error) => reply.send(error)));
  app.get('/own', { config, onRequest: fail, errorHandler: ({ message }) => ({ message }) }, () => 'done');

  for (const url of ['/hook', '/send', '/own']) {
    expect((await app.inject(url)).json().message, url).toBe('Internal Server Error');
  }
});

it('other errors take the same way as without the plugin', async () => {
  const cluster = await start({ nodes: 1 });
  const answersOf = async (app: FastifyInstance) => {
    const seen: unknown[] = [];
    app.addHook('onError', (request, _reply, _error, done) => {
      seen.push(request.url);
      done();
    });
    const refuse: preHandlerHookHandler = (_request, reply, done) => {
      reply.code(401).send(new Error('no entry'));
      done();
    };
    app.get('/refused', { preHandler: refuse }, () => seen.push('the handler ran'));
    app.get('/text', () => Promise.reject('no instance of Error'));
    app.get('/object', () => Promise.reject({ statusCode: 418, message: 'teapot' }));
    app.get('/invalid', { schema: { querystring: { type: 'object', required: ['id'] } } }, () => 'done');
    for (const url of ['/refused', '/text', '/object', '/invalid']) {
      const { statusCode, body } = await app.inject(url);
      seen.push([statusCode, body]);
    }
    return seen;
  };
  const app = Fastify();
  await app.register(holdfastPlugin, { provider: cluster.node('a') });

  expect(await answersOf(app)).toEqual(await answersOf(Fastify()));
});

it('an error handler that a later plugin gives to routes still runs, and sees no holder', async () => {
  const cluster = await start({ nodes: 1 });
  await cluster.client('secret-label').acquireLock('busy');
  const app = Fastify();
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  app.addHook('onRoute', (route) => {
    route.errorHandler ??= ({ message }) => `handled: ${message}`;
  });
  app.get('/', () => app.holdfast.acquireLock('busy', { timeout: 0 }));

  expect((await app.inject('/')).body).toBe('handled: Internal Server Error');
});

it.each([[[]], [['statusCode', 'error', 'message']]])(
  'a refusal goes through the error schema of its route, without the holders (required: %j)',
  async (required) => {
    const cluster = await start({ nodes: 1 });
    const held = await cluster.client().acquireLock('busy');
    const app = Fastify();
    await app.register(holdfastPlugin, { provider: cluster.node('a') });
    const text = { type: 'string' };
    const properties = { statusCode: { type: 'integer' }, code: text, error: text, message: text, holders: {} };
    const schema = { response: { 503: { type: 'object', properties, required, additionalProperties: true } } };
    app.get('/', { config: { lock: { name: held.name, timeout: 0 } }, schema }, async () => ({}));

    const answer = await app.inject('/');

    const message = 'Service Unavailable';
    expect([answer.statusCode, answer.json()]).toEqual([
      503,
      { statusCode: 503, code: 'TIMEOUT', error: message, message },
    ]);
  },
);
