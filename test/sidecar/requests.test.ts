import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isValidHoldRequest } from './openapi.ts';
import { Scene, type SimulatedSidecar } from './scene.ts';

let scene: Scene;
let sidecar: SimulatedSidecar;

beforeAll(async () => {
  scene = await Scene.start({ nodes: 1, networkDelay: 0 });
  sidecar = await scene.sidecar();
});

afterAll(() => scene[Symbol.asyncDispose]());

async function posted(body: string | Uint8Array, path = '/v1/holds') {
  const reply = await sidecar.call('POST', path, Buffer.from(body as string));
  if (reply.status === 201) await sidecar.release(reply.id);
  return reply;
}

it.each([
  ['a byte order mark and other line ends', '\ufeff{\r\n\t"locks": [{"lock": "é"}]\r\n}\r\n'],
  ['escaped characters', '{"locks": [{"lock": "\\u00e9"}]}'],
  [
    'null for absent fields',
    '{"locks": [{"lock": "é", "mode": null}], "ttl": null, "timeout": null, "metadata": null}',
  ],
  ['a ttl of one week', '{"ttl": 604800000, "locks": [{"lock": "é"}]}'],
  ['times with fractions', '{"ttl": 1500.5, "timeout": 2.5e2, "locks": [{"lock": "é"}]}'],
  ['the same lock twice', '{"locks": [{"lock": "é"}, {"lock": "é"}]}'],
])('a request for a hold may have %s', async (_, body) => {
  expect(await posted(body)).toMatchObject({ status: 201, locks: [{ name: 'é' }] });
});

it.each([
  ['', 'must be JSON'],
  [Buffer.from('{"locks": [{"lock": "é"}]}', 'latin1'), 'UTF-8'],
  ['[]', 'must be an object'],
  ['{"lock": "a"}', 'unknown field "lock". Its fields are locks'],
  ['{"locks": []}', 'at least one lock'],
  ['{"locks": ["a"]}', 'each item of locks must be an object'],
  ['{"locks": [{"lock": 7}]}', 'lock must be a string'],
  ['{"locks": [{"lock": "$a"}]}', '$'],
  ['{"locks": [{"lock": "\\ud800"}]}', 'Unicode'],
  ['{"locks": [{"lock": "a", "mode": "shared"}]}', '"read", "upgradeable" or "write"'],
  ['{"locks": [{"lock": "a", "permits": 2}]}', 'or semaphore, maxCount'],
  ['{"locks": [{"semaphore": "a"}]}', 'or semaphore, maxCount'],
  ['{"locks": [{"semaphore": "a", "maxCount": 2, "permits": 3}]}', 'permits'],
  ['{"locks": [{"lock": "a"}], "ttl": 10}', 'ttl must be from 1000'],
  ['{"locks": [{"lock": "a"}], "ttl": 1e999}', 'ttl must be from 1000'],
  ['{"locks": [{"lock": "a"}], "ttl": 604800001}', 'to 604800000 (one week)'],
  ['{"locks": [{"lock": "a"}], "ttl": 30000000000}', 'not nanoseconds or a timestamp'],
  ['{"locks": [{"lock": "a"}], "ttl": 1800000000}', 'not nanoseconds or a timestamp'],
  ['{"locks": [{"lock": "a"}], "ttl": "10s"}', 'ttl must be a number'],
  ['{"locks": [{"lock": "a"}], "timeout": -1}', 'timeout'],
  [JSON.stringify({ locks: [{ lock: 'a' }], metadata: 'x'.repeat(1_025) }), 'metadata'],
  [JSON.stringify({ locks: Array.from({ length: 65 }, (_, at) => ({ lock: `a${at}` })) }), 'at most 64'],
])('an invalid request gets 400 and its reason (%#)', async (body, detail) => {
  const expected = { status: 400, outcome: 'not-applied', retryable: false, detail: expect.stringContaining(detail) };
  expect(await posted(body)).toMatchObject(expected);
});

it('a path may have a query or a last slash, and any other path or method is refused', async () => {
  expect(await posted('{"locks": [{"lock": "a"}]}', '/v1/holds/?trace=1')).toMatchObject({ status: 201 });
  expect(await sidecar.call('GET', '/v2/holds')).toMatchObject({ status: 404 });
  expect(await sidecar.call('DELETE', '/v1/holds/1/2')).toMatchObject({ status: 404 });
  for (const path of ['/v1/holds', '/v1/holds/1', '/v1/holds/1/renew', '/readyz']) {
    expect(await sidecar.call('PUT', path)).toMatchObject({ status: 405 });
  }
});

it('the sidecar grants exactly the requests that the OpenAPI file allows', async () => {
  const mostly = <T>(...good: T[]) =>
    fc.oneof(
      { weight: 12, arbitrary: fc.constantFrom(...good) },
      { weight: 1, arbitrary: fc.constantFrom<unknown>(true, [], {}, -1) },
    );
  const lock = fc.oneof(
    fc.record({ lock: mostly('one') }),
    fc.record({ lock: mostly('shared'), mode: mostly('read', 'write', 'upgradeable') }),
    fc.record(
      { semaphore: mostly('pool'), maxCount: mostly(9), permits: mostly(1, 2, null) },
      { requiredKeys: ['semaphore'] },
    ),
  );
  const fields = {
    locks: fc.array(lock, { maxLength: 3 }),
    ttl: mostly(1_000, 999, null),
    timeout: mostly(0, 5, null),
    metadata: mostly('', 'x', null),
  };
  const statuses = new Set<number>();

  await fc.assert(
    fc.property(fc.record(fields, { requiredKeys: ['locks'] }), async (body) => {
      const { status } = await posted(JSON.stringify(body));
      statuses.add(status);
      expect(status).toBe(isValidHoldRequest(body) ? 201 : 400);
    }),
  );

  expect(statuses).toEqual(new Set([201, 400]));
});
