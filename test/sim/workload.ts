import type { Entry, LogIndex, MemberId, ProposalAnswer, Term } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { CoreSimulation } from './core-simulation.ts';
import type { Process } from './process.ts';

interface Awaited {
  readonly serial: number;
  readonly term: Term;
  readonly acknowledge: () => void;
}

/** Clients that write and read, and checks of their results (I8, I20). */
export class Workload {
  readonly #simulation: CoreSimulation;
  readonly #stream: RandomStream;
  /** Selects the members whose clients wait for a command. */
  readonly #waiting: RandomStream;
  #serial = 0;
  /** Serial numbers of commands that were refused. */
  readonly #refused = new Set<number>();
  /** The index at which each command was executed. It must be the same on all members. */
  readonly #places = new Map<number, LogIndex>();
  readonly #awaited = new Map<MemberId, Map<LogIndex, Awaited>>();

  constructor(simulation: CoreSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'workload');
    this.#waiting = new RandomStream(simulation.conditions.seed, 'waiting');
    simulation.onApplied.push((member, entry) => this.#applied(member, entry));
    simulation.onDied.push((member) => this.#awaited.delete(member));
  }

  /** Sends requests at random times while `mustContinue` returns true. */
  start(mustContinue: () => boolean): void {
    const { every, reads, bursts } = this.#simulation.conditions.workload;
    const { electionTimeout } = this.#simulation.conditions;
    let isBusy = true;
    const next = (): void => {
      if (!mustContinue()) return;
      if (bursts && this.#stream.chance(0.02)) isBusy = !isBusy;
      const process = this.#anyProcess();
      if (process !== undefined && isBusy) {
        if (this.#stream.chance(reads)) this.read(process, () => {});
        for (let left = bursts ? this.#stream.int(1, 10) : 1; left > 0; left -= 1) this.write(process, () => {});
      }
      this.#simulation.time.at(isBusy ? this.#stream.exponential(every) : electionTimeout / 2, next);
    };
    next();
  }

  /** Proposes a new command, and calls `settle` with whether it was acknowledged. */
  write(process: Process, settle: (isDone: boolean) => void): void {
    this.#serial += 1;
    const serial = this.#serial;
    const payload = new Uint8Array(this.#stream.int(4, this.#simulation.conditions.workload.bytesMax));
    new DataView(payload.buffer).setUint32(0, serial);
    const awaitedBy = this.#simulation.up.filter(() => this.#waiting.chance(0.5)).map(({ id }) => id);
    this.#simulation.requests.propose(process, { payload, awaitedBy }, (answer) => {
      if (answer === 'lost') settle(false);
      else this.#answered({ serial, answer, settle, member: process.id });
    });
  }

  /** Requests a linearizable read, and calls `settle` with whether it was confirmed. */
  read(process: Process, settle: (isDone: boolean) => void): void {
    const { checker } = this.#simulation;
    const floor = checker.committedIndex;
    this.#simulation.requests.read(process, (answer) => {
      const isDone = answer !== 'lost' && answer.kind === 'confirmed';
      if (isDone) {
        checker.count('reads');
        const { index } = answer;
        checker.assert(index >= floor, 'I20', () => `${process.id} reads at ${index}, ${floor} was committed before`);
        checker.assert(index <= checker.committedIndex, 'I20', () => `${process.id} reads at ${index}, not committed`);
      }
      settle(isDone);
    });
  }

  /** The leader, a former leader that does not know it yet, or any process. */
  #anyProcess(): Process | undefined {
    const { leader, up } = this.#simulation;
    const roll = this.#stream.unit();
    const former = roll < 0.4 ? up.filter((process) => process.status?.role === 'leader' && process !== leader) : [];
    if (former.length > 0) return this.#stream.pick(former);
    if (leader !== undefined && roll < 0.7) return leader;
    return up.length === 0 ? undefined : this.#stream.pick(up);
  }

  #answered({ serial, answer, settle, member }: Answered): void {
    if (answer.kind === 'refused') {
      this.#refused.add(serial);
      settle(false);
      return;
    }
    let places = this.#awaited.get(member);
    if (places === undefined) {
      places = new Map();
      this.#awaited.set(member, places);
    }
    places.set(answer.index, { serial, term: answer.term, acknowledge: () => settle(true) });
  }

  #applied(member: MemberId, entry: Entry): void {
    if (entry.kind === 'commands') this.#executed(member, entry);
    const awaited = this.#awaited.get(member)?.get(entry.index);
    if (awaited === undefined) return;
    this.#awaited.get(member)?.delete(entry.index);
    if (awaited.term !== entry.term) return;
    const { checker } = this.#simulation;
    const isIt = this.#places.get(awaited.serial) === entry.index;
    checker.assert(
      isIt,
      'I8',
      () => `${member} was to append ${awaited.serial} at ${entry.index}, where another stands`,
    );
    checker.count('acknowledged');
    awaited.acknowledge();
  }

  #executed(member: MemberId, { index, payload }: Entry): void {
    const serial = new DataView(payload.buffer, payload.byteOffset).getUint32(0);
    const { checker } = this.#simulation;
    const isKnown = serial > 0 && serial <= this.#serial && !this.#refused.has(serial);
    checker.assert(isKnown, 'I8', () => `${member} executes ${serial} at ${index}, which was refused or never asked`);
    const place = this.#places.get(serial) ?? index;
    checker.assert(place === index, 'I8', () => `${member} executes ${serial} at ${index}, before at ${place}`);
    this.#places.set(serial, place);
  }
}

interface Answered {
  readonly serial: number;
  readonly answer: ProposalAnswer;
  readonly settle: (isDone: boolean) => void;
  readonly member: MemberId;
}
