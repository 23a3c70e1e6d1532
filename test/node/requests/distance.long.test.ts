import { describe, expect, it } from 'vitest';
import type { NodeLimits } from '../../../src/node/index.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';

interface Setting {
  readonly calls: number;
  readonly roundTripMs: number;
  readonly place: 'leader' | 'follower';
  readonly limits?: Partial<NodeLimits>;
}

/** One process makes a burst. Unless it is alone, another makes one call after the other meanwhile. */
function burst(
  { calls, roundTripMs, place, limits = {} }: Setting,
  isAlone = false,
): { readonly ms: number; readonly otherMedianMs: number; readonly quietMs: number } {
  const { cluster, leader, followers } = readyCluster({ limits });
  const { time } = cluster;
  cluster.linkMs = () => roundTripMs / 2;
  // Simulated processors take no time, so the disks stand in for the cost of a request.
  cluster.writeMs = (_, bytes) => 0.3 + bytes / 2_000;
  const sender = openOn(cluster, place === 'leader' ? leader : followers[0], 1);
  const other = openOn(cluster, followers[1], 2);
  const timeCall = (): number => {
    const from = time.now;
    grantedTo(cluster, other, `other/${from}`);
    return time.now - from;
  };
  const quietMs = timeCall();
  if (isAlone) time.advance(1_500);
  const beganAt = time.now;
  const times: number[] = [];
  for (let at = 0; at < calls; at += 1) sender.acquire(`burst/${at}`);
  while (!isAlone && sender.answers.size < calls) times.push(timeCall());
  time.until(() => sender.answers.size === calls, 5_000, 'all are answered');
  const otherMedianMs = times.sort((one, another) => one - another)[times.length >> 1] ?? 0;
  return { ms: time.now - beganAt, otherMedianMs, quietMs };
}

describe.each(['leader', 'follower'] as const)('at a %s', (place) => {
  it('a burst over a long distance is not much slower beside another process, and delays that one little', () => {
    const setting = { calls: 5_000, roundTripMs: 20, place };

    const [alone, beside] = [burst(setting, true), burst(setting)];

    expect(beside.ms).toBeLessThan(1.6 * alone.ms);
    expect(beside.otherMedianMs).toBeLessThan(4 * beside.quietMs);
  });

  it('a burst that keeps the cluster busy delays others no more than with the fixed bound', () => {
    const setting = { calls: 1_500, roundTripMs: 0.1, place };

    const [fixed, adapted] = [burst({ ...setting, limits: { burstSlowdownMax: 0 } }), burst(setting)];

    expect(adapted.otherMedianMs).toBeLessThan(1.1 * fixed.otherMedianMs);
  });

  it('forwarding and replication keep up with 200 separate requests in each round trip', () => {
    const { cluster, leader, followers } = readyCluster();
    cluster.linkMs = () => 10;
    const sender = openOn(cluster, place === 'leader' ? leader : followers[0], 1);

    for (let at = 0; at < 2_000; at += 1) {
      sender.acquire(`stream/${at}`);
      cluster.time.advance(0.1);
    }
    cluster.time.advance(60);

    expect(sender.answers.size).toBe(2_000);
  });
});
