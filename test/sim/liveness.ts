import type { Configuration, LogIndex } from '../../raft/index.ts';
import type { CoreSimulation } from './core-simulation.ts';
import type { Process } from './process.ts';
import { isSettled } from './replacement.ts';
import { Violation } from './violation.ts';
import type { Workload } from './workload.ts';

const aftermath = 3;
const electionsAllowed = 15;
const serviceAllowed = 10;
const requestsServed = 10;

/**
 * Checks the rules L1 to L5 after the last fault: the cluster must elect a leader, agree on one state, serve requests
 * and keep its leader. Timeouts are multiples of the election timeout on the slowest clock.
 */
export class Liveness {
  readonly #simulation: CoreSimulation;
  readonly #workload: Workload;
  /** What changes members. */
  readonly #changes: readonly { readonly isUnderway: boolean }[];

  constructor(
    simulation: CoreSimulation,
    { workload, changes }: { workload: Workload; changes: readonly { readonly isUnderway: boolean }[] },
  ) {
    this.#simulation = simulation;
    this.#workload = workload;
    this.#changes = changes;
  }

  check(): void {
    const { time, conditions } = this.#simulation;
    // Operations that began during the faults, such as transfers, may still finish.
    this.#simulation.runUntil(time.now + conditions.electionTimeout * aftermath);
    this.#await('L1', electionsAllowed, 'nobody leads', () => this.#simulation.leader !== undefined);
    const behind = this.#entriesBehind();
    this.#await('L2', electionsAllowed + behind, 'the members are not at one', () => this.#membersAgree());
    const { status } = this.#leader();
    this.#serve();
    this.#await('L2', electionsAllowed, 'the members are not at one after writes', () => this.#membersAgree());
    const later = this.#leader().status;
    const isStable = later?.term === status?.term && later?.self === status?.self;
    if (!isStable)
      throw new Violation('L4', `leader ${status?.self} of ${status?.term} became ${later?.self} of ${later?.term}`);
    const { requests } = this.#simulation;
    this.#await('L5', 5, 'questions stay open', () => requests.open === 0);
  }

  /** L3: writes through the leader and reads from any member, one at a time. Refused requests are repeated. */
  #serve(): void {
    for (let request = 0; request < requestsServed; request += 1) {
      this.#untilDone('a write is not served', (settle) => this.#workload.write(this.#leader(), settle));
      const members = this.#members();
      const reader = members[request % members.length] ?? this.#leader();
      this.#untilDone(`a read at ${reader.id} is not served`, (settle) => this.#workload.read(reader, settle));
    }
  }

  #untilDone(problem: string, ask: (settle: (isDone: boolean) => void) => void): void {
    let state: 'idle' | 'asked' | 'done' = 'idle';
    this.#await('L3', serviceAllowed, problem, () => {
      if (state === 'idle') {
        state = 'asked';
        ask((isDone) => {
          state = isDone ? 'done' : 'idle';
        });
      }
      return state === 'done';
    });
  }

  /** Runs until `holds` returns true. */
  #await(rule: string, timeouts: number, problem: string, holds: () => boolean): void {
    const { time, conditions } = this.#simulation;
    const slowest = conditions.electionTimeout / 0.8;
    const deadline = time.now + slowest * timeouts;
    while (!holds()) {
      if (time.now > deadline) throw new Violation(rule, `${problem} within ${timeouts.toFixed(0)} election timeouts`);
      this.#simulation.runUntil(time.now + slowest / 20);
    }
  }

  #leader(): Process {
    const { leader } = this.#simulation;
    if (leader === undefined) throw new Violation('L4', 'the leader is gone');
    return leader;
  }

  #configuration(): Configuration | undefined {
    return this.#simulation.leader?.status?.configuration;
  }

  #members(): readonly Process[] {
    const voters = this.#configuration()?.voters ?? [];
    return voters.flatMap(({ id }) => this.#simulation.processes.get(id) ?? []);
  }

  /** All members have the same leader, configuration, applied index and state. */
  #membersAgree(): boolean {
    const configuration = this.#configuration();
    const leader = this.#simulation.leader;
    if (configuration === undefined || leader === undefined || !isSettled(configuration)) return false;
    if (this.#changes.some(({ isUnderway }) => isUnderway)) return false;
    const members = this.#members().filter((member) => member.isUp);
    const state = leader.machine?.state;
    return members.every(({ status, machine }) => {
      const end: LogIndex | undefined = leader.status?.lastIndex;
      const isThere = status?.appliedIndex === end && status?.lastIndex === end && machine?.state === state;
      return isThere && status?.leader === leader.id && status?.term === leader.status?.term;
    });
  }

  /** The time in election timeouts to send all entries to a new member, one for each round trip. */
  #entriesBehind(): number {
    const { conditions, processes } = this.#simulation;
    const end = Math.max(...[...processes.values()].map(({ disk }) => disk.log.last.index));
    const entryMs = conditions.electionTimeout / 10 + 4 * conditions.turnDelay + conditions.applyDelay * 2;
    return Math.min(200, (end * entryMs) / conditions.electionTimeout);
  }
}
