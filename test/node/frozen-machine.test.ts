import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../src/testing/index.ts';
import { Holder } from './holder.ts';

const three = ['n1', 'n2', 'n3'];

/** A holder on a follower whose virtual machine was stopped with all its clocks, until another node had the lock. */
const thawed = () => {
  const cluster = new SimulatedCluster(three);
  for (const id of three) cluster.start(id);
  cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'somebody leads');
  const leader = cluster.leader() ?? '';
  const [frozen = '', other = ''] = three.filter((id) => id !== leader);
  const holder = new Holder(cluster, frozen).get('x');
  cluster.time.advance(1_000);
  const frozenAt = cluster.time.now;
  cluster.clock(frozen).freeze();
  const next = new Holder(cluster, other).get('x');
  const frozenMs = cluster.time.now - frozenAt;
  // Messages to the node are still delayed, so only its clocks could show the stop.
  for (const id of three) cluster.cut(id, frozen);
  cluster.clock(frozen).resume();
  return { cluster, frozen, holder, next, frozenMs };
};

describe('a virtual machine that was stopped together with its clocks', () => {
  it('still considers a lost lock held, because no clock shows the pause: the limit of G8', () => {
    const { holder, next } = thawed();

    expect([holder.isHeld, next.isHeld]).toEqual([true, true]);
    expect(next.hold?.token).toBeGreaterThan(holder.hold?.token ?? Number.POSITIVE_INFINITY);
  });

  it('stops considering the lock held as soon as its wall clock is corrected', () => {
    const { cluster, frozen, frozenMs, holder } = thawed();

    cluster.clock(frozen).stepWall(frozenMs);

    expect(holder.isHeld).toBe(false);
  });

  it('learns of the loss with the first message that it receives', () => {
    const { cluster, holder } = thawed();

    cluster.heal();
    cluster.time.until(() => holder.events.at(-1)?.startsWith('lost') === true, 5_000, 'the holder hears of it');

    expect(holder.isHeld).toBe(false);
  });
});
