import { expect, it } from 'vitest';
import type { LimitName } from '../../src/commands/index.ts';
import { createFence } from '../../src/fencing/index.ts';
import { errorForAnswer } from '../../src/session/index.ts';
import { createTestCluster } from '../../src/testing/public.ts';

const refusalAt = (limit: string): Error => errorForAnswer({ name: 'k' }, { kind: 'limit-exceeded', limit, max: 7 });

it.each<[LimitName, RegExp]>([
  ['holds per session', /at most 7 holds per session .* holds too many locks.* several clients/],
  ['waiters per session', /at most 7 waiters per session .* waiting for locks.* maxQueueLength/],
  ['answers per session', /answers per session .* keeps the answers .* fewer calls at once/],
  ['locks', /at most 7 locks .* in use.* "holdfast locks"/],
  ['sticky holds', /at most 7 sticky holds .* outlive their processes.* --force/],
  ['leases', /at most 7 leases .* until it runs out.* --force/],
  ['registers', /at most 7 registers .* never expire\. Delete/],
  ['bytes of registers', /at most 7 bytes of registers .* never expire\. Delete .* smaller values/],
  ['ms of session TTL under its maxHold', /maxHold .* too short .* sessionTtl is at most 7 ms/],
])('a refusal at the limit of %s names its cause and remedy', (limit, text) => {
  expect(refusalAt(limit)).toMatchObject({ code: 'LIMIT_EXCEEDED', message: expect.stringMatching(text) });
});

it.each(['widgets', 'constructor'])('a limit that this release does not know, such as %s, is only named', (limit) => {
  expect(refusalAt(limit).message).toBe(`lock "k": at most 7 ${limit} are allowed`);
});

it('a full fence names the call and the option that make room', () => {
  const fence = createFence({ resourcesMax: 1 });
  fence.admit('a', 1);

  expect(() => fence.admit('b', 1)).toThrow(/is full: call forget .* resourcesMax/);
});

it('a value that is too large for a register is refused with its size and a remedy', async () => {
  await using cluster = await createTestCluster();
  const client = cluster.client('writer');
  const guard = await client.acquireLock('k');

  const write = async () => await client.createRegister('k').set('x'.repeat(5_000), { guard });

  await expect(write()).rejects.toThrow(/at most 4096 bytes of UTF-8, not 5000: store it elsewhere/);
});
