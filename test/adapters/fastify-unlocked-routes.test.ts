import Fastify from 'fastify';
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
    app.addHook('onError', async (_request, _reply, error) => void statuses.push(error.statusCode));
    await app.register(holdfastPlugin, { provider: cluster.node('a') });
    app.post('/', (_request, reply) =>
      app.holdfast.acquireLock('busy', { timeout: 0 }).finally(() => void reply.code(statusCode)),
    );

    const answer = await app.inject({ method: 'POST', url: '/' });

    expect(answer.json()).toMatchObject({ statusCode, message });
    expect(statuses).toEqual([statusCode]);
  },
);
