import type {
  Configuration,
  CoreStatus,
  Entry,
  Member,
  MemberId,
  Message,
  ProposalAnswer,
  ReadAnswer,
} from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import { VirtualTime } from '../../src/testing/virtual-time.ts';
import { AnswerChecker } from './answer-checker.ts';
import type { CoreConditions } from './core-conditions.ts';
import type { Table } from './disk.ts';
import type { Environment, SnapshotMessage } from './environment.ts';
import { InvariantChecker } from './invariant-checker.ts';
import type { Mutant } from './mutant.ts';
import { Network } from './network.ts';
import { Process } from './process.ts';
import { Requests } from './requests.ts';
import { Trace } from './trace.ts';
import { Violation } from './violation.ts';

const stepsMax = 3_000_000;

export interface CoreSimulationOptions {
  readonly mutant: Mutant;
  /** Rules that are not checked. */
  readonly ignoredRules: readonly string[];
}

/** Simulates Raft cores in virtual time, with their processes, disks and network, and checks the invariants. */
export class CoreSimulation implements Environment {
  readonly conditions: CoreConditions;
  readonly mutant: Mutant;
  readonly time: VirtualTime = new VirtualTime();
  readonly trace: Trace = new Trace();
  readonly checker: InvariantChecker;
  readonly answers: AnswerChecker;
  readonly network: Network;
  readonly requests: Requests;
  readonly processes: Map<MemberId, Process> = new Map();
  /** Called when a state machine has applied an entry. */
  readonly onApplied: ((member: MemberId, entry: Entry) => void)[] = [];
  /** Called when a message is sent, before its sender does anything else. */
  readonly onSent: ((message: Message) => void)[] = [];
  /** Called when a process has crashed. */
  readonly onDied: ((member: MemberId) => void)[] = [];
  readonly #stream: RandomStream;
  #steps = 0;

  constructor(conditions: CoreConditions, { mutant, ignoredRules }: CoreSimulationOptions) {
    this.conditions = conditions;
    this.mutant = mutant;
    this.checker = new InvariantChecker(ignoredRules);
    this.answers = new AnswerChecker(this.checker);
    this.network = new Network(this.time, conditions);
    this.requests = new Requests(this.checker);
    this.#stream = new RandomStream(conditions.seed, 'world');
    const voters = Array.from({ length: conditions.voters }, (_, at) => memberNamed(`${at + 1}.0`));
    for (const member of voters) this.add(member, { voters, outgoing: [], learners: [] });
  }

  /** Adds a process with an empty disk and starts it. */
  add(member: Member, configuration: Configuration): Process {
    const process = new Process(member, blankTable(configuration), this);
    this.processes.set(member.id, process);
    process.start();
    return process;
  }

  get up(): readonly Process[] {
    return [...this.processes.values()].filter((process) => process.isUp);
  }

  /** The leader of the highest term, if there is one. */
  get leader(): Process | undefined {
    let newest: Process | undefined;
    for (const process of this.processes.values()) {
      const { status } = process;
      if (status?.role === 'leader' && status.term > (newest?.status?.term ?? 0)) newest = process;
    }
    return newest;
  }

  /** Processes all events up to `time`. */
  runUntil(time: number): void {
    let isThere = false;
    this.time.at(time - this.time.now, () => {
      isThere = true;
    });
    while (!isThere && this.time.step()) {
      this.#steps += 1;
      if (this.#steps > stepsMax) throw new Violation('L0', `more than ${stepsMax} events`);
    }
  }

  get steps(): number {
    return this.#steps;
  }

  send(message: Message): void {
    for (const listener of this.onSent) listener(message);
    // Processes must not share mutable objects, as they could not on a real network.
    Object.freeze(message);
    if (message.kind === 'append') Object.freeze(message.entries);
    this.network.carry(message, () => this.processes.get(message.to)?.hear({ kind: 'message', message }));
  }

  /**
   * Sends a snapshot as one message that takes longer than others. The sender always learns the result or reaches a
   * timeout.
   */
  sendSnapshot(snapshot: SnapshotMessage): void {
    const { from, to } = snapshot;
    const { electionTimeout, network } = this.conditions;
    const sender = this.processes.get(from);
    let isReported = false;
    const report = (delivered: boolean): void => {
      if (isReported) return;
      isReported = true;
      sender?.hear({ kind: 'snapshot-sent', to, delivered });
    };
    this.time.at(electionTimeout * 3, () => report(false));
    this.time.at(network.delay * this.#stream.int(1, 5), () => {
      this.network.carry(snapshot, () => {
        const isTaken = this.processes.get(to)?.receive(snapshot) ?? false;
        this.network.carry({ from: to, to: from }, () => report(isTaken));
      });
    });
  }

  answered(member: MemberId, answer: ProposalAnswer): void {
    this.requests.answered(member, answer);
  }

  read(member: MemberId, answer: ReadAnswer): void {
    this.requests.confirmed(member, answer);
  }

  applied(member: MemberId, entry: Entry): void {
    for (const listener of this.onApplied) listener(member, entry);
  }

  died(member: MemberId): void {
    this.requests.died(member);
    for (const listener of this.onDied) listener(member);
    for (const process of this.up) this.notice(process, member, true);
  }

  /** `process` may notice that its link to `peer` broke. `refused` tells that no process listens there. */
  notice(process: Process, peer: MemberId, refused: boolean): void {
    if (!this.#stream.chance(this.network.notices)) return;
    const { delay, jitter } = this.conditions.network;
    this.time.at(delay * 2 + this.#stream.exponential(jitter), () => {
      const isRefused = refused && !this.network.isCut(process.id, peer) && this.processes.get(peer)?.isUp !== true;
      process.hear({ kind: 'unreachable', peer, refused: isRefused });
    });
  }

  /** One line of status for each member, for failure reports. */
  get table(): readonly string[] {
    return [...this.processes.values()].map((process) => {
      const { log, table } = process.disk;
      const { hardState } = log;
      const durable = `durable ${log.base.index}..${log.last.index} term ${hardState.term} vote ${hardState.votedFor ?? '-'}`;
      const state = process.isUp ? (process.isPaused ? 'paused' : 'up') : 'down';
      return `${process.id} ${state} ${shownStatus(process.status)} | ${durable} table ${table.head.position.index}`;
    });
  }
}

/** A member with the given id, which has the form `slot.incarnation`. */
export const memberNamed = (id: MemberId): Member => ({ id, address: `${id}:1` });

const blankTable = (configuration: Configuration): Table => ({
  head: { position: { index: 0, term: 0, chain: 0 }, configuration: { index: 0, configuration } },
  state: 0,
});

function shownStatus(status: CoreStatus | undefined): string {
  if (status === undefined) return '';
  const { role, term, leader, firstIndex, lastIndex, commitIndex, appliedIndex, configuration, configIndex } = status;
  const names = (members: readonly Member[]): string => members.map(({ id }) => id).join(',');
  const { voters, outgoing, learners } = configuration;
  const members = `config ${configIndex} [${names(voters)}|${names(outgoing)}|${names(learners)}]`;
  const places = `log ${firstIndex}..${lastIndex} commit ${commitIndex} applied ${appliedIndex}`;
  return `${role} term ${term} leader ${leader ?? '-'} ${places} ${members}`;
}
