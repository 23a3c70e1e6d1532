import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { HoldfastClient } from '../../src/index.ts';
import { parseClientMessage } from '../../src/protocol/index.ts';
import { runs } from '../linearizability/runs.ts';
import { codeOf, start } from '../testing/start.ts';

/** The limits of the API and of the protocol, and the lengths next to them. */
const lengths = [0, 1, 32, 64, 65, 128, 256, 257, 512, 513, 600, 601, 1_024, 1_025, 4_096, 4_097];

const text = fc
  .tuple(fc.constantFrom('a', 'a', 'a', '\u00e9', '\u{1f512}', '\ud800', '\n', '$', ' '), fc.constantFrom(...lengths))
  .map(([unit, length]) => unit.repeat(length).slice(0, length));

const number = fc.constantFrom(
  -0,
  0,
  1,
  2,
  9,
  10,
  -1,
  0.5,
  1e4,
  6e4,
  2 ** 31,
  2 ** 52,
  2 ** 53 - 1,
  2 ** 53,
  Number.NaN,
);

/** Each call takes what it needs. Only one of its arguments is unusual, or the first would hide the others. */
type Call = (client: HoldfastClient, text: string, number: number) => unknown;

const by = { actor: 'a test', reason: '' };
const guard = { name: 'guard', token: 1 };

const calls: Readonly<Record<string, Call>> = {
  name: (client, name) => client.tryAcquireLock(name),
  owner: (client, owner) => client.tryAcquireLock('x', { owner }),
  metadata: (client, metadata) => client.tryAcquireLock('x', { metadata }),
  secret: (client, secret) => client.tryAcquireLock('x', { secret }),
  'name of a guard': (client, name) => client.tryAcquireLock('x', { guard: { name, token: 1 } }),
  'token of a guard': (client, _, token) => client.tryAcquireLock('x', { guard: { name: 'x', token } }),
  maxQueueLength: (client, _, maxQueueLength) => client.tryAcquireLock('x', { maxQueueLength }),
  maxHold: (client, _, maxHold) => client.tryAcquireLock('x', { maxHold }),
  lockDelay: (client, _, lockDelay) => client.tryAcquireLock('x', { lockDelay }),
  maxCount: (client, _, maxCount) => client.tryAcquireSemaphore('s', maxCount),
  permits: (client, _, permits) => client.tryAcquireSemaphore('s', 9, { permits }),
  parts: (client, lock) => client.tryAcquireAll([{ lock }, { lock: 'r', mode: 'read' }]),
  limit: (client, _, limit) => client.changeSemaphoreLimit('t', limit),
  ticket: (client, secret) => client.attachLock({ name: 'x', secret }),
  'token of a ticket': (client, _, token) => client.attachLock({ name: 'x', secret: 'a'.repeat(32), token }),
  campaign: (client, value) => client.createElection('x').campaign(value, { timeout: 0 }),
  register: (client, name) => client.createRegister(name).get(),
  value: (client, value) => client.createRegister('x').set(value, { guard }),
  version: (client, _, version) => client.createRegister('x').compareAndSet(version, '', { guard }),
  actor: (client, actor) => client.forceRelease('y', { actor, reason: '' }),
  reason: (client, reason) => client.requestRevoke('y', { actor: 'a', reason }),
  'token of a forced release': (client, _, token) => client.forceRelease('y', { ...by, token }),
  steal: (client, name) => client.stealLock(name, by),
  session: (client, _, session) => client.closeSession(session, by),
  inspect: (client, name) => client.inspect(name),
  verify: (client, _, token) => client.verify({ name: 'x', token }),
  prefix: (client, prefix) => client.list({ prefix }),
  after: (client, after) => client.list({ after }),
  rows: (client, _, limit) => client.list({ limit }),
  'prefix of events': (client, prefix) => client.events({ prefix }).return(),
  'position of events': (client, _, place) =>
    Promise.race([client.events({ after: { index: 0, place } }).next(), client.status()]),
  replace: (client, nodeId) => client.replace(nodeId),
  removeMember: (client, nodeId) => client.removeMember([nodeId, 'unknown']),
  'a list of members with a hole': (client) => client.removeMember(Object.assign([], { 1: 'unknown' })),
  raiseTokens: (client, _, above) => client.raiseTokens({ above }),
  deadAfter: (client, _, deadAfter) => client.setMemberPolicy({ deadAfter }),
};

it('a node accepts every message for which the API has accepted the arguments', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const client = cluster.client();
  const kept = await cluster.settle(client.acquireLock('kept'));
  const faults: string[] = [];
  client.on('disconnected', ({ message }) => faults.push(message));
  const callAll = async (given: string, count: number): Promise<void> => {
    const made = Object.entries(calls).map(async ([name, call]) => {
      try {
        await call(client, given, count);
      } catch (error) {
        if (String(error).includes('no node would accept')) faults.push(`${name}: ${error}`);
      }
    });
    await cluster.settle(Promise.all(made));
    expect(faults).toEqual([]);
  };
  const examples: [string, number][] = [['a'.repeat(601), -0]];
  await fc.assert(fc.property(text, number, callAll), { numRuns: runs(80), examples, endOnFailure: true });
  expect(kept.isHeld).toBe(true);
});

it('list compares names with a long prefix or start as with a short one', async () => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client();
  const longest = 'x'.repeat(512);
  for (const name of [longest, 'y']) await client.acquireLock(name);
  const long = 'x'.repeat(10_000);
  const lists = await Promise.all(
    [{ prefix: longest }, { prefix: long }, { after: long }].map((each) => client.list(each)),
  );
  expect(lists.map(({ locks }) => locks.map(({ name }) => name))).toEqual([[longest], [], ['y']]);
  expect(await codeOf(client.replace(long))).toBe('INVALID_ARGUMENT');
});

it('a node accepts the long prefix of a client of release 0.2.0', () => {
  const long = 'x'.repeat(601);
  expect(parseClientMessage(['query', 1, ['list', long, 1, long, 'local']])).toMatchObject({ kind: 'query' });
});

it('list leaves out the hold of the feature level, and still fills its pages', async () => {
  const node = (await start({ nodes: 1 })).node('a');
  await node.holdLevel();
  for (const name of ['a', 'y', 'z']) await node.acquireLock(name);
  expect((await node.list({ limit: 2 })).locks.map(({ name }) => name)).toEqual(['a', 'y']);
  expect((await node.list({ limit: 1 })).locks.map(({ name }) => name)).toEqual(['a']);
});
