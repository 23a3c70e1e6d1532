import { describe, expect, it } from 'vitest';
import type { SessionListener } from '../../../src/gateway/index.ts';
import { grantedTo, openOn, readyCluster, type TestClient } from '../client.ts';
import { fallBehind, untilCaughtUp, upToDate } from '../forwarding/lagging-follower.ts';

const nonceOf = (n: number): string => n.toString(16).padStart(32, '0');

/** A listener that records only the notifications of waiters. */
const recordingListener = (notifications: string[]): SessionListener => ({
  answered: () => {},
  beatAcknowledged: () => {},
  holdRevoked: () => {},
  revokeRequested: () => {},
  contended: ({ name }) => notifications.push(name),
  ended: () => {},
});

describe('the node of a holder', () => {
  const setUp = () => {
    const { cluster, leader, followers } = readyCluster();
    const holder = openOn(cluster, followers[0], 1);
    const other = openOn(cluster, leader, 2);
    const hold = { name: 'x', token: grantedTo(cluster, holder, 'x') };
    const runtime = cluster.runtime(followers[0]);
    const waits = (client: TestClient): void => {
      const sequence = client.acquire('x');
      cluster.time.until(() => client.answers.get(sequence)?.kind === 'queued', 5_000, 'it waits');
      // The follower needs some time to apply it, too.
      cluster.time.advance(500);
    };
    return { cluster, runtime, holder, other, hold, waits, leader };
  };

  it('notifies a watching session of waiters, whichever node they use', () => {
    const { runtime, holder, other, hold, waits, cluster } = setUp();
    waits(other);
    const unasked = holder.contentions.length;

    runtime.watchHold(holder.session, hold);
    const inside = holder.contentions.length;
    cluster.time.advance(10);

    expect([unasked, inside]).toEqual([0, 0]);
    expect(holder.contentions).toEqual([hold]);
    expect(other.contentions).toEqual([]);
  });

  it('does not notify a session that has stopped watching', () => {
    const { runtime, holder, other, hold, waits } = setUp();
    runtime.watchHold(holder.session, hold);
    runtime.unwatchHold(holder.session, hold);

    waits(other);

    expect(holder.contentions).toEqual([]);
  });

  it('drops the watches when another stream takes the session over, or its stream ends', () => {
    const { runtime, holder, other, hold, waits } = setUp();
    const [second, third]: [string[], string[]] = [[], []];
    const [taker, last] = [recordingListener(second), recordingListener(third)];
    runtime.watchHold(holder.session, hold);
    runtime.attach(holder.session, nonceOf(1), taker);
    waits(other);
    const byTaker = [...second];
    runtime.watchHold(holder.session, hold);
    runtime.detach(holder.session, taker);

    runtime.attach(holder.session, nonceOf(1), last);
    waits(other);

    expect([holder.contentions, byTaker, second, third]).toEqual([[], [], [], []]);
  });

  it('still notifies the session when its previous stream ends late', () => {
    const { runtime, holder, other, hold, waits } = setUp();
    const notifications: string[] = [];
    runtime.attach(holder.session, nonceOf(1), recordingListener(notifications));
    runtime.watchHold(holder.session, hold);

    runtime.detach(holder.session, holder);
    waits(other);

    expect(notifications).toEqual(['x']);
  });

  it('notifies the session of waiters that it learns of from a snapshot', () => {
    const harness = upToDate();
    const { cluster, lagging, client } = harness;
    const holder = openOn(cluster, lagging, 2, { ttlMs: 3_600_000 });
    const hold = { name: 'x', token: grantedTo(cluster, holder, 'x') };
    cluster.runtime(lagging).watchHold(holder.session, hold);
    cluster.isolate(lagging);
    client.acquire('x');
    fallBehind(harness);
    const beforehand = holder.contentions.length;

    cluster.heal();
    untilCaughtUp(cluster, lagging);

    expect(beforehand).toBe(0);
    expect(holder.contentions).toEqual([hold]);
  });
});
