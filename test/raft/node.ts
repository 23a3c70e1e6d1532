import {
  type Configuration,
  Core,
  type CoreLimits,
  type CoreStatus,
  defaultCoreLimits,
  type Effects,
  type Entry,
  type Input,
  type MemberId,
  type Message,
  type Persist,
  type ProposalAnswer,
  type ReadAnswer,
  type SnapshotHead,
} from '../../raft/index.ts';
import { chainOf } from '../sim/digest.ts';
import { LogImage } from '../sim/log-image.ts';
import { genesis, logOf, payloadOf, votersOf } from './entries.ts';
import { preVoteReply, voteReply } from './messages.ts';

export interface NodeOptions {
  readonly configuration?: Configuration;
  readonly seed?: number;
  readonly limits?: Partial<CoreLimits>;
  readonly entries?: readonly Entry[];
  readonly term?: number;
  readonly checkpoint?: SnapshotHead;
}

export const heartbeatInterval = 100;
export const electionTimeout = 1000;
export const stallTolerance = 29_000;

/** One core with a disk whose writes complete only when told to. */
export class Node {
  readonly id: MemberId;
  readonly disk: LogImage;
  core: Core;
  now = 0;
  /** Messages that have left. */
  readonly outbox: Message[] = [];
  readonly writes: Persist[] = [];
  readonly applied: Entry[] = [];
  readonly proposals: ProposalAnswer[] = [];
  readonly reads: ReadAnswer[] = [];
  readonly snapshots: MemberId[] = [];
  /** Writes complete within the step that asked for them. */
  syncsAtOnce = true;
  appliesAtOnce = true;
  readonly #options: NodeOptions;
  #lives = 0;

  constructor(id: MemberId, options: NodeOptions = {}) {
    this.id = id;
    this.#options = options;
    const { configuration = votersOf('a', 'b', 'c'), entries = [], term = entries.at(-1)?.term ?? 0 } = options;
    const checkpoint = options.checkpoint ?? { position: genesis, configuration: { index: 0, configuration } };
    const base = options.entries === undefined ? checkpoint.position : genesis;
    this.disk = new LogImage({ hardState: { term, votedFor: undefined }, checkpoint, base, entries });
    this.core = this.#boot();
  }

  get status(): CoreStatus {
    return this.core.status;
  }

  step(input: Input): this {
    return this.turn(input);
  }

  /** Several inputs in one turn. */
  turn(...inputs: readonly Input[]): this {
    for (const input of inputs) this.core.step(input, this.now);
    this.drain();
    return this;
  }

  receive(...messages: readonly Message[]): this {
    return this.turn(...messages.map((message) => ({ kind: 'message', message }) as const));
  }

  /** Lets time pass in one jump, and ticks. */
  pass(ms: number): this {
    this.now += ms;
    return this.step({ kind: 'tick' });
  }

  /** Lets time pass in steps no stalled process would show. */
  wait(ms: number): this {
    for (let rest = ms; rest > 0; rest -= 50) this.pass(Math.min(50, rest));
    return this;
  }

  propose(text: string, id = 0): this {
    return this.step({ kind: 'propose', id, payload: payloadOf(text) });
  }

  /** Completes the oldest `count` writes, one by one. */
  sync(count = this.writes.length): this {
    for (let done = 0; done < count; done++) {
      const write = this.writes.shift();
      if (write === undefined) break;
      this.disk.write(write.write);
      this.outbox.push(...write.thenSend);
      this.step({ kind: 'durable', write: write.id });
    }
    return this;
  }

  /** Loses what was not durable, and starts again from the disk. */
  restart(): this {
    this.writes.length = 0;
    this.outbox.length = 0;
    this.applied.length = 0;
    this.core = this.#boot();
    return this;
  }

  /** Messages that left since the last call, of one kind if asked. */
  sent<K extends Message['kind']>(kind: K): readonly Extract<Message, { kind: K }>[] {
    const is = (message: Message): message is Extract<Message, { kind: K }> => message.kind === kind;
    const found = this.outbox.filter(is);
    const rest = this.outbox.filter((message) => message.kind !== kind);
    this.outbox.length = 0;
    this.outbox.push(...rest);
    return found;
  }

  /** Takes effects until there are none. */
  drain(): void {
    for (let effects = this.core.take(); effects !== undefined; effects = this.core.take()) this.#perform(effects);
  }

  #perform(effects: Effects): void {
    this.outbox.push(...effects.send);
    this.proposals.push(...effects.proposals);
    this.reads.push(...effects.reads);
    this.snapshots.push(...effects.snapshots);
    this.applied.push(...effects.apply);
    const last = effects.apply.at(-1);
    if (effects.persist !== undefined) {
      this.writes.push(effects.persist);
      if (this.syncsAtOnce) this.sync();
    }
    if (last !== undefined && this.appliesAtOnce) this.core.step({ kind: 'applied', index: last.index }, this.now);
  }

  #boot(): Core {
    this.#lives += 1;
    const { seed = 1, limits } = this.#options;
    return new Core(
      {
        self: this.id,
        chainOf,
        seed: seed + 1000 * this.#lives,
        heartbeatInterval,
        electionTimeout,
        stallTolerance,
        limits: { ...defaultCoreLimits, ...limits },
      },
      this.disk.restored,
    );
  }
}

/**
 * `a` leads with the vote of `b`, among messages that the test writes itself; its log is `terms`, then the entry that
 * opens its term.
 */
export function leaderOver(terms: readonly number[], options: NodeOptions = {}): Node {
  const term = Math.max(0, ...terms) + 1;
  const node = new Node('a', { entries: logOf(terms), ...options });
  node.step({ kind: 'campaign' }).receive(preVoteReply({ term }), voteReply({ term }));
  if (node.status.role !== 'leader') throw new Error('not elected');
  return node;
}
