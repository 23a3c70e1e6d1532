import { describe, expect, it } from 'vitest';
import { type Configuration, memberId } from '../../../raft/index.ts';
import { knownLevels } from '../../../src/commands/index.ts';
import { PeerRegistry, type PeerRegistryDeps } from '../../../src/node/peers/peer-registry.ts';
import type { Hello } from '../../../src/transport/index.ts';

const life = (digit: string): string => digit.repeat(32);
const b = memberId('b', life('b'));

const configuration: Configuration = {
  voters: [
    { id: memberId('a', life('a')), address: 'a:1' },
    { id: b, address: 'b:1' },
  ],
  outgoing: [],
  learners: [],
};

/**
 * Node a of a cluster whose log has the address `b:1` for b. `runOf` returns the processes that the table has recorded.
 */
const nodeA = (address = 'a:1', runOf: PeerRegistryDeps['runOf'] = () => undefined): PeerRegistry =>
  new PeerRegistry(
    { clusterId: 'x', nodeId: 'a', incarnation: life('a'), run: 1 },
    { boot: life('1'), address, first: { a: 'a:1', b: 'b:0' } },
    {
      configuration: () => ({ index: 5, configuration }),
      runOf,
      commitIndex: () => 5,
      leader: () => undefined,
      isQuarantined: () => false,
      level: () => 1,
    },
  );

const helloOf = (run: number, address: string, incarnation = life('b')): Hello => ({
  levels: knownLevels,
  clusterId: 'x',
  nodeId: 'b',
  incarnation,
  run,
  boot: life(`${run}`),
  configIndex: 5,
  membersHash: '',
  address,
  genesis: [],
});

it('a node tells a connection with itself from one with another node of its id', () => {
  const own = { ...helloOf(1, 'a:1', life('a')), nodeId: 'a' };

  expect(JSON.stringify(nodeA().judge(own, false))).toContain('node a has reached itself');
  expect(JSON.stringify(nodeA().judge({ ...own, boot: life('2') }, false))).toContain('both sides are called a');
});

describe('the address of a member', () => {
  it('is proven by the process that answers on an open connection', () => {
    const members = nodeA();
    members.judge(helloOf(2, 'b:2'), true);
    const before = members.moved();
    members.connected(helloOf(2, 'b:2'));
    const meanwhile = members.moved();
    members.disconnected('b');

    expect(before).toEqual([]);
    expect(meanwhile).toEqual([{ member: b, run: 2, address: 'b:2' }]);
    expect(members.moved()).toEqual([]);
  });

  it('is not proven by a connection to a process that has a successor', () => {
    const members = nodeA();
    members.judge(helloOf(2, 'b:2'), true);
    members.connected(helloOf(2, 'b:2'));

    members.judge(helloOf(3, 'b:3'), false);

    expect(members.moved()).toEqual([]);
  });

  it('is not proven by a connection to a process whose successor is in the log', () => {
    const recorded = { incarnation: life('b'), run: 1, boot: life('1') };
    const members = nodeA('a:1', () => recorded);
    members.judge(helloOf(2, 'b:2'), true);
    members.connected(helloOf(2, 'b:2'));

    recorded.run = 3;

    expect(members.moved()).toEqual([]);
  });

  it('is not proven by a connection to a process whose successor another node has met', () => {
    const members = nodeA();
    members.judge(helloOf(2, 'b:2'), true);
    members.connected(helloOf(2, 'b:2'));

    members.reported({ member: b, run: 3, address: 'b:3' });
    members.judge(helloOf(2, 'b:2'), false);

    expect(members.moved()).toEqual([]);
    expect(members.addressesOf('b')[0]).toBe('b:3');
  });

  it('is not proven by another incarnation of the node', () => {
    const members = nodeA();

    members.connected(helloOf(2, 'b:2', life('c')));

    expect(members.moved()).toEqual([]);
  });

  it('is proven for the node itself', () => {
    expect(nodeA('a:2').moved()).toMatchObject([{ address: 'a:2' }]);
  });
});

describe('a peer is dialled', () => {
  it('at its last reported address, then at the one in the log, then at the configured one', () => {
    const members = nodeA();

    members.reported({ member: b, run: 7, address: 'b:7' });

    expect(members.addressesOf('b')).toEqual(['b:7', 'b:1', 'b:0']);
    expect(members.peers()).toMatchObject([{ nodeId: 'b', address: 'b:7' }]);
  });

  it('not at the address in an older report, or in a report about a non-member', () => {
    const members = nodeA();
    members.reported({ member: b, run: 7, address: 'b:7' });

    const answers = [
      members.reported({ member: b, run: 6, address: 'b:6' }),
      members.reported({ member: memberId('b', life('c')), run: 9, address: 'b:9' }),
    ];

    expect(answers).toEqual([false, false]);
    expect(members.addressesOf('b')[0]).toBe('b:7');
  });

  it('not at an address that now belongs to this node', () => {
    expect(nodeA('b:1').addressesOf('b')).toEqual(['b:0']);
  });
});
