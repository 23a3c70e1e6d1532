import { describe, expect, it, vi } from 'vitest';
import { inquiryMsMax } from '../../../src/node/peers/original-inquiry.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { MemoryDisk } from '../../../storage/index.ts';
import { bound, grantedTo, openOn, readyCluster, three } from '../client.ts';
import { ask, clusterWith, observe, standby } from '../member-cluster.ts';

const imageOf = (cluster: SimulatedCluster, host: string) => cluster.disks.get(host)?.image ?? expect.unreachable();

function startClone(cluster: SimulatedCluster, nodeId: string, host = 'clone'): void {
  const disk = new MemoryDisk();
  disk.restore(imageOf(cluster, nodeId));
  cluster.disks.set(host, disk);
  cluster.nodeIdsOf.set(host, nodeId);
  cluster.start(host);
}

const stopped = (cluster: SimulatedCluster): string[] =>
  [...cluster.processes.keys()].filter((host) => cluster.failures(host).length > 0);

function msUntilLinked(cluster: SimulatedCluster, host: string): number {
  const startedAt = cluster.time.now;
  cluster.time.until(() => cluster.processes.get(host)?.links.size !== 0, 10_000, 'a link');
  return cluster.time.now - startedAt;
}

describe('a clone of a running node', () => {
  it.each(['leader', 'follower'])('is quarantined with its log unchanged, and its %s goes on', (role) => {
    const { cluster, leader, followers } = readyCluster();
    const original = role === 'leader' ? leader : followers[0];
    const { log } = imageOf(cluster, original);

    startClone(cluster, original);
    cluster.time.advance(5_000);

    expect(stopped(cluster)).toEqual(['clone']);
    expect(cluster.failures('clone')).toEqual([
      { code: 'CORRUPT_STORAGE', text: expect.stringContaining(`at ${original}:7400, so this one runs on a copy`) },
    ]);
    expect(imageOf(cluster, 'clone')).toMatchObject({ log, damage: expect.stringContaining('copy') });
    expect(grantedTo(cluster, openOn(cluster, original, 1), 'x')).toBe(1);
  });

  it.each([standby, observe])('is also refused if that has no vote: %#', (admit) => {
    const cluster = clusterWith(['a'], ['b']);
    expect(ask(cluster, admit('b'))).toEqual({ ok: true });
    cluster.untilReady(['a', 'b']);

    startClone(cluster, 'b');
    startClone(cluster, 'a', 'other clone');
    cluster.time.advance(1_000);

    expect(stopped(cluster)).toEqual(['clone', 'other clone']);
  });

  it('neither dials nor admits anybody afterwards, so its original can restart', () => {
    const { cluster, followers } = readyCluster();
    startClone(cluster, followers[0]);
    cluster.time.advance(1_000);
    const { handlers } = cluster.processes.get('clone') ?? {};
    const peer = cluster.processes.get(followers[1])?.handlers?.hello() ?? expect.unreachable();

    cluster.kill(followers[0]);
    cluster.time.advance(1_000);
    cluster.start(followers[0]);

    cluster.untilReady();
    expect(handlers?.judge(peer, false)).toMatchObject({ code: 'QUARANTINED' });
  });

  it('is not admitted by a peer without a link to the original, while another peer still asks', () => {
    const { cluster, leader, followers } = readyCluster();
    cluster.cut(leader, followers[0]);
    cluster.breakLink(followers[0], leader);
    cluster.diskMs.set(leader, 500);

    startClone(cluster, leader);
    cluster.time.advance(1_000);

    expect(stopped(cluster)).toEqual(['clone']);
  });

  it('wins if the original answers too late, and that costs only one of them', () => {
    const { cluster, followers } = readyCluster();
    cluster.diskMs.set(followers[0], inquiryMsMax + 100);
    // The question reaches the peers late, so their answers come after the clone has greeted them.
    for (const id of three) cluster.pause(id);

    startClone(cluster, followers[0]);
    cluster.time.advance(500);
    cluster.diskMs.set(followers[0], inquiryMsMax - 200);
    for (const id of three) cluster.resume(id);
    cluster.time.advance(10_000);

    expect(stopped(cluster)).toEqual([followers[0]]);
    expect(cluster.runtime('clone').isReady).toBe(true);
  });

  it('greets nobody if it stops before it has an answer', () => {
    const { cluster, followers } = readyCluster();
    cluster.diskMs.set(followers[0], 500);
    startClone(cluster, followers[0]);
    cluster.time.advance(100);

    cluster.runtime('clone').stop({ deadlineMs: 100 }, () => undefined);
    cluster.time.advance(5_000);

    expect(cluster.processes.get('clone')?.links.size).toBe(0);
    expect(stopped(cluster)).toEqual([]);
  });
});

describe('a restart', () => {
  it('waits for no silent member if the leader answers', () => {
    const cluster = clusterWith(['a', 'b', 'c', 'd', 'e']);
    const [silent = '', restarted = ''] = cluster.followers();
    cluster.pause(silent);
    cluster.kill(restarted);
    cluster.time.advance(10);

    cluster.start(restarted);

    expect(msUntilLinked(cluster, restarted)).toBeLessThan(100);
  });

  it('waits for no member that is down', () => {
    const { cluster } = readyCluster();
    for (const id of three) cluster.kill(id);

    cluster.start('a');
    cluster.start('b');

    expect(msUntilLinked(cluster, 'a')).toBeLessThan(100);
  });

  it('waits for a silent member only up to the limit', () => {
    const { cluster, leader, followers } = readyCluster();
    cluster.pause(leader);
    cluster.kill(followers[0]);

    cluster.start(followers[0]);

    expect(msUntilLinked(cluster, followers[0])).toBeCloseTo(inquiryMsMax + 50, -2.1);
  });

  it('on a moved volume succeeds although the former process runs, if that cannot write', () => {
    const { cluster, followers } = readyCluster();
    cluster.disks.get(followers[0])?.powerOff();

    startClone(cluster, followers[0]);

    cluster.untilReady(['clone']);
  });
});

describe('the question for its directory', () => {
  const answerOf = (cluster: SimulatedCluster, to: (boot: string) => string): unknown => {
    const handlers = cluster.processes.get('a')?.handlers ?? expect.unreachable();
    const [from, done] = [handlers.hello(), vi.fn()];
    handlers.answer({ about: 'directory', to: to(from.boot), from }, done);
    cluster.time.advance(10);
    return done.mock.calls;
  };

  it('is only answered by the process that it names, because a proxy can pass it to a successor', () => {
    const { cluster } = readyCluster();

    expect(answerOf(cluster, (boot) => boot)).toMatchObject([[{ runsAt: 'a:7400' }]]);
    expect(answerOf(cluster, () => 'former')).toMatchObject([[{ runsAt: undefined }]]);
  });

  it('stops the node if the write fails, like any storage error', () => {
    const fail = (done: (outcome: unknown) => void): void => done({ ok: false, error: new Error('EIO') });
    const { cluster } = readyCluster({
      wrapStore: (_, store) =>
        new Proxy(store, { get: (of, key) => (key === 'confirmDirectory' ? fail : bound(of, key)) }),
    });

    expect(answerOf(cluster, (boot) => boot)).toMatchObject([[{ runsAt: undefined }]]);
    expect(cluster.failures('a')).toMatchObject([{ code: 'BACKEND', text: 'EIO' }]);
  });
});
