import { expect, it } from 'vitest';
import { codeOf, start } from '../../testing/start.ts';

it('without a majority, reads and changes of the cluster reject with CONNECTION, and requests with TIMEOUT', async () => {
  const cluster = await start({ nodes: 3, time: 'virtual' });
  const node = cluster.node('a');
  const guard = await node.acquireLock('guard');
  cluster.kill('b');
  cluster.kill('c');
  await cluster.advance(3_000);
  const codesOf = async (calls: readonly Promise<unknown>[]) => new Set(await Promise.all(calls.map(codeOf)));

  const reads = [node.inspect('x'), node.list(), node.sessions(), node.verify(guard), node.backup().next()];
  const changes = [node.unseal(), node.raiseTokens({ above: 1 }), node.raiseLevel(), node.transferLeader()];
  const members = [node.addMember('d'), node.removeMember('c'), node.resizeMembers(1), node.setMemberPolicy({})];
  const unconnected = codesOf([...reads, ...changes, ...members, node.createElection('x').leader()]);
  await cluster.settle(unconnected);
  const unconfirmed = codesOf([
    node.forceRelease('x', { actor: 'a test', reason: '' }),
    node.changeSemaphoreLimit('x', 2),
    node.createRegister('x').set('', { guard }),
    node.createLock('x').tryAcquire(),
  ]);

  expect([...(await unconnected)]).toEqual(['CONNECTION']);
  expect([...(await cluster.settle(unconfirmed))]).toEqual(['TIMEOUT']);
});
