import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Answer } from '../../src/commands/index.ts';
import { type LastAnswers, lacksAnswers, withAnswer } from '../../src/gateway/index.ts';
import type { HoldfastClient } from '../../src/index.ts';
import { Runtime } from '../../src/node/index.ts';
import { three } from '../node/client.ts';
import { World } from '../sim/world/world.ts';

async function setUp(): Promise<{ world: World; provider: HoldfastClient; goBack: () => () => Promise<void> }> {
  const world = new World(three, { seed: 1, ttlMs: 20_000 });
  onTestFinished(() => world.close());
  for (const id of three) world.start(id);
  await world.until(() => world.areReady(), 10_000);
  const goBack = (): (() => Promise<void>) => {
    const disks = three.map((id) => world.cluster.disks.get(id) ?? expect.unreachable());
    const images = disks.map(({ image }) => image);
    return async () => {
      for (const id of three) world.kill(id);
      for (const [at, disk] of disks.entries()) disk.restore(images[at] ?? expect.unreachable());
      for (const id of three) world.start(id);
      await world.until(() => world.areReady(), 10_000);
      await world.advance(1_500);
    };
  };
  return { world, provider: world.startClient('holder').provider, goBack };
}

const forgotten = { code: 'LOCK_LOST', reason: 'session', message: expect.stringContaining('has forgotten') };

describe('after all disks have gone back, a holder', () => {
  it.each(['grant', 'release', 'write'])('loses its locks if the cluster lacks its last %s', async (kind) => {
    const { world, provider, goBack } = await setUp();
    const [kept, other] = [
      await world.settle(provider.acquireLock('kept')),
      await world.settle(provider.acquireLock('other')),
    ];
    await world.advance(500);
    const restore = goBack();
    if (kind === 'grant') await world.settle(provider.acquireLock('later'));
    if (kind === 'release') await world.settle(other.release());
    if (kind === 'write') await world.settle(provider.createRegister('r').set('paid', { guard: kept }));

    await restore();

    expect(kept.signal.reason).toMatchObject(forgotten);
  });

  it('gets the same cause if its whole session is forgotten', async () => {
    const { world, provider, goBack } = await setUp();
    const restore = goBack();
    const handle = await world.settle(provider.acquireLock('later'));

    await restore();

    expect(handle.signal.reason).toMatchObject(forgotten);
  });

  it('loses its lock if the cluster lacks its reentry, because one release would then free it', async () => {
    const { world, provider, goBack } = await setUp();
    const enter = () => world.settle(provider.acquireLock('x', { reentrant: true, owner: 'o' }));
    const outer = await enter();
    await world.advance(500);
    const restore = goBack();
    await enter();

    await restore();

    expect(outer.signal.reason).toMatchObject(forgotten);
  });

  it('gets the same cause if another session has got the id of its own', async () => {
    const { world, provider, goBack } = await setUp();
    const restore = goBack();
    const handle = await world.settle(provider.acquireLock('later'));
    world.faults.isolate('holder');
    await restore();
    await world.settle(world.startClient('other').provider.acquireLock('other'));

    world.cluster.heal();
    await world.advance(3_000);

    expect(handle.signal.reason).toMatchObject(forgotten);
  });

  it.each(['an acquire', 'a guarded write'])(
    'learns of its loss although it sends %s while the check takes long',
    async (kind) => {
      const { world, provider, goBack } = await setUp();
      const kept = await world.settle(provider.acquireLock('kept'));
      await world.advance(500);
      const restore = goBack();
      const handle = await world.settle(provider.acquireLock('later'));
      const query = Runtime.prototype.query;
      using _slow = vi.spyOn(Runtime.prototype, 'query').mockImplementation(function (this: Runtime, asked, done) {
        const isCheck = asked.kind === 'inspect' && asked.name === 'barrier';
        world.time.at(isCheck ? 3_000 : 0, () => query.call(this, asked, done));
      });
      await restore();

      if (kind === 'an acquire') await world.settle(provider.acquireLock('next'));
      else await world.settle(provider.createRegister('r').set('paid', { guard: kept }));
      expect(handle.isHeld).toBe(true);
      await world.advance(3_000);

      expect(handle.signal.reason).toMatchObject(forgotten);
    },
  );

  it('keeps its locks if nothing of its own is missing', async () => {
    const { world, provider, goBack } = await setUp();
    const handle = await world.settle(provider.acquireLock('kept'));
    await world.advance(500);

    await goBack()();

    expect(handle.isHeld).toBe(true);
  });
});

describe('a client that must attach at a follower without its last grant', () => {
  async function attachAtLagging(lag: (world: World, follower: string) => void) {
    const { world, provider } = await setUp();
    await world.settle(provider.acquireLock('first'));
    await world.advance(500);
    const { gateway } = world.applications.get('holder') as ReturnType<World['startClient']>;
    const follower = world.cluster.followers().find((id) => id !== gateway.server?.nodeId) ?? '';
    lag(world, follower);
    const handle = await world.settle(provider.acquireLock('second'));
    for (const id of three.filter((each) => each !== follower)) {
      world.cluster.cut('holder', id);
      world.cluster.breakStreams(id);
    }
    return { world, handle, isAttached: () => gateway.server?.nodeId === follower && gateway.route === 'open' };
  }

  it('waits until that has caught up, and keeps its lock', async () => {
    const { world, handle, isAttached } = await attachAtLagging(({ cluster }, follower) => {
      cluster.linkMs = (_, to, packet) =>
        to === follower && packet?.kind === 'raft' && packet.message.kind === 'append' ? 3_000 : 1;
    });

    expect(await world.until(isAttached, 10_000)).toBe(true);
    expect(handle.isHeld).toBe(true);
  });

  it('keeps its lock while that gets no entries, and its release still frees the lock', async () => {
    const { world, handle } = await attachAtLagging(({ cluster }, follower) => {
      cluster.arrivals = (_, to, packet) =>
        to === follower && packet?.kind === 'raft' && packet.message.kind === 'append' ? [] : [1];
    });
    const next = world.startClient('waiter').provider.acquireLock('second');
    await world.advance(25_000);
    expect(handle.isHeld).toBe(true);

    void handle.release().catch(() => undefined);

    expect(await world.settle(next)).toMatchObject({ isHeld: true });
  });
});

describe('the last answers', () => {
  const granted = (token: number): Answer => ({ kind: 'granted', token, grantedAt: 0 });
  const lastOf = (...answers: readonly (readonly [number, Answer])[]): LastAnswers | undefined =>
    answers.reduce<LastAnswers | undefined>(
      (last, [sequence, answer]) => withAnswer(last, sequence, answer),
      undefined,
    );

  it('keep the newest grant when older answers are repeated after it', () => {
    expect(lastOf([1, granted(9)], [2, granted(8)], [3, { kind: 'released' }])).toEqual({
      grant: 1,
      token: 9,
      change: 3,
    });
  });

  it('leave out what a node can answer without its table', () => {
    expect(
      lastOf([1, { kind: 'denied', text: '' }], [2, { kind: 'cancelled' }], [3, { kind: 'queued' }]),
    ).toBeUndefined();
  });

  it.each([
    [undefined, true],
    [{ kind: 'queued' }, true],
    [granted(10), true],
    [granted(9), false],
    [{ kind: 'already-granted', token: 9 }, false],
    [{ kind: 'stale' }, false],
  ] as const)('are lacking in a table that has %j for a grant with the token 9: %s', (answer, isLacking) => {
    expect(lacksAnswers({ grant: 1, token: 9, change: 0 }, () => answer)).toBe(isLacking);
  });
});
