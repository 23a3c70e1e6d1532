import { describe, expect, it } from 'vitest';
import { grantedTo, openOn, readyCluster } from '../client.ts';
import { fallBehind, untilCaughtUp, upToDate } from '../forwarding/lagging-follower.ts';

const by = { actor: 'ann', reason: 'it hangs' };
const force = { kind: 'force-release', name: 'x', token: undefined, ...by } as const;

describe('the node of a holder', () => {
  it('notifies only the session of the holder of a release request and of a forced release', () => {
    const { cluster, leader, followers } = readyCluster();
    const [holder, bystander] = [openOn(cluster, followers[0], 1), openOn(cluster, followers[0], 2)];
    const operator = openOn(cluster, leader, 3);
    const token = grantedTo(cluster, holder, 'x');

    operator.order({ ...force, kind: 'request-revoke' });
    operator.order(force);
    cluster.time.until(() => holder.takenAway.length > 0, 5_000, 'the notification');

    const notice = { name: 'x', token, by: { session: operator.session, ...by } };
    expect(holder.revokes).toEqual([notice]);
    expect(holder.takenAway).toEqual([notice]);
    expect([...bystander.takenAway, ...bystander.revokes, ...operator.takenAway]).toEqual([]);
    expect(holder.ended_).toBeUndefined();
  });

  it('reports which operator closed its session', () => {
    const { cluster, leader, followers } = readyCluster();
    const [holder, operator] = [openOn(cluster, followers[0], 1), openOn(cluster, leader, 2)];

    operator.order({ kind: 'end-session', target: holder.session, ...by });
    cluster.time.until(() => holder.ended_ !== undefined, 5_000, 'the notification');

    expect(holder.ended_).toBe('closed');
    expect(holder.endedBy).toEqual({ session: operator.session, ...by });
  });

  it('logs the actor of a forced action once, on the leader', () => {
    const reported: object[] = [];
    const tell = (about: object, text: string): void => void (text.includes('by force') && reported.push(about));
    const quiet = (): void => undefined;
    const { cluster, leader, followers } = readyCluster({
      logger: { debug: quiet, info: tell, warn: quiet, error: quiet },
    });
    const [holder, operator] = [openOn(cluster, followers[0], 1), openOn(cluster, leader, 2)];
    const token = grantedTo(cluster, holder, 'x');

    operator.order(force);
    operator.order({ kind: 'end-session', target: holder.session, ...by });
    cluster.time.until(() => holder.ended_ !== undefined, 5_000, 'the notification');

    expect(reported).toMatchObject([
      { lock: 'x', token, ...by },
      { session: holder.session, ...by },
    ]);
  });

  it('notifies the session when it learns of the action from a snapshot', () => {
    const harness = upToDate();
    const { cluster, lagging, client } = harness;
    const holder = openOn(cluster, lagging, 2, { ttlMs: 3_600_000 });
    const token = grantedTo(cluster, holder, 'x');
    cluster.isolate(lagging);
    client.order(force);
    fallBehind(harness);
    const beforehand = holder.takenAway.length;

    cluster.heal();
    untilCaughtUp(cluster, lagging);

    expect(beforehand).toBe(0);
    expect(holder.takenAway).toMatchObject([{ name: 'x', token, by }]);
  });
});
