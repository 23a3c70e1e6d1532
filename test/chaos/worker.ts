import { writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { RandomStream } from '../../src/testing/index.ts';
import type { ContentionTracker } from './contention-tracker.ts';
import type { FencedResource } from './fenced-resource.ts';
import type { Actor, HistoryWriter } from './history-writer.ts';
import type { Host } from './host.ts';
import type { HostProcess } from './host-process.ts';
import { ttls } from './hosts.ts';
import type { LockKindNames } from './lock-kind-names.ts';
import { LockKindsWorker } from './lock-kinds-worker.ts';
import type { LockNames } from './lock-names.ts';
import type { LoopBlock, LoopBlocks } from './loop-blocks.ts';
import type { Answer } from './messages.ts';
import type { Tally } from './tally.ts';

/** The objects that all workers share. */
export interface WorkerContext {
  readonly history: HistoryWriter;
  readonly names: LockNames;
  readonly resource: FencedResource;
  readonly contention: ContentionTracker;
  readonly tally: Tally;
  readonly kindNames: LockKindNames;
  /** Absent: no worker blocks the event loop of its process. */
  readonly blocks?: LoopBlocks;
}

interface Held {
  readonly name: string;
  readonly token: number;
  /** The number of the request in the process that has the hold. */
  readonly hold: number;
  readonly process: HostProcess;
}

type AskIfHeld = () => Promise<Answer | undefined>;

/** A request for an exclusive lock. */
export type AcquireCall =
  | { readonly kind: 'acquire'; readonly name: string; readonly timeout: number | undefined }
  | { readonly kind: 'try'; readonly name: string };

/** The share of work with other locks than exclusive ones. */
const kindsPart = 0.4;

/** The longest time that a worker holds a lock, in milliseconds. Most times are much shorter. */
const holdMsMax = 800;

/**
 * A worker of the harness. It sends its operations to a process, one at a time. After an unknown outcome or a lost
 * hold, it continues as a new client in the history.
 */
export class Worker {
  readonly #host: Host;
  readonly #seat: number;
  readonly #context: WorkerContext;
  readonly #random: RandomStream;
  readonly #kinds: LockKindsWorker;
  #actor: Actor;
  /** The name of its session in `inspect`. */
  readonly home: string;
  /** The current operation, for messages. */
  activity = 'nothing';

  constructor(
    seat: { readonly host: Host; readonly seat: number; readonly home: string },
    context: WorkerContext,
    random: RandomStream,
  ) {
    this.#host = seat.host;
    this.#seat = seat.seat;
    this.home = seat.home;
    this.#context = context;
    this.#random = random;
    this.#actor = context.history.actor(this.home);
    this.#kinds = new LockKindsWorker(seat, context, random);
  }

  /** Works until `stopping` is aborted, and then finishes its current operations. */
  async work(stopping: AbortSignal): Promise<void> {
    const stopRequested = aborted(stopping);
    while (!stopping.aborted) {
      if (this.#host.process === undefined) {
        this.activity = 'waiting for its process';
        await Promise.race([this.#host.joined(), stopRequested]);
        continue;
      }
      if (this.#random.chance(kindsPart)) {
        this.activity = 'something with locks of other kinds';
        await this.#kinds.turn();
      } else await this.#turn();
      this.activity = 'resting';
      await pause(this.#random.between(1, 15));
    }
    this.activity = 'done';
  }

  /** Acquires and releases a lock once. Returns whether it was granted within the timeout. */
  async acquireOnce(name: string, timeout: number): Promise<boolean> {
    const held = await this.#acquire({ kind: 'acquire', name, timeout });
    if (held !== undefined) await this.#release(held);
    return held !== undefined;
  }

  /** Acquires a lock, holds it for `holdMs`, and releases it. */
  async visit(call: AcquireCall, holdMs: number): Promise<void> {
    const held = await this.#acquire(call);
    if (held === undefined) return;
    await pause(holdMs);
    if (await this.#validate(held)) await this.#guard(held);
    await this.#release(held);
  }

  async #turn(): Promise<void> {
    const name = this.#context.names.at(this.#random.int(0, 1_000));
    const roll = this.#random.unit();
    if (roll < 0.15) return await this.inspect(name);
    const held = await this.#acquire(
      roll < 0.3
        ? { kind: 'try', name }
        : { kind: 'acquire', name, timeout: roll < 0.5 ? undefined : this.#random.int(5, 1_500) },
    );
    if (held === undefined) return;
    await this.#criticalSection(held);
    // Release it even if `isHeld` is false. After a jump of the clock the hold may only be in doubt, and would never
    // end.
    await this.#release(held);
  }

  /** Uses the lock for a short time, as long as `isHeld` is true. */
  async #criticalSection(held: Held): Promise<void> {
    const ttlMs = this.#host.isNode ? ttls.node : ttls.client;
    const block = this.#host.hasThread ? this.#context.blocks?.take(ttlMs) : undefined;
    let isHeld = block === undefined || (await this.#block(held, block));
    for (let steps = this.#random.int(1, 3); steps > 0 && isHeld; steps -= 1) {
      await pause(this.#random.chance(0.04) ? this.#random.int(50, holdMsMax) : this.#random.between(0, 3));
      isHeld = this.#random.chance(0.5) ? await this.#guard(held) : await this.#validate(held);
    }
  }

  /**
   * Blocks the event loop of the process, and validates the hold in the last moment of the block. The call is recorded only
   * then, because a hold that has ended during a longer call would count as valid.
   */
  async #block(held: Held, { ms, outlastsTtl, untilFile }: LoopBlock): Promise<boolean> {
    const { tally } = this.#context;
    this.activity = `blocking under ${held.name} (token ${held.token})`;
    const answer = held.process.ask({ kind: 'block', hold: held.hold, untilFile });
    await pause(ms);
    const isHeld = await this.#validate(held, () => {
      writeFileSync(untilFile, '');
      return answer;
    });
    tally.blocks += 1;
    if (outlastsTtl) tally.longBlocks += 1;
    if (outlastsTtl && isHeld) tally.keptThroughLongBlocks += 1;
    return isHeld;
  }

  async #acquire(call: AcquireCall): Promise<Held | undefined> {
    const { history, tally, contention, names } = this.#context;
    const { name } = call;
    const { process } = this.#host;
    if (process === undefined) return undefined;
    names.operated(name);
    const actor = this.#actor;
    const isContended = contention.arrives(name);
    this.activity = `${call.kind} ${name}`;
    if (call.kind === 'try') history.invoke(actor, { f: 'tryAcquire', name, client: actor.client });
    else {
      const wait = call.timeout === undefined ? {} : { wait_ms: call.timeout };
      history.invoke(actor, { f: 'acquire', name, client: actor.client, ...wait });
    }
    const hold = process.nextId;
    const answer = await process.ask({ ...call, seat: this.#seat });
    tally.operations += 1;
    if (answer?.kind !== 'granted') {
      contention.leaves(name);
      this.#refused(name, answer);
      return undefined;
    }
    history.granted(actor, name, answer.token);
    tally.acquires += 1;
    if (isContended) tally.contended += 1;
    if (contention.granted(name, this.#host.name)) tally.handOvers += 1;
    return { name, token: answer.token, hold, process };
  }

  #refused(name: string, answer: Answer | undefined): void {
    const { history, tally } = this.#context;
    const timedOut = answer?.kind === 'error' && answer.code === 'TIMEOUT' && answer.outcome === 'not-applied';
    if (answer?.kind === 'busy' || timedOut) {
      tally.refused += 1;
      history.ok(this.#actor, { granted: false, reason: timedOut ? 'timeout' : 'held' });
    } else if (answer?.kind === 'error' && answer.outcome === 'not-applied') {
      tally.failed += 1;
      history.fail(this.#actor, answer.code);
    } else {
      this.#unknown(name, () => history.maybeGranted(this.#actor, name, wordsOf(answer)));
    }
  }

  async #release({ name, token, hold, process }: Held): Promise<void> {
    const { history, tally, contention, names } = this.#context;
    if (!process.isRunning) {
      contention.leaves(name);
      return this.#newActor();
    }
    names.operated(name);
    const actor = this.#actor;
    this.activity = `release ${name} (token ${token})`;
    history.invoke(actor, { f: 'release', name, client: actor.client, token });
    const answer = await process.ask({ kind: 'release', hold });
    tally.operations += 1;
    contention.leaves(name);
    if (answer?.kind === 'released') return history.ok(actor, { released: true });
    if (answer?.kind === 'error' && answer.outcome === 'not-applied') {
      tally.failed += 1;
      tally.losses += 1;
      history.fail(actor, answer.code);
      this.#newActor();
    } else this.#unknown(name, () => history.unknown(actor, wordsOf(answer)));
  }

  /**
   * If `isHeld` is true, the hold must exist at some moment of the call. If it is false, that says nothing about the
   * table.
   */
  async #validate(held: Held, ask?: AskIfHeld): Promise<boolean> {
    const { history } = this.#context;
    const { name, token } = held;
    const actor = this.#actor;
    this.activity = `validate ${name} (token ${token})`;
    history.invoke(actor, { f: 'validate', name, client: actor.client, token });
    const isHeld = await this.#check(held, ask);
    if (isHeld) history.ok(actor, { held: true });
    else history.fail(actor, 'not held, says the holder');
    return isHeld;
  }

  /** Writes to the resource if `isHeld` is true, and sometimes even if not. The resource must reject old tokens. */
  async #guard(held: Held): Promise<boolean> {
    const { history, resource, tally } = this.#context;
    const { name, token } = held;
    const actor = this.#actor;
    this.activity = `guarded write under ${name} (token ${token})`;
    history.invoke(actor, { f: 'guard', name, client: actor.client, token });
    const isHeld = await this.#check(held);
    const ignoresLoss = held.process.isRunning && this.#random.chance(0.5);
    if (isHeld || ignoresLoss) {
      const accepted = resource.write(name, token);
      if (!accepted) tally.staleWrites += 1;
      history.ok(actor, { accepted });
    } else history.fail(actor, 'not held, says the holder');
    return isHeld;
  }

  async #check(
    { name, hold, process }: Held,
    ask: AskIfHeld = () => process.ask({ kind: 'check', hold }),
  ): Promise<boolean> {
    this.#context.names.operated(name);
    const answer = await ask();
    this.#context.tally.operations += 1;
    return answer?.kind === 'checked' && answer.isHeld;
  }

  /** Reads the holders of a lock with a linearizable read. */
  async inspect(name: string): Promise<void> {
    const { history, tally, names } = this.#context;
    if (this.#host.process === undefined) return;
    names.operated(name);
    const reader = history.actor(this.home);
    this.activity = `inspect ${name}`;
    history.invoke(reader, { f: 'holder', name });
    const answer = await this.#host.ask({ kind: 'inspect', seat: this.#seat, name });
    tally.operations += 1;
    if (answer?.kind === 'holders') return history.holders(reader, name, answer.holders);
    // A read that failed has changed nothing.
    tally.failed += 1;
    history.fail(reader, wordsOf(answer));
  }

  #unknown(name: string, record: () => void): void {
    this.#context.tally.unknown += 1;
    this.#context.names.unknown(name);
    record();
    this.#newActor();
  }

  #newActor(): void {
    this.#actor = this.#context.history.actor(this.home);
  }
}

const wordsOf = (answer: Answer | undefined): string => {
  if (answer === undefined) return 'the process died';
  return answer.kind === 'error' ? `${answer.code}: ${answer.text}` : answer.kind;
};

const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
