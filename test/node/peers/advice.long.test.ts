import { describe, expect, it, vi } from 'vitest';
import { membersIn } from '../../../src/api/provider/administration.ts';
import { admissionWaits } from '../../../src/cli/admin/members.ts';
import { PeerHandshakes } from '../../../src/node/peer-handshakes.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { readyCluster, three } from '../client.ts';
import { fleetOf, recorded } from '../founded-cluster.ts';
import { add, ask, clusterWith, force } from '../member-cluster.ts';

/** The log lines of all nodes from now on, or only those of one. */
function logOf(cluster: SimulatedCluster, nodeId?: string): readonly string[] {
  const lines: string[] = [];
  cluster.logged = (from, text) => void ((nodeId ?? from) === from && lines.push(text));
  return lines;
}

const commandsIn = (lines: readonly string[]): readonly string[] => [
  ...new Set(lines.flatMap((line) => line.match(/holdfast (replace|members add)|replace it/g) ?? [])),
];

describe('a blank node with --join is advised', () => {
  it('only to be replaced if it has lost its disk', () => {
    const { cluster, followers } = readyCluster();
    const [lost] = followers;
    cluster.kill(lost);
    cluster.disks.get(lost)?.wipe();
    const lines = logOf(cluster, lost);

    cluster.join(lost);
    cluster.time.advance(1_000);

    expect(commandsIn(lines)).toEqual(['holdfast replace']);
    expect(lines).toContainEqual(expect.stringContaining('runs without its data (check its path and volume first)'));
  });

  it('no command that needs the majority, if that is lost', () => {
    const { cluster, followers } = readyCluster();
    for (const lost of followers) cluster.kill(lost);
    for (const lost of followers) cluster.disks.get(lost)?.wipe();
    cluster.time.advance(5_000);
    const lines = logOf(cluster);

    for (const lost of followers) cluster.join(lost);
    cluster.time.advance(11_000);

    expect(lines).toContainEqual(expect.stringMatching(/still blank: .* no leader: see "holdfast status"/));
    expect(commandsIn(lines)).toEqual([]);
  });

  it('only to be added if it is new', () => {
    const { cluster } = readyCluster();
    const lines = logOf(cluster, 'd');

    cluster.join('d');
    cluster.time.advance(1_000);

    expect(commandsIn(lines)).toEqual(['holdfast members add']);
  });
});

it('a fleet advises no command for a member that is silent, damaged or blank', () => {
  const cluster = recorded(three);
  const [lost = ''] = cluster.followers();
  const lines = logOf(cluster);

  cluster.kill(lost);
  cluster.disks.get(lost)?.damage('a bad sector');
  cluster.start(lost);
  cluster.time.advance(10_000);
  cluster.kill(lost);
  cluster.disks.get(lost)?.wipe();
  cluster.join(lost);
  cluster.untilReady();

  expect(lines).toContainEqual(expect.stringContaining('joins again by itself'));
  expect(lines).toContainEqual(expect.stringContaining(`${lost} does not answer`));
  expect(commandsIn(lines)).toEqual([]);
});

it('the leader of a fleet asks for the return of a silent founder, and of no other member', () => {
  const cluster = fleetOf('d', 'e');
  const founder = three.find((nodeId) => nodeId !== cluster.leader()) ?? '';
  const other = cluster.leader() === 'd' ? 'e' : 'd';
  const lines = logOf(cluster);

  for (const nodeId of [other, founder]) {
    cluster.kill(nodeId);
    cluster.time.advance(10_000);
  }

  expect(lines).toContainEqual(expect.stringMatching(`^${founder} does not answer .*start it again`));
  expect(lines).toContainEqual(expect.stringMatching(`^${other} does not answer .*need not return`));
});

it('the leader and the command name the address of a new member that cannot be reached', () => {
  const cluster = clusterWith(three, ['d']);
  const leader = cluster.leader() ?? '';
  const lines = logOf(cluster, leader);
  cluster.isolate('d');

  cluster.runtime(leader).administer(add('d'), () => undefined);
  cluster.time.advance(10_000);

  const advice = expect.stringMatching(/does not answer at d:7400: .*advertise/);
  expect(lines).toContainEqual(advice);
  expect(admissionWaits(membersIn(cluster.runtime(leader).status()), ['d'])).toEqual([advice]);
});

it('the leader warns when a change leaves an even number of voters', () => {
  const cluster = clusterWith(three, ['d', 'e']);
  const lines = logOf(cluster);
  const warnings = (): readonly string[] => lines.filter((line) => line.includes('survive no more failures'));

  ask(cluster, add('d'));
  ask(cluster, add('e'));
  expect(warnings()).toEqual([expect.stringContaining('4 voters survive no more failures than 3')]);
  ask(cluster, force('e'));
  expect(warnings()).toHaveLength(2);
});

it('the leader advises neither a start nor a replacement of a member whose certificate it refuses', () => {
  const { cluster, followers } = readyCluster();
  const [member] = followers;
  const lines = logOf(cluster, cluster.leader());
  // The simulated network has no TLS, so each failed attempt is reported as the real transport reports a wrong certificate.
  using _linkDown = vi.spyOn(PeerHandshakes.prototype, 'linkDown').mockImplementation(function (
    this: PeerHandshakes,
    nodeId,
  ) {
    this.refused(nodeId, { code: 'UNAUTHENTICATED', text: 'its certificate is not from an authority in ca', by: 'us' });
  });

  cluster.kill(member);
  cluster.time.advance(10_000);

  expect(lines).toContainEqual(expect.stringMatching(`^${member} does not answer .*the handshake fails`));
  expect(commandsIn(lines)).toEqual([]);
});

it('a leader says that it steps down for lack of a majority, but not when it hands over', () => {
  const { cluster } = readyCluster();
  const lines = logOf(cluster);
  const warnings = (): readonly string[] => lines.filter((line) => line.includes('stopped leading: no majority'));

  const first = cluster.leader() ?? '';
  cluster.stop(first, 5_000, () => undefined);
  cluster.time.advance(6_000);
  expect(warnings()).toEqual([]);

  cluster.kill(three.find((nodeId) => nodeId !== first && nodeId !== cluster.leader()) ?? '');
  cluster.time.advance(3_000);
  expect(warnings()).toHaveLength(1);
});
