import { describe, expect, it } from 'vitest';
import { type FleetCluster, precedes } from '../../../src/host/auto-join/fleet-cluster.ts';
import { replacedBy, successorOfData } from '../../../src/host/auto-join/own-data.ts';

const three = ['a', 'b', 'c'];

const cluster = (clusterId: string, changed: Partial<FleetCluster> = {}): FleetCluster => ({
  clusterId,
  founders: three,
  firstToken: 100,
  hasLeader: true,
  endpoints: ['a:1'],
  members: [],
  ...changed,
});

describe('of two clusters with common founders, the one that survives is the one', () => {
  it.each<[string, FleetCluster, FleetCluster]>([
    ['that the same founders have founded later', cluster('x', { firstToken: 200 }), cluster('y')],
    [
      'that has all founders of the other one, and more',
      cluster('x'),
      cluster('y', { founders: ['c'], firstToken: 200 }),
    ],
    [
      'that was there before, if each has a founder of its own',
      cluster('x'),
      cluster('y', { founders: ['c', 'd'], firstToken: 200 }),
    ],
    ['with the higher id, if nothing else differs', cluster('y'), cluster('x')],
  ])('%s', (_name, one, other) => {
    expect([precedes(one, other), precedes(other, one)]).toEqual([true, false]);
  });
});

describe('the data of a former cluster', () => {
  const successor = (...related: readonly FleetCluster[]) =>
    successorOfData({ clusterId: 'old' }, related, three, cluster('old', { firstToken: 50 }));

  it('are used if no other cluster is found', () => {
    expect(successor()).toBeUndefined();
    expect(successor(cluster('old', { hasLeader: false }))).toBeUndefined();
  });

  it('are not used while nodes of a later cluster answer, with or without a leader', () => {
    const [later, leaderless] = [cluster('new'), cluster('new', { hasLeader: false })];

    expect([successor(later), successor(leaderless)]).toEqual([later, leaderless]);
    expect(replacedBy(later)).toContain('start it with an empty data directory');
    expect(replacedBy(leaderless)).toContain('but has no leader: start its other members');
  });

  it('are opened beside a leaderless cluster while it is unknown which is newer', () => {
    expect(successorOfData({ clusterId: 'old' }, [cluster('x', { hasLeader: false })], three)).toBeUndefined();
  });

  it('are used beside a cluster of fewer founders, which will stop', () => {
    expect(successor(cluster('new', { founders: ['c'] }))).toBeUndefined();
  });
});
