import { describe, expect, it } from 'vitest';
import { type Configuration, memberId } from '../../../raft/index.ts';
import { knownLevels } from '../../../src/commands/index.ts';
import { Departures } from '../../../src/node/peers/departures.ts';
import { PeerRegistry } from '../../../src/node/peers/peer-registry.ts';
import type { Hello } from '../../../src/transport/index.ts';

const configurationOf = (...ids: readonly string[]): Configuration => ({
  voters: ids.map((id) => ({ id, address: 'host:1' })),
  outgoing: [],
  learners: [],
});

const configuration = configurationOf('a@1', 'b@1', 'c@1');

/** Node a, whose newest configuration is at index 8. The table has recorded a start of `gone`. */
const nodeA = (log: { readonly commitIndex: number }): PeerRegistry =>
  new PeerRegistry(
    { clusterId: 'x', nodeId: 'a', incarnation: '1', run: 1 },
    { boot: 'boot', address: 'a:1', first: {} },
    {
      configuration: () => ({ index: 8, configuration }),
      runOf: (nodeId) => (nodeId === 'gone' ? { incarnation: '1', run: 1, boot: 'boot' } : undefined),
      commitIndex: () => log.commitIndex,
      leader: () => 'b@1',
      isQuarantined: () => false,
      level: () => 1,
    },
  );

const helloOf = (nodeId: string, configIndex: number): Hello => ({
  levels: knownLevels,
  clusterId: 'x',
  nodeId,
  incarnation: '1',
  run: 1,
  boot: 'boot',
  configIndex,
  membersHash: '',
  address: `${nodeId}:1`,
  genesis: [],
});

describe('a peer that is not in the newest configuration of a node', () => {
  it.each([
    ['accepted while that configuration may be lost, even if its own has a lower index', 7, 5, undefined],
    ['accepted if its configuration is beyond the committed log of the node', 9, 10, undefined],
    ['refused if its configuration is older than the committed one', 8, 5, 'UNKNOWN_MEMBER'],
    ['refused if its configuration has a higher index, but was lost', 10, 10, 'UNKNOWN_MEMBER'],
  ])('is %s', (_what, commitIndex, configIndex, code) => {
    expect(nodeA({ commitIndex }).judge(helloOf('gone', configIndex), false)?.code).toBe(code);
  });

  it('is disconnected once the committed log shows that its configuration was lost', () => {
    const log = { commitIndex: 8 };
    const members = nodeA(log);
    const departures = new Departures();
    const departed = (): readonly string[] =>
      departures.since({ configIndex: 8, commitIndex: log.commitIndex, configuration }, () => members.takeUnverified());
    for (const nodeId of ['b', 'gone']) members.judge(helloOf(nodeId, 10), false);

    const before = departed();
    log.commitIndex = 10;

    expect([before, departed(), departed()]).toEqual([[], [memberId('gone', '1')], []]);
  });

  it('asks to join if it has received a part of the log, but never started as a member', () => {
    const members = nodeA({ commitIndex: 8 });

    const refusals = ['new', 'gone'].map((nodeId) => members.judge(helloOf(nodeId, 5), false));

    expect(refusals.map((refused) => refused?.leader?.nodeId)).toEqual(['b', undefined]);
    expect([members.joinRequestOf('new')?.incarnation, members.joinRequestOf('gone')]).toEqual(['1', undefined]);
  });
});

describe('a voter that was replaced', () => {
  it('is disconnected, although its node id is still a member', () => {
    const departures = new Departures();
    departures.since({ configIndex: 8, commitIndex: 8, configuration }, () => []);
    const replaced = configurationOf('a@1', 'b@1', 'c@2');

    expect(departures.since({ configIndex: 11, commitIndex: 11, configuration: replaced }, () => [])).toEqual(['c@1']);
  });
});
