import { describe, expect, it } from 'vitest';
import { diagnose, stateOf } from '../../../src/diagnosis/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { untilFounded } from '../fleet-clients.ts';
import { add, ask, clusterWith } from '../member-cluster.ts';

const first = ['a', 'b', 'c'];

function reasonOf(cluster: SimulatedCluster, nodeId: string): string | undefined {
  cluster.time.advance(6_000);
  return cluster.runtime(nodeId).status().reason;
}

function allJoining(): SimulatedCluster {
  const cluster = new SimulatedCluster(first);
  cluster.isSealed = true;
  for (const nodeId of first) cluster.join(nodeId);
  return cluster;
}

describe('a blank node', () => {
  it('founds nothing and names --join if all first members have it, also in the advice of the CLI', () => {
    const cluster = allJoining();

    const reason = reasonOf(cluster, 'a');
    const answers = first.map((id) => ({ endpoint: id, status: cluster.runtime(id).status() }));
    const [finding] = diagnose(stateOf({ answers }));

    expect(first.map((id) => cluster.runtime(id).status().role)).toEqual(['blank', 'blank', 'blank']);
    expect(reason).toMatch(/all listed members are blank too: .* start all first members without --join$/);
    expect(finding?.message).toContain(`a is blank: ${reason}`);
  });

  it('advises no new cluster while members do not answer, because they may run', () => {
    const cluster = allJoining();
    cluster.isolate('a');

    expect(reasonOf(cluster, 'a')).toMatch(/check that the members are running, and that this node can reach them$/);
  });

  it('logs its reason after ten seconds, and then once a minute', () => {
    const cluster = allJoining();
    const seconds: number[] = [];
    cluster.logged = (nodeId, text) => {
      if (nodeId === 'a' && /still blank.*without --join/.test(text))
        seconds.push(Math.floor(cluster.time.now / 1_000));
    };

    cluster.time.advance(75_000);

    expect(seconds).toEqual([10, 70]);
  });

  it('names the first member that does not answer, also after it has answered once', () => {
    const cluster = new SimulatedCluster([...first, 'd']);
    for (const nodeId of first) cluster.start(nodeId);
    cluster.time.advance(500);
    cluster.kill('c');

    expect(reasonOf(cluster, 'a')).toBe(
      'waits until all first members are running and can reach each other (c does not answer at c:7400; d does not answer at d:7400)',
    );
  });

  it('names the first member that has --join', () => {
    const cluster = new SimulatedCluster(first);
    cluster.joining.add('c');
    cluster.startAll();

    expect(reasonOf(cluster, 'a')).toContain(
      '(node c is blank and was started with --join, so it will not start a new cluster)',
    );
  });

  it('names the first member that was started with other members', () => {
    const cluster = new SimulatedCluster(first);
    cluster.membersFor = (id) => (id === 'c' ? { ...cluster.members, d: 'd:7400' } : cluster.members);
    cluster.startAll();

    expect(reasonOf(cluster, 'a')).toContain('were started with different members');
  });

  it('that replaces a founder by itself causes no warning about refusals, and no advice to run a command', () => {
    const [lines, warnings]: [string[], string[]] = [[], []];
    const note = (_: object, text: string): void => void lines.push(text);
    const warn = (fields: object, text: string): void => void ('peer' in fields ? warnings : lines).push(text);
    const cluster = new SimulatedCluster(first, { logger: { debug: note, info: note, warn, error: warn } });
    cluster.founders = { nodeIds: first, ttlMax: 2_000 };
    cluster.startAll();
    untilFounded(cluster);
    const [lost = ''] = cluster.followers();
    cluster.kill(lost);
    cluster.disks.delete(lost);

    cluster.join(lost);
    cluster.untilReady();

    expect(warnings).toEqual([]);
    expect(lines.filter((text) => /holdfast (replace|members add)/.test(text))).toEqual([]);
  });

  it('names the addresses at which it looks for the cluster to join', () => {
    const cluster = new SimulatedCluster(['a']);
    cluster.join('d');

    expect(reasonOf(cluster, 'd')).toContain(
      'cannot reach any member of an existing one (a does not answer at a:7400)',
    );
  });

  it('says that it is blank when a local query times out, and does not advise a local query', () => {
    const cluster = clusterWith(first, ['d']);
    const outcomes: unknown[] = [];

    cluster.runtime('d').query({ kind: 'inspect', name: 'x', consistency: 'local' }, (each) => outcomes.push(each));
    cluster.time.until(() => outcomes.length > 0, 60_000, 'an answer');

    expect(outcomes).toMatchObject([
      { failure: { code: 'CONNECTION', text: expect.stringMatching(/^this node is blank/) } },
    ]);
  });

  it('names the command that admits it, and has no reason afterwards', () => {
    const cluster = clusterWith(first, ['d']);

    const before = reasonOf(cluster, 'd');
    ask(cluster, add('d'));

    expect([before, reasonOf(cluster, 'd')]).toEqual(['waits to be admitted: run "holdfast members add d"', undefined]);
  });

  it('names the command that replaces its lost disk, and the way out if that cluster has ended', () => {
    const cluster = clusterWith(first);
    cluster.kill('c');
    cluster.disks.delete('c');
    cluster.start('c');

    const withCluster = reasonOf(cluster, 'c');
    for (const nodeId of ['a', 'b']) cluster.kill(nodeId);

    expect(withCluster).toBe('waits to be admitted: run "holdfast replace c"');
    expect(reasonOf(cluster, 'c')).toContain('Restart it only if that cluster is gone for good');
  });
});
