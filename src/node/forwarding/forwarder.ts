import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import {
  type Command,
  nameBytesMax,
  type UnguardedCommand,
  valueBytesMax,
  withoutGuard,
} from '../../commands/index.ts';
import {
  type AdminOutcome,
  type AdminRequest,
  adminCells,
  kindCells,
  type SessionHeartbeat,
} from '../../gateway/index.ts';
import { BoundedMap, type Clock } from '../../platform/index.ts';
import type { PeerTransport, Value } from '../../transport/index.ts';
import type { ProposalBatcher } from '../leader/proposal-batcher.ts';
import type { SessionDeadlines } from '../leader/session-deadlines.ts';
import type { ProcessAddress } from '../peers/peer-addresses.ts';
import type { PresenceMessage } from '../presence/messages.ts';
import type { CommandBatch } from '../requests/pending-request.ts';
import type { PendingRequest, PendingRequests, Receipt } from '../requests/pending-requests.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import type { WaitingFollowers } from '../requests/waiting-followers.ts';
import { PendingAdminRequests } from './admin-requests.ts';
import { DelayedAcknowledgements } from './delayed-acknowledgements.ts';
import { batchNamesMax, commandsMessageOf, parseForwarded, receiptOf } from './messages.ts';
import type { RevocationIndexes } from './revocation-indexes.ts';

/** Handles messages between nodes other than Raft: requests from followers, and answers from the leader. */
export interface ForwardHandlers {
  /** Has what this node forwards, and gets the leader's answers. */
  readonly requests: Pick<PendingRequests, 'takeOutbox' | 'takeBeats' | 'receipt' | 'beatsAcknowledged'>;
  /** Get what other nodes have forwarded. `wake` is called afterwards. */
  readonly proposals: Pick<ProposalBatcher, 'take'>;
  readonly deadlines: Pick<SessionDeadlines, 'beat'>;
  readonly waiting: Pick<WaitingFollowers, 'forwarded'>;
  readonly reads: Pick<ReadBarriers, 'whenApplied'>;
  readonly revocations: Pick<RevocationIndexes, 'of'>;
  wake(): void;
  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void;
  /** A follower has met a member at another address than that in the configuration. */
  address(process: ProcessAddress): void;
  presence(from: MemberId, message: PresenceMessage): void;
  /** This node should have the entries up to `index` by now. */
  overdue(index: number): void;
  /** A peer sent a message that no version of Holdfast sends. */
  malformed(from: MemberId, reason: string): void;
}

/** The most batches that wait for a receipt. Older ones are forgotten; their requests are sent again after a time. */
const openBatchesMax = 1_024;

/** The most heartbeats in one message. After a stall, those of all sessions arrive at once. */
const batchBeatsMax = 10_000;

/** The options of a hold are at most as large as this many names. */
const optionNames = 3;

/** Ids are used again after this many runs, so that they stay safe integers. */
const runsMax = 4096;

const idsPerRun = 2 ** 40;

/** The actor and reason of an admin request are at most as large as this many names. */
const adminNameCount = 2;

const namesPerValue = valueBytesMax / nameBytesMax;

/** A number takes at most nine bytes. */
const numbersPerName = nameBytesMax / 9;

/** Sends commands and heartbeats to the leader in batches. Forwarded commands are never forwarded again. */
export class Forwarder {
  readonly #transport: Pick<PeerTransport, 'send'>;
  readonly #handlers: ForwardHandlers;
  readonly #batches = new BoundedMap<number, readonly PendingRequest[]>(openBatchesMax);
  readonly #adminRequests: PendingAdminRequests;
  readonly #acknowledgements: DelayedAcknowledgements;
  /** By peer: batches that were accepted, and whose receipts have not been sent yet. */
  readonly #accepted = new Map<MemberId, number[]>();
  #nextId: number;
  #lastBatchId = 0;

  /** Each `run` of a node has its own ids, because the leader may still answer a request of an earlier one. */
  constructor(transport: Pick<PeerTransport, 'send'>, clock: Clock, handlers: ForwardHandlers, run = 1) {
    this.#nextId = ((run - 1) % runsMax) * idsPerRun + 1;
    this.#transport = transport;
    this.#adminRequests = new PendingAdminRequests(clock);
    this.#handlers = handlers;
    this.#acknowledgements = new DelayedAcknowledgements(handlers.reads, (beat) =>
      handlers.requests.beatsAcknowledged([beat]),
    );
  }

  /**
   * Forwards the new requests and heartbeats of this node, unless it leads. Without a leader they are dropped, and
   * `PendingRequests` repeats them.
   */
  flush(_now: number, { role, leader }: Pick<CoreStatus, 'role' | 'leader'>): void {
    if (role === 'leader') return;
    const outbox = this.#handlers.requests.takeOutbox();
    const beats = this.#handlers.requests.takeBeats();
    if (leader === undefined) return;
    if (outbox.length > 0) this.sendCommands(leader, outbox);
    if (beats.length > 0) this.sendBeats(leader, beats);
  }

  sendCommands(to: MemberId, pendingRequests: readonly PendingRequest[]): void {
    for (const batch of batchesOf(pendingRequests)) {
      // Batches arrive in order, so the receipt of the last one shows that none is under way.
      const followsOthers = this.#batches.get(this.#lastBatchId) !== undefined;
      const id = this.#takeId();
      this.#lastBatchId = id;
      this.#batches.set(id, batch);
      const body = commandsMessageOf(id, batch);
      this.#transport.send(to, [{ kind: 'forward', isReply: false, body, prefersBulk: true, followsOthers }]);
    }
  }

  sendBeats(to: MemberId, beats: readonly SessionHeartbeat[]): void {
    for (let from = 0; from < beats.length; from += batchBeatsMax) {
      this.#send(to, false, ['beats', beats.slice(from, from + batchBeatsMax).map(beatTuple)]);
    }
  }

  sendAdmin(to: MemberId, request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    const id = this.#takeId();
    if (!this.#adminRequests.add(id, to, request, done)) return;
    this.#send(
      to,
      false,
      request.kind === 'replace' ? ['replace', id, request.nodeId] : ['admin', id, adminCells(request)],
    );
  }

  sendAddress(to: MemberId, { member, run, address }: ProcessAddress): void {
    this.#send(to, false, ['address', member, run, address]);
  }

  sendOverdue(to: MemberId, index: number): void {
    this.#send(to, false, ['overdue', index]);
  }

  /**
   * Sends the receipts of accepted batches. Once per heartbeat interval is enough: they only keep the peer from
   * repeating requests that take long, and most requests have their outcome before that.
   */
  sendReceipts(): void {
    for (const [to, ids] of this.#accepted) {
      const packets = ids.map((id) => ({ kind: 'forward', isReply: true, body: receiptOf(id, 'accepted') }) as const);
      this.#transport.send(to, packets);
    }
    this.#accepted.clear();
  }

  /** The former leader's receipts may never come, and no longer matter: the next leader gets all open requests again. */
  leaderChanged(): void {
    this.#batches.clear();
    this.failAdminRequests('the leader changed: see "holdfast status" for the outcome');
  }

  /** Fails all admin requests, because the leader has changed or this node stops. */
  failAdminRequests(text: string): void {
    this.#adminRequests.failAll(text);
  }

  /** The connection to this peer broke, so its answers may be lost. */
  unreachable(peer: MemberId): void {
    this.#adminRequests.unreachable(peer);
  }

  receive(from: MemberId, body: Value): void {
    const message = parseForwarded(body);
    switch (message.kind) {
      case 'commands':
        return this.#receiveCommands(from, message.id, message);
      case 'beats':
        this.#handlers.deadlines.beat(message.beats, (acked) => this.#acknowledge(from, acked));
        return this.#handlers.wake();
      case 'beat-acks':
        for (const beat of message.beats) this.#acknowledgements.receive(beat);
        return;
      case 'receipt':
        return this.#receiveReceipt(message.id, message.receipt);
      case 'admin':
        return this.#receiveAdmin(from, message.id, message.request);
      case 'admin-answer':
        return this.#adminRequests.answered(message.id, message.outcome);
      case 'address':
        return this.#handlers.address(message.process);
      case 'overdue':
        return this.#handlers.overdue(message.index);
      case 'disconnects':
      case 'disconnect-acks':
      case 'roll-call':
      case 'roll-call-reply':
        return this.#handlers.presence(from, message);
      case 'malformed':
        return this.#handlers.malformed(from, message.reason);
      default:
        message satisfies never;
    }
  }

  #receiveCommands(from: MemberId, id: number, batch: CommandBatch): void {
    this.#handlers.waiting.forwarded(from, batch.commands);
    const answer = (receipt: Receipt): void => {
      if (receipt === 'accepted') this.#acceptedFrom(from, id);
      else this.#send(from, true, receiptOf(id, receipt));
    };
    this.#handlers.proposals.take(batch, answer, from);
    this.#handlers.wake();
  }

  #acknowledge(to: MemberId, beats: readonly SessionHeartbeat[]): void {
    const rows = beats.map((beat) => {
      const index = this.#handlers.revocations.of(beat.session);
      return index === undefined ? beatTuple(beat) : [...beatTuple(beat), index];
    });
    this.#send(to, true, ['beat-acks', rows]);
  }

  #receiveReceipt(id: number, receipt: Receipt): void {
    const pendingRequests = this.#batches.get(id);
    this.#batches.delete(id);
    if (pendingRequests !== undefined) this.#handlers.requests.receipt(pendingRequests, receipt);
    else this.#adminRequests.accepted(id);
  }

  #receiveAdmin(from: MemberId, id: number, request: AdminRequest): void {
    this.#send(from, true, receiptOf(id, 'accepted'));
    this.#handlers.administer(request, (outcome) => this.#answer(from, id, outcome));
  }

  /** The answer to every admin request is called `replaced`, whatever its kind. */
  #answer(to: MemberId, id: number, outcome: AdminOutcome): void {
    const { text, code } = outcome.ok ? { text: '', code: null } : outcome.failure;
    this.#send(to, true, ['replaced', id, outcome.ok, text, code, ...(outcome.ok ? [] : kindCells(outcome.failure))]);
  }

  #acceptedFrom(peer: MemberId, id: number): void {
    const ids = this.#accepted.get(peer);
    if (ids === undefined) this.#accepted.set(peer, [id]);
    else ids.push(id);
  }

  #takeId(): number {
    const id = this.#nextId;
    this.#nextId += 1;
    return id;
  }

  #send(to: MemberId, isReply: boolean, body: Value): void {
    this.#transport.send(to, [{ kind: 'forward', isReply, body }]);
  }
}

const beatTuple = (beat: SessionHeartbeat): readonly [number, number] => [beat.session, beat.counter];

/** An upper bound of the size of a command, counted in names. */
function namesIn(command: Command): number {
  const asked = withoutGuard(command);
  const own = ownNames(asked);
  return command.kind === 'guarded' ? own + 1 : own;
}

function ownNames(asked: UnguardedCommand): number {
  switch (asked.kind) {
    case 'acquire-all':
      return asked.parts.length + (asked.options === undefined ? 0 : optionNames);
    case 'confirm':
      return 1 + Math.ceil((asked.waiting.length + asked.received.length) / numbersPerName);
    case 'proclaim':
      return 1 + optionNames;
    case 'write':
    case 'publish':
      return 1 + namesPerValue;
    case 'take-lease':
    case 'extend-lease':
    case 'release-lease':
      return 2;
    case 'force-release':
    case 'request-revoke':
    case 'end-session':
    case 'steal':
      return 1 + adminNameCount;
    default:
      return 1;
  }
}

/** Splits the requests into batches that fit into a message, and keeps their order. */
function* batchesOf(pendingRequests: readonly PendingRequest[]): Iterable<readonly PendingRequest[]> {
  let from = 0;
  let names = 0;
  for (const [at, { command, carries }] of pendingRequests.entries()) {
    const more = namesIn(command) + (carries === undefined ? 0 : 1);
    if (names + more > batchNamesMax) {
      yield pendingRequests.slice(from, at);
      from = at;
      names = 0;
    }
    names += more;
  }
  if (from < pendingRequests.length) yield pendingRequests.slice(from);
}
