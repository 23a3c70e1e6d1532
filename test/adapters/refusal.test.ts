import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { refusalOf, refusalStatusOf, withLock } from '../../src/adapters/fetch.ts';
import { InvalidNameError, PermissionDeniedError, ShuttingDownError } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { freePorts } from '../support/ports.ts';
import { handlerCluster } from './handler-cluster.ts';

const { provider, other, isHeld } = handlerCluster();
const request = (): Request => new Request('http://127.0.0.1/');

describe('the answer to a refusal', () => {
  it('is that of an adapter, and names no holder', async () => {
    const name = freshName();
    await using _held = await other().acquireLock(name, { owner: 'customer-4711' });
    const error = await provider()
      .acquireLock(name, { timeout: 0 })
      .catch((reason: unknown) => reason);

    const response = await withLock(
      provider(),
      { name, timeout: 0 },
      (_, _request: Request) => new Response(),
    )(request());

    const answer = {
      status: response.status,
      headers: Object.fromEntries(response.headers),
      body: await response.text(),
    };
    expect(refusalOf(error)).toEqual(answer);
    expect(answer).toMatchObject({ status: 503, body: 'Service Unavailable' });
  });

  it.each([
    [400, new InvalidNameError('secret')],
    [503, new ShuttingDownError('secret')],
    [500, new PermissionDeniedError('secret')],
  ])('has the status %i for its error, also within a SuppressedError', (status, error) => {
    for (const thrown of [error, new SuppressedError(error, new Error()), new SuppressedError(new Error(), error)]) {
      expect([refusalOf(thrown)?.status, refusalStatusOf(thrown)]).toEqual([status, status]);
      expect(JSON.stringify(refusalOf(thrown))).not.toContain('secret');
    }
  });

  it.each([new Error('other'), { code: 'TIMEOUT', retryable: true }, undefined])('is undefined for %o', (thrown) => {
    expect(refusalOf(thrown)).toBeUndefined();
  });
});

describe('a handler of the Fetch standard', () => {
  it('takes the request and the parameters from the event of SvelteKit', async () => {
    const event = { request: request(), params: { id: '7' } };
    const handler = withLock(provider(), 'orders/:id', ({ name }, _event: typeof event) => new Response(name));

    expect(await (await handler(event)).text()).toBe('orders/7');
  });

  it.each([
    [201, 'Made', 201, 'Made'],
    [201, 'Créé', 201, ''],
    [999, 'Denied', 502, ''],
  ])('may return a fetched "%i %s"', async (sent, reason, status, statusText) => {
    const [[port], name] = [await freePorts(1), freshName()];
    await using upstream = createServer((_, response) =>
      response.writeHead(sent, reason, { connection: 'close' }).end(Buffer.from('done')),
    );
    await once(upstream.listen(port, '127.0.0.1'), 'listening');

    const response = await withLock(provider(), name, (_, _request: Request) => fetch(`http://127.0.0.1:${port}`))(
      request(),
    );

    expect([response.status, response.statusText, await response.text()]).toEqual([status, statusText, 'done']);
    expect(await isHeld(name)).toBe(false);
  });
});
