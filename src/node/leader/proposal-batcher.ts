import type { Core, MemberId, ProposalAnswer } from '../../../raft/index.ts';
import {
  type Command,
  type CommandFilter,
  commandTuple,
  levelOfTuple,
  parseCommand,
  type Release,
  type UnguardedCommand,
  withoutGuard,
} from '../../commands/index.ts';
import type { RuntimeOptions } from '../options.ts';
import { batchOf, type CommandBatch } from '../requests/pending-request.ts';
import type { PendingRequests, Receipt } from '../requests/pending-requests.ts';
import { encodeBatch } from '../state/batch-codec.ts';
import type { EnqueueDelay } from './enqueue-delay.ts';

/** Receives the leader's answer to commands. */
export type ReceiptHandler = (receipt: Receipt) => void;

type AnswerHandler = (receipt: Receipt, answer: ProposalAnswer) => void;

/** The most commands in one log entry. More are split into several entries. */
const batchCommandsMax = 4_096;

/** An upper bound of the encoded size of a command, without its strings and without values beyond `covered.values`. */
const commandBytes = 64;

/** How many values `commandBytes` includes, and the size of each further value. */
const covered = { values: 8, bytesBeyond: 9 };

interface GatheredCommand {
  readonly command: Command;
  readonly handler: ReceiptHandler;
  /** The follower that has forwarded the command. */
  readonly from: MemberId | undefined;
  /** It follows the command in the same log entry, so it is never accepted without that. */
  readonly carries: Release | undefined;
}

export interface ProposalBatcherDeps {
  readonly core: Core;
  readonly options: Pick<RuntimeOptions, 'clock' | 'logger' | 'limits'>;
  /** Has the requests of the sessions that are attached to this node. */
  readonly requests: Pick<PendingRequests, 'takeOutbox' | 'receipt'>;
  readonly enqueueDelay: Pick<EnqueueDelay, 'delays'>;
  /** Sees the commands of sessions first, and can add others ahead of them. */
  readonly beforeProposing: (commands: readonly Command[]) => void;
  /** The feature level of the cluster. */
  readonly level: () => number;
  /** The commands that their senders must repeat later; undefined if all are accepted at the moment. */
  readonly refused: () => CommandFilter | undefined;
  /** Whether commands are refused because the disk is almost full. */
  readonly lacksSpace: () => boolean;
  /** The commands that wait here for a later turn; undefined if none does. */
  readonly delayed: () => CommandFilter | undefined;
  /** See `TokenRaise`. */
  readonly tokenRaise: () => Command | undefined;
}

/** Gathers the commands of a turn, and proposes them together in as few log entries as possible. */
export class ProposalBatcher {
  readonly #deps: ProposalBatcherDeps;
  readonly #unanswered = new Map<number, readonly AnswerHandler[]>();
  #waiting: GatheredCommand[] = [];
  #nextId = 1;

  constructor(deps: ProposalBatcherDeps) {
    this.#deps = deps;
  }

  /** Adds the commands of sessions, if this node leads and accepts them. Of the calls of `handler`, the last one counts. */
  take({ commands, carried }: CommandBatch, handler: ReceiptHandler, from?: MemberId): void {
    if (this.#deps.core.role !== 'leader') return handler('try-there');
    const isRefused = this.#deps.refused();
    const accepted = isRefused === undefined ? commands : commands.filter((command) => !isRefused(command));
    this.#deps.beforeProposing(accepted);
    for (const command of accepted) this.#waiting.push({ command, handler, from, carries: carried?.get(command) });
    // This may come before or after the receipt for the accepted commands. In both cases the refused ones are sent
    // again later.
    if (accepted.length < commands.length) handler(this.#deps.lacksSpace() ? 'no-space' : 'slow-down');
  }

  /** Adds commands. `handler` is called once for each log entry that contains some of them. */
  add(commands: readonly Command[], handler: ReceiptHandler): void {
    for (const command of commands) this.#waiting.push({ command, handler, from: undefined, carries: undefined });
  }

  /**
   * Answers all waiting commands with `try-there`. Call it when a leadership ends, because its decisions must end with it: the
   * next leader may acknowledge heartbeats of a session that this one wanted to expire.
   */
  rejectWaiting(): void {
    for (const handler of new Set(this.#waiting.splice(0).map((each) => each.handler))) handler('try-there');
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Returns the id for a proposal that has no commands, such as a change of members. `done` gets the core's answer. */
  expect(done: (answer: ProposalAnswer) => void): number {
    return this.#register([(_receipt, answer) => done(answer)]);
  }

  /** Proposes the gathered commands, and if this node leads, its own requests. Call it within a turn. */
  flush(now: number): void {
    const { core, requests, enqueueDelay } = this.#deps;
    const own = core.role === 'leader' ? requests.takeOutbox() : [];
    if (own.length > 0) this.take(batchOf(own), (receipt) => requests.receipt(own, receipt));
    if (!this.isEmpty && !enqueueDelay.delays(this.#waiting, now)) this.#propose(now);
  }

  #propose(now: number): void {
    const { clock, logger, limits } = this.#deps.options;
    const stamp = Math.max(0, Math.round(clock.wall()));
    const level = this.#deps.level();
    const mustWait = this.#deps.delayed();
    let tuples: (readonly unknown[])[] = [];
    let handlers: ReceiptHandler[] = [];
    let awaitedBy: MemberId[] = [];
    let leaderCommitsFirst = false;
    let bytes = 0;
    const propose = (): void => {
      if (tuples.length === 0) return;
      const id = this.#register(handlers);
      const raise = this.#deps.tokenRaise();
      const payload = encodeBatch(stamp, raise === undefined ? tuples : [commandTuple(raise), ...tuples]);
      this.#deps.core.step({ kind: 'propose', id, payload, awaitedBy, leaderCommitsFirst }, now);
      tuples = [];
      handlers = [];
      awaitedBy = [];
      leaderCommitsFirst = false;
      bytes = 0;
    };
    const later: GatheredCommand[] = [];
    for (const each of this.#waiting) {
      const { command, handler, from, carries } = each;
      if (mustWait?.(command) === true) {
        later.push(each);
        continue;
      }
      const tuple = commandTuple(command);
      const checked = parseCommand(tuple);
      // Requests are checked where they are made. If one gets here nevertheless, it alone fails: in the log, it would stop
      // every node at each start.
      if (checked.kind === 'malformed') {
        logger.error({ command: command.kind, reason: checked.reason }, 'a malformed command was not executed');
        handler('slow-down');
        continue;
      }
      // Nodes that do not know the command would stop at it. A new leader may not have applied the raise yet.
      if (command.kind !== 'raise-level' && levelOfTuple(tuple) > level) {
        handler('slow-down');
        continue;
      }
      const carried = carries && commandTuple(carries);
      const size = sizeOf(tuple) + (carried ? sizeOf(carried) : 0);
      if (tuples.length + (carried ? 1 : 0) >= batchCommandsMax || bytes + size > limits.batchBytesMax) propose();
      leaderCommitsFirst ||= mayRevoke(command);
      tuples.push(tuple);
      if (carried && parseCommand(carried).kind === 'release') tuples.push(carried);
      if (handlers.at(-1) !== handler) handlers.push(handler);
      if (from !== undefined && !awaitedBy.includes(from)) awaitedBy.push(from);
      bytes += size;
    }
    propose();
    this.#waiting = later;
  }

  /** Passes an answer of the core to those who have made the proposal. */
  answered(answer: ProposalAnswer): void {
    const handlers = this.#unanswered.get(answer.id);
    if (handlers === undefined) return;
    this.#unanswered.delete(answer.id);
    const receipt = receiptOf(answer);
    for (const handler of handlers) handler(receipt, answer);
  }

  #register(handlers: readonly AnswerHandler[]): number {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#unanswered.set(id, handlers);
    return id;
  }
}

function receiptOf(answer: ProposalAnswer): Receipt {
  if (answer.kind === 'accepted') return 'accepted';
  return answer.reason === 'not-leader' ? 'try-there' : 'slow-down';
}

function sizeOf(tuple: readonly unknown[]): number {
  let size = commandBytes + Math.max(0, tuple.length - covered.values) * covered.bytesBeyond;
  for (const field of tuple) if (typeof field === 'string') size += field.length * 3;
  return size;
}

/** These commands take nothing from another session, and do not end their own. */
const harmless: ReadonlySet<UnguardedCommand['kind']> = new Set([
  'open',
  'acquire',
  'acquire-all',
  'upgrade',
  'downgrade',
  'cancel',
  'confirm',
  'release',
  'proclaim',
  'write',
  'publish',
  'extend',
  'take-lease',
  'extend-lease',
  'release-lease',
  'hosted',
  'disconnected',
  'absent',
  'returned',
  'result-over',
  'time-passed',
]);

/**
 * Whether the command may end a session or revoke a hold. No follower may execute it before the leader, which would
 * otherwise go on acknowledging heartbeats for a lock that has another holder.
 */
const mayRevoke = (command: Command): boolean => !harmless.has(withoutGuard(command).kind);
