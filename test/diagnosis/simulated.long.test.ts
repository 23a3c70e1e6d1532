import { expect, it } from 'vitest';
import { healthOf } from '../../src/dashboard/health.ts';
import { type Answer, type ClusterState, diagnose, type Finding, stateOf } from '../../src/diagnosis/index.ts';
import { checkupIn, decodeStatus } from '../../src/gateway/index.ts';
import { SimulatedCluster, simulatedTimings } from '../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, three } from '../node/client.ts';
import { laggingFollower, untilCaughtUp } from '../node/forwarding/lagging-follower.ts';

/** Errors and warnings. Simulated nodes have no options to report, so those checks are always unknown. */
const findingsOf = (cluster: SimulatedCluster): readonly Finding[] =>
  diagnose(survey(cluster)).filter(({ severity }) => severity !== 'unknown');

function survey(cluster: SimulatedCluster): ClusterState {
  const answers: Answer[] = [];
  for (const id of three) {
    const endpoint = `${id}:7400`;
    if (!cluster.isAlive(id)) answers.push({ endpoint, error: 'nobody listens there', cause: 'refused' });
    else {
      cluster.runtime(id).query({ kind: 'status' }, (outcome) => {
        if (outcome.ok)
          answers.push({ endpoint, status: decodeStatus(outcome.value), checkup: checkupIn(outcome.value) });
      });
    }
  }
  cluster.time.until(() => answers.length === three.length, 1_000, 'all have answered');
  return stateOf({ answers });
}

const shortly = (findings: readonly Finding[]): readonly string[] =>
  findings.map(({ severity, check, nodeId = '' }) => `${severity} ${check} ${nodeId}`.trim());

function setFreeBytes(cluster: SimulatedCluster, nodeIds: readonly string[], bytes: number): void {
  for (const [id, disk] of cluster.disks) if (nodeIds.includes(id)) disk.bytesFree = bytes;
  cluster.time.advance(5_000);
}

it('warns of a member that is down and of the missing spare, and finds an error without a majority', () => {
  const { cluster, followers } = readyCluster();
  expect(findingsOf(cluster)).toEqual([]);

  cluster.kill(followers[0]);
  cluster.time.advance(5_000);
  expect(shortly(findingsOf(cluster))).toEqual([`warning member ${followers[0]}`, 'warning spare']);

  cluster.kill(followers[1]);
  cluster.time.advance(5_000);
  expect(findingsOf(cluster)[0]).toMatchObject({ severity: 'error', check: 'majority' });
});

it('has no spare beside one hanging disk, and finds an error with two', () => {
  const { cluster, leader, followers } = readyCluster();
  const client = openOn(cluster, leader, 1, { ttlMs: 60_000 });
  const hang = (nodeId: string): void => {
    cluster.diskMs.set(nodeId, 60_000);
    client.acquire(nodeId);
    cluster.time.advance(5_000);
  };

  hang(followers[0]);
  expect(shortly(findingsOf(cluster))).toEqual([`warning member ${followers[0]}`, 'warning spare']);

  hang(followers[1]);
  expect(findingsOf(cluster)[0]).toMatchObject({ severity: 'error', check: 'majority' });
  expect(healthOf(cluster.runtime(leader).status(), 0).level).toBe('bad');
});

it('finds nothing in an idle cluster whose long election timeout makes heartbeats rare', () => {
  const cluster = new SimulatedCluster(three, { timings: { ...simulatedTimings, electionTimeoutMs: 25_000 } });
  cluster.startAll();
  cluster.time.advance(120_000);

  for (let seconds = 0; seconds < 10; seconds += 1) {
    cluster.time.advance(1_000);
    expect(shortly(findingsOf(cluster))).toEqual([]);
  }
});

it('does not count a member as running that answers, but is cut off from the leader', () => {
  const { cluster, followers } = readyCluster();

  cluster.isolate(followers[0]);
  cluster.time.advance(10_000);

  expect(findingsOf(cluster)).toMatchObject([
    { nodeId: followers[0], message: expect.stringContaining('the leader does not hear it') },
    { check: 'spare' },
  ]);
});

it('finds an error if all nodes run, but none reaches another', () => {
  const { cluster } = readyCluster();

  for (const id of three) cluster.isolate(id);
  cluster.time.advance(10_000);

  expect(findingsOf(cluster)[0]).toMatchObject({ severity: 'error', check: 'grants' });
});

it('finds an error in a sealed cluster', () => {
  const cluster = new SimulatedCluster(three);
  cluster.isSealed = true;
  cluster.startAll();
  cluster.time.advance(10_000);

  expect(findingsOf(cluster)).toMatchObject([
    { severity: 'error', check: 'grants', remedy: expect.stringContaining('unseal') },
  ]);
});

it('tells a member that has lost its disk how to get its place back', () => {
  const { cluster, followers } = readyCluster();
  const [lost] = followers;

  cluster.kill(lost);
  cluster.disks.delete(lost);
  cluster.start(lost);
  cluster.time.advance(5_000);

  expect(findingsOf(cluster)).toMatchObject([
    { nodeId: lost, remedy: expect.stringContaining(`run "holdfast replace ${lost}"`) },
    { check: 'spare' },
  ]);
});

it('tells the operator to wait while a member is being replaced', () => {
  const { cluster, leader, followers } = readyCluster();
  const [lost] = followers;
  cluster.kill(lost);
  cluster.disks.delete(lost);
  cluster.start(lost);
  cluster.time.advance(5_000);

  cluster.linkMs = () => 20;
  cluster.runtime(leader).administer({ kind: 'replace', nodeId: lost }, () => undefined);
  cluster.time.until(() => cluster.runtime(lost).status().role === 'learner', 5_000, 'it is admitted');

  expect(findingsOf(cluster)).toMatchObject([
    {
      nodeId: lost,
      message: expect.stringContaining('is receiving its data again'),
      remedy: expect.stringContaining('wait'),
    },
    { check: 'spare' },
  ]);
});

it('warns of a member in quarantine, and does not count its vote', () => {
  const { cluster, followers } = readyCluster();
  const [damaged] = followers;
  cluster.kill(damaged);
  cluster.disks.get(damaged)?.damage('a checksum is wrong');
  cluster.start(damaged);
  cluster.time.advance(5_000);

  expect(findingsOf(cluster)).toMatchObject([
    { nodeId: damaged, message: expect.stringMatching(/is in quarantine: .*a checksum is wrong/) },
    { check: 'spare' },
  ]);
});

it('warns of a node that runs, but was not admitted', () => {
  const { cluster } = readyCluster();
  cluster.join('d');
  cluster.time.advance(5_000);

  const answers = [...three, 'd'].map((id) => ({ endpoint: `${id}:7400`, status: cluster.runtime(id).status() }));

  expect(diagnose(stateOf({ answers }))).toMatchObject([{ nodeId: 'd', message: 'd at d:7400 is not a member' }]);
});

it('warns of a sick member, also on the dashboard', () => {
  const { cluster, leader, followers } = readyCluster();
  const [slow] = followers;
  const client = openOn(cluster, leader, 1, { ttlMs: 3_600_000 });

  cluster.diskMs.set(slow, 600);
  for (let count = 0; count < 20; count += 1) {
    grantedTo(cluster, client, `lock-${count}`);
    cluster.time.advance(500);
  }

  const sick = `${slow} has a slow disk`;
  expect(findingsOf(cluster)).toMatchObject([
    { check: 'member', nodeId: slow, message: expect.stringContaining(sick) },
  ]);
  expect(healthOf(cluster.runtime(slow).status(), 0)).toMatchObject({
    level: 'warning',
    remarks: [expect.stringContaining(sick)],
  });
});

it('warns of little disk space, and finds an error when the leader has none, also on the dashboard', () => {
  const { cluster, leader, followers } = readyCluster();

  setFreeBytes(cluster, [followers[0]], 100 * 2 ** 20);
  expect(findingsOf(cluster)).toMatchObject([{ check: 'disk', message: expect.stringContaining('100 MiB left') }]);

  setFreeBytes(cluster, three, 1);
  const findings = shortly(findingsOf(cluster)).toSorted();
  expect(findings).toEqual([`error grants ${leader}`, ...three.map((id) => `warning disk ${id}`)]);
  expect(healthOf(cluster.runtime(leader).status(), 0).level).toBe('bad');
});

it('warns of snapshots that keep failing, in the log once a minute, until one is delivered', () => {
  const { cluster, lagging } = laggingFollower();
  const lines: string[] = [];
  cluster.logged = (_nodeId, text) => {
    if (text.includes('times in a row')) lines.push(text);
  };
  cluster.linkMs = (_from, _to, packet) => {
    const isThirdChunk =
      packet?.kind === 'snapshot' &&
      !packet.isReply &&
      Array.isArray(packet.body) &&
      packet.body[0] === 'chunk' &&
      packet.body[2] === 3;
    return isThirdChunk ? Number.POSITIVE_INFINITY : 1;
  };

  cluster.heal();
  cluster.time.advance(10_000);
  expect(shortly(findingsOf(cluster))).toEqual([
    `warning member ${lagging}`,
    'warning spare',
    `warning snapshots ${lagging}`,
  ]);
  expect(lines).toEqual([expect.stringContaining(`the snapshot for node ${lagging} has failed`)]);

  cluster.linkMs = () => 1;
  untilCaughtUp(cluster, lagging);
  // Its acknowledgement has yet to reach the leader.
  cluster.time.advance(10);
  expect(findingsOf(cluster)).toEqual([]);
});

it('does not blame snapshots for a member that is down', () => {
  const { cluster, lagging } = laggingFollower();

  cluster.kill(lagging);
  cluster.heal();
  cluster.time.advance(30_000);

  expect(shortly(findingsOf(cluster))).toEqual([`warning member ${lagging}`, 'warning spare']);
});

it('says in the log and in a finding that a follower has lost acknowledged entries', () => {
  const { cluster, leader, followers } = readyCluster();
  const [reverted] = followers;
  const client = openOn(cluster, leader, 1, { ttlMs: 60_000 });
  const lines: string[] = [];
  cluster.logged = (_nodeId, text) => void lines.push(text);
  const disk = cluster.disks.get(reverted) ?? expect.unreachable();
  const { image } = disk;
  grantedTo(cluster, client, 'before');
  cluster.time.advance(500);

  cluster.kill(reverted);
  disk.restore(image);
  cluster.start(reverted);
  grantedTo(cluster, client, 'after');
  cluster.time.advance(10_000);

  expect(findingsOf(cluster)).toMatchObject([
    { nodeId: reverted, message: expect.stringContaining('old copy'), remedy: expect.stringContaining('replace') },
    { check: 'spare' },
  ]);
  expect(lines.join('\n')).toContain('old copy');
  expect(lines.join('\n')).not.toContain('start it again');
});

it('does not call a node sick whose peers have faltered and then ended', () => {
  const { cluster, leader, followers } = readyCluster();
  cluster.linkMs = () => 150;
  cluster.time.until(() => cluster.runtime(leader).status().sickness !== undefined, 20_000, 'its links are slow');

  for (const id of followers) cluster.kill(id);
  cluster.time.advance(15_000);

  expect(cluster.runtime(leader).status().sickness).toBeUndefined();
  expect(findingsOf(cluster).filter(({ nodeId }) => nodeId === leader)).toEqual([]);
});

it('warns of followers that reach the leader but not each other', () => {
  const { cluster, followers } = readyCluster();
  const [one, other] = followers;

  cluster.cut(one, other);
  cluster.breakLink(one, other);
  cluster.breakLink(other, one);
  cluster.time.advance(10_000);

  expect(shortly(findingsOf(cluster))).toEqual(['warning link']);
});
