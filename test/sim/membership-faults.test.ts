import { describe, expect, it } from 'vitest';
import type { MemberId } from '../../raft/index.ts';
import { coreFaults, drawCoreConditions } from './core-conditions.ts';
import { CoreSimulation } from './core-simulation.ts';
import { noMutant } from './mutant.ts';
import { Nemesis } from './nemesis.ts';
import type { Process } from './process.ts';
import { Replacement } from './replacement.ts';
import { VoterChanges } from './voter-changes.ts';

const electionTimeoutMs = 100;

/** Three voters without random faults. The first leader is paused, and the other two have elected a second one. */
class PausedLeader {
  readonly simulation: CoreSimulation;
  readonly nemesis: Nemesis;
  readonly replacement: Replacement;
  readonly first: Process;
  readonly second: Process;

  constructor(seed: number) {
    const conditions = {
      ...drawCoreConditions(seed, { without: coreFaults }),
      faults: ['voters'],
      voters: 3,
      electionTimeout: electionTimeoutMs,
      heartbeatInterval: 20,
      tickInterval: 10,
      network: { delay: 1, jitter: 1, loss: 0, duplicate: 0, fifo: true, notices: 0 },
      disk: { delay: 1, jitter: 1, groupCommit: true },
    } as const;
    this.simulation = new CoreSimulation(conditions, { mutant: noMutant, ignoredRules: [] });
    this.nemesis = new Nemesis(this.simulation);
    this.replacement = new Replacement(this.simulation, this.nemesis);
    this.first = this.#elected();
    this.first.pause();
    this.second = this.#elected();
  }

  /** The voters according to the newest leader. */
  get voters(): readonly MemberId[] {
    return this.simulation.leader?.status?.configuration.voters.map(({ id }) => id) ?? [];
  }

  pass(electionTimeouts: number): void {
    this.simulation.runUntil(this.simulation.time.now + electionTimeouts * electionTimeoutMs);
  }

  /** Pauses all followers and crashes the leader, so that only the first leader believes that it leads. */
  loseLeader(): void {
    const { leader, up } = this.simulation;
    for (const process of up) process.pause();
    leader?.crash();
    expect(this.simulation.leader).toBe(this.first);
  }

  #elected(): Process {
    this.pass(10);
    const { leader } = this.simulation;
    if (leader === undefined || leader.isPaused) throw new Error('nobody was elected');
    return leader;
  }
}

describe.each([1, 2])('while only a former leader believes that it leads, seed %i', (seed) => {
  it('takes no disk from the two voters that remain after its removal', () => {
    const cluster = new PausedLeader(seed);
    const { simulation, nemesis, replacement, first, second } = cluster;
    const voters = cluster.voters.filter((id) => id !== first.id);
    simulation.requests.change(second, { kind: 'set-voters', voters });
    cluster.pass(2);
    expect(cluster.voters).toEqual(voters);
    cluster.loseLeader();

    replacement.begin();
    nemesis.stop();
    cluster.pass(20);

    expect(voters.filter((id) => nemesis.isGone(id))).toEqual([]);
    expect(cluster.voters).toEqual(voters);
    expect(replacement.isUnderway).toBe(false);
  });
});

it('no change of voters begins from the voters of a former leader, which include a replaced member', () => {
  const cluster = new PausedLeader(1);
  const { simulation, nemesis, replacement, first, second } = cluster;
  const successor = simulation.add(
    { id: 'successor', address: 'successor:1' },
    { voters: [], outgoing: [], learners: [] },
  );
  simulation.requests.replace(second, successor, { replaces: first.id, settle: () => {} });
  cluster.pass(5);
  expect(cluster.voters).toContain(successor.id);
  cluster.loseLeader();
  nemesis.destroy(second.id);
  const changes = new VoterChanges(simulation, nemesis, replacement);

  changes.start();
  cluster.pass(60);

  expect(changes.isUnderway).toBe(false);
});
