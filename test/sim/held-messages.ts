import type { MemberId, Term } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { CoreSimulation } from './core-simulation.ts';
import { linkName } from './links.ts';
import type { Nemesis } from './nemesis.ts';
import type { Process } from './process.ts';

interface Held {
  readonly link: string;
  readonly send: () => void;
}

/** How often a former leader is asked to campaign, at four times in an election timeout. */
const campaignsMax = 24;

/**
 * Holds messages of any kind back, snapshots too, across any number of terms and restarts. A few are chosen at random, and
 * arrive after a later election. Again and again, it also lets a leader meet its own past:
 *
 * 1. All that the leader sends is held back, until it has stepped down or crashed.
 * 2. It campaigns until it leads again.
 * 3. The old messages arrive one by one. Meanwhile the new ones to or from one member are held back.
 */
export class HeldMessages {
  readonly #simulation: CoreSimulation;
  readonly #nemesis: Nemesis;
  readonly #stream: RandomStream;
  /** The links that hold back all messages. */
  readonly #blocked = new Set<string>();
  #held: Held[] = [];
  #ledTerm: Term = 0;

  constructor(simulation: CoreSimulation, nemesis: Nemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#stream = new RandomStream(simulation.conditions.seed, 'held messages');
  }

  start(): void {
    const { conditions, network, onSent } = this.#simulation;
    if (!conditions.faults.includes('held-messages')) return;
    const share = this.#stream.logUniform(0.002, 0.05);
    network.holds = (link, send) => {
      const isHeld = !this.#nemesis.isOver && (this.#blocked.has(link) || this.#stream.chance(share));
      if (isHeld) this.#held.push({ link, send });
      return isHeld;
    };
    onSent.push(({ kind, term }) => {
      if (kind !== 'append' || term <= this.#ledTerm) return;
      this.#ledTerm = term;
      this.#release(() => this.#stream.chance(0.7), 3);
    });
    this.#after(this.#stream.exponential(2), () => this.#depose());
  }

  #depose(): void {
    const { leader, processes } = this.#simulation;
    if (leader === undefined) return this.#after(0.25, () => this.#depose());
    const term = leader.status?.term ?? 0;
    for (const id of processes.keys()) this.#blocked.add(linkName(leader.id, id));
    this.#after(this.#stream.between(0.3, 1.5), () => {
      this.#blocked.clear();
      if (leader.status?.role === 'leader' || this.#stream.chance(0.3)) {
        leader.crash();
        if (!this.#nemesis.isGone(leader.id) && !this.#nemesis.keepsAnyDown) leader.start();
      }
      this.#electAgain(leader, term, campaignsMax);
    });
  }

  #electAgain(former: Process, term: Term, campaigns: number): void {
    const { leader, checker } = this.#simulation;
    const hasSuccessor = (leader?.status?.term ?? 0) > term;
    if (hasSuccessor && leader === former) {
      checker.count('leaders that were elected again');
      this.#delayOneMember(former.id);
    } else if (hasSuccessor || campaigns === 0) {
      this.#after(this.#stream.exponential(2), () => this.#depose());
    } else {
      former.hear({ kind: 'campaign' });
      this.#after(0.25, () => this.#electAgain(former, term, campaigns - 1));
    }
  }

  #delayOneMember(leader: MemberId): void {
    const member = this.#stream.pick([...this.#simulation.processes.keys()]);
    const link = this.#stream.chance(0.7) ? linkName(leader, member) : linkName(member, leader);
    this.#blocked.add(link);
    this.#after(this.#stream.between(0.5, 3), () => {
      this.#blocked.clear();
      this.#release((held) => held.link === link && this.#stream.chance(0.7), 0.5);
      this.#after(this.#stream.exponential(3), () => this.#depose());
    });
  }

  /** Sends each chosen message at a random moment within this many election timeouts. */
  #release(isChosen: (held: Held) => boolean, timeouts: number): void {
    const { chosen = [], kept = [] } = Object.groupBy(this.#held, (held) => (isChosen(held) ? 'chosen' : 'kept'));
    this.#held = kept;
    for (const { send } of chosen) this.#after(this.#stream.between(0, timeouts), send);
  }

  /** What is still held back at the end of the faults is lost. */
  #after(timeouts: number, act: () => void): void {
    const { time, conditions } = this.#simulation;
    time.at(timeouts * conditions.electionTimeout, () => {
      if (!this.#nemesis.isOver) act();
    });
  }
}
