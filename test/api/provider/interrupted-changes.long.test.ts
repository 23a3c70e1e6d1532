import { describe, expect, it, onTestFinished } from 'vitest';
import { ProviderWorld } from '../../sim/world/provider-world.ts';

async function worldOf(nodeIds: readonly string[]): Promise<ProviderWorld> {
  const world = new ProviderWorld(nodeIds, { seed: 1, ttlMs: 10_000 });
  onTestFinished(() => world.close());
  await world.found();
  return world;
}

async function backupOf(provider: { backup(): AsyncIterable<string> }): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of provider.backup()) lines.push(line);
  return lines;
}

const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

it('a change that was not sent before its cluster was lost does not go to the restored one', async () => {
  const world = await worldOf(['a']);
  const { provider: client, gateway } = world.startClient('client');
  await world.settle(client.status());
  const node = () => world.hosts.node('a');
  const lines = await world.settle(backupOf(node()));
  const hasPolicy = async (): Promise<boolean> => (await world.settle(backupOf(node()))).join().includes('123456');
  world.kill('a');
  expect(await world.until(() => gateway.server === undefined, 5_000)).toBe(true);

  const error = errorOf(client.setMemberPolicy({ deadAfter: 123_456 }));
  world.cluster.disks.get('a')?.wipe();
  world.cluster.isSealed = true;
  await world.found();
  await world.settle(node().restore(lines, { wait: false }));

  expect(await world.settle(error)).toMatchObject({ code: 'WRONG_CLUSTER', outcome: 'unknown' });
  expect(await hasPolicy()).toBe(false);
  await world.settle(client.setMemberPolicy({ deadAfter: 123_456 }));
  expect(await hasPolicy()).toBe(true);
});

describe('a replacement that the next leader completes', () => {
  it.each<[string, (world: ProviderWorld, leader: string) => void]>([
    ['steps down', (world, leader) => world.cluster.isolate(leader)],
    ['stops', (world, leader) => world.cluster.stop(leader, 0, () => undefined)],
  ])('fails with CONNECTION and an unknown outcome if its leader %s', async (_, interrupt) => {
    const world = await worldOf(['a', 'b', 'c', 'd', 'e']);
    const { cluster } = world;
    const leader = world.leader() ?? '';
    const lost = leader === 'e' ? 'd' : 'e';
    world.kill(lost);
    cluster.disks.get(lost)?.wipe();
    world.start(lost);
    await world.advance(5_000);
    // The new node cannot catch up, so the replacement stays under way.
    cluster.pause(lost);
    const error = errorOf(world.hosts.node(leader).replace(lost));
    await world.advance(200);

    interrupt(world, leader);

    expect(await world.settle(error)).toMatchObject({ code: 'CONNECTION', outcome: 'unknown' });
    cluster.resume(lost);
    expect(await world.until(() => cluster.runtime(lost).status().role === 'follower', 20_000)).toBe(true);
  });
});

describe.each([
  ['any voter', undefined],
  ['the first other voter', 0],
  ['the second other voter', 1],
])('a transfer to %s', (_whom, place) => {
  async function prepare() {
    const nodeIds = ['a', 'b', 'c'];
    const world = await worldOf(nodeIds);
    const leader = world.leader() ?? '';
    const others = nodeIds.filter((id) => id !== leader);
    const to = place === undefined ? undefined : others[place];
    await world.advance(1_000);
    world.cluster.linkMs = () => 20;
    return {
      world,
      others,
      expected: to === undefined ? others : [to],
      /** Stops the leader while it asks the voters. Resolves once the call has its result, which may be an error. */
      async transferDuringStop(): Promise<unknown> {
        const transfer = errorOf(world.hosts.node(others[0] ?? '').transferLeader(to));
        await world.advance(30);
        world.cluster.stop(leader, 5_000, () => undefined);
        return await world.settle(transfer);
      },
    };
  }

  it('succeeds if the leader begins to stop before the voters have answered it', async () => {
    const { expected, transferDuringStop } = await prepare();

    expect(expected).toContain(await transferDuringStop());
  });

  it('succeeds if it is repeated at a stopping leader to which no voter has agreed', async () => {
    const { world, others, expected, transferDuringStop } = await prepare();
    const { cluster } = world;
    const setBytesFree = (bytesFree: number | undefined): void => {
      for (const id of others) Object.assign(cluster.disks.get(id) ?? {}, { bytesFree });
    };
    setBytesFree(1);
    await world.advance(2_000);
    // The leader still leads when the call is repeated. The voters are fit again by the time of the election.
    const { arrivals, arriving } = cluster;
    const isOrderToLead = (packet: Parameters<typeof arrivals>[2]): boolean =>
      packet?.kind === 'raft' && packet.message.kind === 'timeout-now';
    cluster.arrivals = (from, to, packet) => (isOrderToLead(packet) ? [400] : arrivals(from, to, packet));
    cluster.arriving = (from, to, packet, deliver) => {
      if (isOrderToLead(packet)) setBytesFree(undefined);
      arriving(from, to, packet, deliver);
    };

    expect(expected).toContain(await transferDuringStop());
  });
});
