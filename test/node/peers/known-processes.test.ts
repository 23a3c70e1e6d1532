import { describe, expect, it } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { PeerRegistry } from '../../../src/node/peers/peer-registry.ts';
import type { Hello } from '../../../src/transport/index.ts';

const identity = { clusterId: 'c', nodeId: 'a', incarnation: 'i', run: 1 };
const self = { boot: 'x', address: 'a:1', first: { a: 'a:1', b: 'b:1' } };
const voters = [
  { id: 'a@i', address: 'a:1' },
  { id: 'b@j', address: 'b:1' },
];

/** A formed node whose table has no recorded processes, because no leader has committed an entry yet. */
const formed = (): PeerRegistry =>
  new PeerRegistry(identity, self, {
    configuration: () => ({ index: 0, configuration: { voters, outgoing: [], learners: [] } }),
    runOf: () => undefined,
    commitIndex: () => 5,
    leader: () => undefined,
    isQuarantined: () => false,
    level: () => 1,
  });

const helloOf = (run: number, boot: string, incarnation = 'j'): Hello => ({
  levels: knownLevels,
  clusterId: 'c',
  nodeId: 'b',
  incarnation,
  run,
  boot,
  configIndex: 0,
  membersHash: '',
  address: 'b:1',
  genesis: [],
});

describe('a peer that met a newer process of a directory, before any leader recorded it', () => {
  it.each([
    ['an older run', helloOf(2, 'old')],
    ['a second process of the same run', helloOf(3, 'copy')],
  ])('refuses %s of it', (_what, hello) => {
    const members = formed();
    members.judge(helloOf(3, 'new'), false);

    const refused = members.judge(hello, false);

    expect(refused?.code).toBe('OLD_RUN');
  });

  it('admits the next run, and the same process again', () => {
    const members = formed();
    members.judge(helloOf(3, 'new'), false);

    expect(members.judge(helloOf(3, 'new'), true)).toBeUndefined();
    expect(members.judge(helloOf(4, 'later'), false)).toBeUndefined();
  });

  it('refuses a blank directory of the same incarnation, whatever its run', () => {
    const members = formed();
    members.judge(helloOf(3, 'new'), false);

    expect(members.judge({ ...helloOf(9, 'copy'), clusterId: undefined }, false)?.code).toBe('OLD_RUN');
  });

  it('admits a late handshake from the time when that process was blank, and still refuses a blank copy', () => {
    const members = formed();
    members.judge(helloOf(3, 'new'), false);

    const late = members.judge({ ...helloOf(3, 'new'), clusterId: undefined }, false);
    const copy = members.judge({ ...helloOf(9, 'copy'), clusterId: undefined }, false);

    expect([late, copy?.code]).toEqual([undefined, 'OLD_RUN']);
  });

  it('refuses an older run also after it has accepted another incarnation of the node', () => {
    const members = formed();
    members.judge(helloOf(3, 'new'), false);
    members.judge({ ...helloOf(1, 'successor', 'k'), configIndex: 9 }, false);

    expect(members.judge(helloOf(2, 'old'), false)?.code).toBe('OLD_RUN');
  });

  it('takes the first of two logged processes of a run for the original', () => {
    const members = formed();

    members.logged(['new', 'copy'].map((boot) => ({ kind: 'started', node: 'b', incarnation: 'j', run: 3, boot })));

    expect(members.judge(helloOf(3, 'copy'), false)?.code).toBe('OLD_RUN');
    expect(members.judge(helloOf(3, 'new'), false)).toBeUndefined();
  });

  it('remembers nothing of a process that it refused', () => {
    const members = formed();
    members.judge(helloOf(9, 'stranger', 'k'), false);

    const admitted = members.judge(helloOf(1, 'first'), false);

    expect(admitted).toBeUndefined();
  });
});

describe('a connected peer stops counting as connected', () => {
  it.each<[string, (members: PeerRegistry) => unknown]>([
    ['when its link breaks', (members) => members.disconnected('b')],
    ['when a newer process of it introduces itself', (members) => members.judge(helloOf(4, 'newer'), false)],
    [
      'when a newer process of it is reported',
      (members) => members.reported({ member: 'b@j', run: 4, address: 'b:2' }),
    ],
    [
      'when the log has a newer start of it',
      (members) => members.logged([{ kind: 'started', node: 'b', incarnation: 'j', run: 4, boot: 'newer' }]),
    ],
  ])('%s', (_when, change) => {
    const members = formed();
    const hello = helloOf(3, 'new');
    members.connected(hello);
    expect(members.introductionOf('b@j')).toBe(hello);

    change(members);

    expect(members.introductionOf('b@j')).toBeUndefined();
  });
});
