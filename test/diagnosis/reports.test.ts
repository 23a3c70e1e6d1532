import { expect, it } from 'vitest';
import { diagnose, type Finding, type Reply, stateOf } from '../../src/diagnosis/index.ts';
import { readyCluster, three } from '../node/client.ts';

const { cluster } = readyCluster();

/** The errors and warnings of a healthy cluster whose answers were changed. */
function findingsWith(change: (reply: Reply) => Partial<Reply>): readonly Finding[] {
  const replies = three.map((id) => ({ endpoint: `${id}:7400`, status: cluster.runtime(id).status() }));
  const answers = replies.map((reply) => ({ ...reply, ...change(reply) }));
  return diagnose(stateOf({ answers })).filter(({ severity }) => severity !== 'unknown');
}

it('a node whose container is almost full is told to raise that limit', () => {
  const lowMemory = { kind: 'container', liveBytes: 200 * 2 ** 20, limitBytes: 256 * 2 ** 20 } as const;
  const checkup = { electionTimeoutMs: 1_000, failedSnapshots: [], process: { lowMemory } };

  expect(findingsWith(({ status }) => (status.nodeId === 'a' ? { checkup } : {}))).toMatchObject([
    {
      check: 'heap',
      message: expect.stringContaining('a uses 200 MiB of the 256 MiB of its container'),
      remedy: expect.stringContaining('the memory limit of the container'),
    },
  ]);
});

it.each([
  { c: 'knows it', levels: { min: 1, max: 7 }, levelHold: 'free', found: [expect.stringContaining('support level 7')] },
  { c: 'knows it', levels: { min: 1, max: 7 }, levelHold: 'unknown', found: [] },
  { c: 'is too old', levels: { min: 1, max: 5 }, levelHold: 'free', found: [] },
  { c: 'is not connected', levels: undefined, levelHold: 'free', found: [] },
] as const)(
  'an unused level is a warning only if it can be raised: c $c, hold $levelHold',
  ({ levels, levelHold, found }) => {
    const findings = findingsWith(({ status }) => {
      const members = status.members.map((member) => (member.id === 'c' ? { ...member, levels } : member));
      return { status: { ...status, members, level: 5 }, levelHold };
    });

    expect(findings.filter(({ check }) => check === 'level').map(({ message }) => message)).toEqual(found);
  },
);

it('clocks that agree, but differ from that of the observer, are one warning that blames no node', () => {
  const findings = findingsWith(() => ({ clockAheadMs: -60_000 }));

  expect(findings).toMatchObject([{ message: 'the clocks of the nodes agree, but are 60 s behind this machine' }]);
  expect(findings[0]?.nodeId).toBeUndefined();
});

it('a node with both tls and insecure is told to remove insecure, if it listens beyond loopback', () => {
  const findingsAt = (exposedAt: string | undefined): readonly Finding[] =>
    findingsWith(({ status }) => {
      const configuration = {
        exposedAt,
        tls: status.nodeId === 'a' ? 'optional' : 'required',
        mayFound: false,
      } as const;
      const checkup = { electionTimeoutMs: 1_000, failedSnapshots: [], configuration };
      return { status: { ...status, accessRules: '0123' }, checkup };
    });

  expect(findingsAt('0.0.0.0:7400')).toMatchObject([
    { check: 'plaintext', nodeId: 'a', remedy: expect.stringContaining('remove insecure') },
  ]);
  expect(findingsAt(undefined)).toEqual([]);
});

/** The finding on 10,000 losses, if the nodes remember this many minutes. */
function lossFinding(minutes: number, change: Partial<Reply['status']> = {}): Finding | undefined {
  const time = 100 * 60_000;
  const losses = { losses: [], count: 10_000, countsByCause: { expired: 10_000 }, since: time - minutes * 60_000 };
  const findings = findingsWith(({ status }) => ({ losses, status: { ...status, time, ...change } }));
  return findings.find(({ check }) => check === 'losses');
}

it('the number of losses is a lower bound unless a node remembers the whole hour', () => {
  expect(lossFinding(59)?.message).toMatch(/^at least 10000 locks were lost/);
  expect(lossFinding(61)?.message).toMatch(/^10000 locks were lost/);
});

it('without a leader, the command that shows losses is one that needs none', () => {
  expect(lossFinding(61)?.remedy).toContain('"holdfast locks NAME"');
  expect(lossFinding(61, { role: 'candidate', leader: undefined })?.remedy).toContain('"holdfast locks NAME --local"');
});

it('a disk with space but without inodes is a warning', () => {
  const checkup = { electionTimeoutMs: 1_000, failedSnapshots: [], freeInodes: 0 };

  expect(findingsWith(({ status }) => (status.nodeId === 'a' ? { checkup } : {}))).toMatchObject([
    { check: 'disk', message: expect.stringContaining('0 inodes left') },
  ]);
});

it.each([
  { cause: 'refused', peers: 'use another', found: ['warning'] },
  { cause: 'timeout', peers: 'use another', found: ['unknown'] },
  { cause: 'refused', peers: 'use it', found: [] },
] as const)(
  'an advertised address with the result $cause, while the peers $peers: $found',
  ({ cause, peers, found }) => {
    const addressMismatches = peers === 'use it' ? [] : [{ nodeId: 'b', advertised: 'b:7400', reachedAt: 'b:7040' }];
    const checkup = { electionTimeoutMs: 1_000, failedSnapshots: [], addressMismatches };
    const answers = three.map((id) => ({
      endpoint: `tunnel-${id}:7400`,
      status: cluster.runtime(id).status(),
      checkup,
    }));

    const findings = diagnose(
      stateOf({ answers, atUnusedAddresses: [{ endpoint: 'b:7400', error: 'failed', cause }] }),
    );

    expect(findings.filter(({ check }) => check === 'link').map(({ severity }) => severity)).toEqual(found);
  },
);
