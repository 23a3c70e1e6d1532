import { describe, expect, it } from 'vitest';
import { PeerHandshakes } from '../../src/node/peer-handshakes.ts';
import { PeerRegistry } from '../../src/node/peers/peer-registry.ts';
import type { Replica } from '../../src/node/replica.ts';

const quiet = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

type Deps = ConstructorParameters<typeof PeerHandshakes>[0];

function handshakesWith(deps: Partial<Deps>): PeerHandshakes {
  const identity = { clusterId: 'c', nodeId: 'a', incarnation: 'i', run: 1 };
  const self = { boot: 'x', address: 'a:1', first: { a: 'a:1', b: 'b:1' } };
  const members = new PeerRegistry(identity, self, {
    configuration: () => undefined,
    runOf: () => undefined,
    commitIndex: () => 5,
    leader: () => undefined,
    isQuarantined: () => false,
    level: () => 1,
  });
  return new PeerHandshakes({
    electionTimeoutMs: 1_000,
    members,
    logger: quiet,
    replica: () => undefined,
    inquiry: () => undefined,
    withdrawal: () => undefined,
    ask: () => {},
    confirmDirectory: () => {},
    metRival: () => {},
    moved: () => {},
    form: () => {},
    outlived: () => {},
    removed: () => {},
    now: () => 0,
    graceMs: 0,
    ...deps,
  });
}

describe('a refusal for an old run', () => {
  const oldRun = { code: 'OLD_RUN', text: 'b says run 2, the cluster knows run 5' } as const;
  const quarantineMessages = (by: 'peer' | 'us'): readonly string[] => {
    const messages: string[] = [];
    handshakesWith({ outlived: (text) => messages.push(text) }).refused('b', { ...oldRun, by });
    return messages;
  };

  it('quarantines the node that receives it from a peer', () => {
    expect(quarantineMessages('peer')).toHaveLength(1);
  });

  it('does not quarantine the node that refused an old copy', () => {
    expect(quarantineMessages('us')).toEqual([]);
  });
});

describe('a new member of a fleet that has not seen its admission', () => {
  it.each([
    { term: 5, leaderTerm: undefined, stops: false },
    { term: 5, leaderTerm: 4, stops: false },
    { term: 0, leaderTerm: 4, stops: false },
    { term: 5, leaderTerm: 5, stops: true },
    { term: 5, leaderTerm: 6, stops: true },
  ])('in term $term, refused by a peer that leads term $leaderTerm, stops: $stops', ({ term, leaderTerm, stops }) => {
    const removals: string[] = [];
    const handshakes = handshakesWith({
      replica: () => ({ wasMember: false, status: { term } }) as Replica,
      lostCluster: { met: () => {}, isElsewhere: () => {} },
      removed: (text) => removals.push(text),
    });

    handshakes.refused('b', { code: 'UNKNOWN_MEMBER', text: 'who?', leaderTerm, by: 'peer' });

    expect(removals).toEqual(stops ? ['who?'] : []);
  });
});
