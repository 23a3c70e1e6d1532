import { setTimeout as pause } from 'node:timers/promises';
import type { RandomStream } from '../../src/testing/index.ts';
import type { CallToWrite } from '../linearizability/index.ts';
import type { Actor } from './history-writer.ts';
import type { Host } from './host.ts';
import type { HostProcess } from './host-process.ts';
import { bothOf } from './lock-kind-names.ts';
import { callOf, exclusive, type LockRequest, readerWriter, refusalIn } from './lock-request.ts';
import type { Answer, RequestedPart } from './messages.ts';
import type { WorkerContext } from './worker.ts';

/** A lock that was granted, alone or with others. */
interface HeldPart {
  readonly request: LockRequest;
  readonly name: string;
  token: number;
  /** The number of the request, and the index of the lock in it. */
  readonly hold: number;
  readonly part: number;
  readonly process: HostProcess;
}

/**
 * The part of a worker that uses reader-writer locks, semaphores, several locks at once, and owners. In the history it
 * is a client of its own.
 */
export class LockKindsWorker {
  readonly #seat: { readonly host: Host; readonly seat: number; readonly home: string };
  readonly #context: WorkerContext;
  readonly #random: RandomStream;
  #actor: Actor;

  constructor(
    seat: { readonly host: Host; readonly seat: number; readonly home: string },
    context: WorkerContext,
    random: RandomStream,
  ) {
    this.#seat = seat;
    this.#context = context;
    this.#random = random;
    this.#actor = context.history.actor(seat.home);
  }

  /** Acquires, uses and releases one or more locks. */
  async turn(): Promise<void> {
    const roll = this.#random.unit();
    if (roll < 0.4) return await this.#readOrWrite();
    if (roll < 0.6) return await this.#takePermits();
    if (roll < 0.65) return await this.#relimit();
    if (roll < 0.8) return await this.#takeBoth();
    if (roll < 0.92) return await this.#takeOneByOne();
    await this.#enterTwice();
  }

  /**
   * Acquires each lock that was ever used, in its strongest mode. Returns the names of those that were not granted
   * within the timeout.
   */
  async acquireEach(timeout: number): Promise<readonly string[]> {
    const { rw, sem, pair } = this.#context.kindNames;
    const requests: LockRequest[] = [
      ...rw.all.map((name) => readerWriter({ names: rw, name }, 'write', timeout)),
      ...pair.all.map((name) => ({ group: { names: pair, name }, parts: bothOf(name).map(exclusive), timeout })),
    ];
    for (const name of sem.all) {
      const limit = this.#context.kindNames.limitOf(name);
      const parts: readonly RequestedPart[] = [{ kind: 'semaphore', name, permits: limit, limit }];
      if (await this.#setLimit(name, limit)) requests.push({ group: { names: sem, name }, parts, timeout });
    }
    const missing: string[] = [];
    for (const request of requests) {
      const held = await this.#acquire(request);
      if (held === undefined) missing.push(request.group.name);
      else await this.#releaseAll(held);
    }
    return missing;
  }

  async #readOrWrite(): Promise<void> {
    const { rw } = this.#context.kindNames;
    const mode = this.#random.chance(0.4) ? 'read' : this.#random.chance(0.7) ? 'upgradeable' : 'write';
    const held = await this.#acquire(readerWriter({ names: rw, name: rw.at(0) }, mode, this.#randomTimeout()));
    const [lock] = held ?? [];
    if (held === undefined || lock === undefined) return;
    let isWrite = mode === 'write';
    await this.#work(held);
    if (mode === 'upgradeable' && this.#random.chance(0.7)) {
      const came = await this.#upgrade(lock);
      // The token is unknown, so the release is not recorded.
      if (came === 'unknown') return await this.#releaseUnrecorded(lock);
      isWrite = came === 'granted';
    }
    if (isWrite && this.#random.chance(0.4)) {
      await this.#downgrade(lock, this.#random.chance(0.5) ? 'read' : 'upgradeable');
      await this.#work(held);
    }
    await this.#releaseAll(held);
  }

  async #takePermits(): Promise<void> {
    const { kindNames } = this.#context;
    const name = kindNames.sem.at(0);
    const limit = kindNames.limitOf(name);
    const part = { kind: 'semaphore', name, permits: this.#random.int(1, limit), limit } as const;
    await this.#visit({ group: { names: kindNames.sem, name }, parts: [part], timeout: this.#randomTimeout() });
  }

  async #relimit(): Promise<void> {
    await this.#setLimit(this.#context.kindNames.sem.at(0), this.#random.int(2, 4));
  }

  async #takeBoth(): Promise<void> {
    const { pair } = this.#context.kindNames;
    const name = pair.at(0);
    await this.#visit({
      group: { names: pair, name },
      timeout: this.#randomTimeout(),
      isOwned: this.#random.chance(0.5),
      parts: this.#inAnyOrder(name).map(exclusive),
    });
  }

  /** Acquires two locks one after the other. Another owner with the opposite order causes a deadlock. */
  async #takeOneByOne(): Promise<void> {
    const { pair } = this.#context.kindNames;
    const name = pair.at(0);
    const requests = this.#inAnyOrder(name).map(
      (each): LockRequest => ({ group: { names: pair, name }, parts: [exclusive(each)], timeout: 800, isOwned: true }),
    );
    await this.#nested(requests);
  }

  async #enterTwice(): Promise<void> {
    const { pair } = this.#context.kindNames;
    const name = pair.at(0);
    const parts = this.#inAnyOrder(name).slice(0, 1).map(exclusive);
    const reenters = this.#random.chance(0.9);
    const request: LockRequest = { group: { names: pair, name }, parts, timeout: 800, isOwned: true };
    await this.#nested([
      { ...request, reenters: true },
      { ...request, reenters },
    ]);
  }

  async #nested([first, second]: readonly LockRequest[]): Promise<void> {
    const outer = first === undefined ? undefined : await this.#acquire(first);
    if (outer === undefined || second === undefined) return;
    const before = this.#actor;
    await this.#work(outer);
    const inner = before === this.#actor ? await this.#acquire(second) : undefined;
    if (inner !== undefined) await this.#releaseAll(inner);
    // A new client in the history must not release the holds of the former one.
    if (before === this.#actor) return await this.#releaseAll(outer);
    for (const lock of outer) await this.#releaseUnrecorded(lock);
  }

  async #visit(request: LockRequest): Promise<void> {
    const held = await this.#acquire(request);
    if (held === undefined) return;
    await this.#work(held);
    await this.#releaseAll(held);
  }

  async #acquire(request: LockRequest): Promise<readonly HeldPart[] | undefined> {
    const { history, tally } = this.#context;
    const { host, seat } = this.#seat;
    const { process } = host;
    if (process === undefined) return undefined;
    const { parts, timeout, reenters, isOwned } = request;
    const actor = this.#begin(request.group, callOf(request, this.#actor.client));
    const hold = process.nextId;
    const owner = isOwned === true ? actor.client : undefined;
    const answer = await process.ask({ kind: 'acquire-parts', seat, parts, timeout, owner, reentrant: reenters });
    tally.operations += 1;
    const names = parts.map(({ name }) => name);
    if (answer?.kind !== 'granted') {
      this.#refused(request.group, answer, names);
      return undefined;
    }
    history.granted(actor, names, answer.token);
    tally.acquires += 1;
    return names.map((name, part) => ({ request, name, token: answer.token + part, hold, part, process }));
  }

  async #upgrade(lock: HeldPart): Promise<'granted' | 'refused' | 'unknown'> {
    const { history } = this.#context;
    const { name, token, hold, process, request } = lock;
    const actor = this.#begin(request.group, { f: 'upgrade', name, client: this.#actor.client, token });
    const timeout = this.#random.chance(0.3) ? 0 : this.#random.int(5, 600);
    const answer = await process.ask({ kind: 'upgrade', hold, timeout });
    this.#context.tally.operations += 1;
    if (answer?.kind === 'granted') {
      history.granted(actor, name, answer.token);
      lock.token = answer.token;
      return 'granted';
    }
    return this.#refused(request.group, answer, [name]) ? 'unknown' : 'refused';
  }

  async #downgrade({ name, token, hold, process, request }: HeldPart, to: 'read' | 'upgradeable'): Promise<void> {
    const weaker = to === 'read' ? 'r' : 'u';
    const actor = this.#begin(request.group, { f: 'downgrade', name, client: this.#actor.client, token, to: weaker });
    const answer = await process.ask({ kind: 'downgrade', hold, to });
    this.#context.tally.operations += 1;
    this.#done(actor, request.group, answer);
  }

  async #setLimit(name: string, limit: number): Promise<boolean> {
    const { kindNames } = this.#context;
    const { host, seat } = this.#seat;
    if (host.process === undefined) return false;
    const group = { names: kindNames.sem, name };
    const actor = this.#begin(group, { f: 'setLimit', name, client: this.#actor.client, permits: limit });
    kindNames.relimit(name, limit);
    const answer = await host.ask({ kind: 'limit', seat, name, limit });
    this.#context.tally.operations += 1;
    return this.#done(actor, group, answer);
  }

  /** Uses the locks for a short time. If `isHeld` is true, the hold must exist at some moment of the call. */
  async #work(held: readonly HeldPart[]): Promise<void> {
    await pause(this.#random.chance(0.04) ? this.#random.int(50, 500) : this.#random.between(0, 3));
    for (const { name, token, hold, part, process, request } of held) {
      const actor = this.#begin(request.group, { f: 'validate', name, client: this.#actor.client, token });
      const answer = await process.ask({ kind: 'check', hold, part });
      this.#context.tally.operations += 1;
      if (answer?.kind === 'checked' && answer.isHeld) this.#context.history.ok(actor, { held: true });
      else this.#context.history.fail(actor, 'not held, says the holder');
    }
  }

  async #releaseAll(held: readonly HeldPart[]): Promise<void> {
    const { history, tally } = this.#context;
    const before = this.#actor;
    for (const lock of held) {
      const { name, token, hold, part, process, request } = lock;
      if (this.#actor !== before) await this.#releaseUnrecorded(lock);
      else if (!process.isRunning) this.#newActor();
      else {
        const actor = this.#begin(request.group, { f: 'release', name, client: this.#actor.client, token });
        const answer = await process.ask({ kind: 'release', hold, part });
        tally.operations += 1;
        if (answer?.kind === 'released') history.ok(actor, { released: true });
        else this.#notDone(actor, request.group, answer);
      }
    }
  }

  /** Releases a hold without recording it. For the checker it may end at any time. */
  async #releaseUnrecorded({ hold, part, process }: HeldPart): Promise<void> {
    await process.ask({ kind: 'release', hold, part });
    this.#context.tally.operations += 1;
  }

  #begin({ names, name }: LockRequest['group'], call: CallToWrite): Actor {
    names.operated(name);
    this.#context.history.invoke(this.#actor, call);
    return this.#actor;
  }

  /** Returns whether the outcome is unknown. */
  #refused(group: LockRequest['group'], answer: Answer | undefined, names: readonly string[]): boolean {
    const { history, tally } = this.#context;
    const result = refusalIn(answer);
    if (result !== undefined) {
      tally.refused += 1;
      history.ok(this.#actor, result);
      return false;
    }
    if (answer?.kind === 'error' && answer.outcome === 'not-applied') {
      tally.failed += 1;
      history.fail(this.#actor, answer.code);
      return false;
    }
    history.maybeGranted(this.#actor, names, answer?.kind === 'error' ? answer.code : 'the process died');
    this.#lose(group);
    return true;
  }

  #done(actor: Actor, group: LockRequest['group'], answer: Answer | undefined): boolean {
    if (answer?.kind !== 'done') {
      this.#notDone(actor, group, answer);
      return false;
    }
    this.#context.history.ok(actor, { done: true });
    return true;
  }

  #notDone(actor: Actor, group: LockRequest['group'], answer: Answer | undefined): void {
    const { history, tally } = this.#context;
    if (answer?.kind === 'error' && answer.outcome === 'not-applied') {
      tally.failed += 1;
      history.fail(actor, answer.code);
      return;
    }
    history.unknown(actor, answer?.kind === 'error' ? answer.code : 'the process died');
    this.#lose(group);
  }

  #lose({ names, name }: LockRequest['group']): void {
    this.#context.tally.unknown += 1;
    names.unknown(name);
    this.#newActor();
  }

  #newActor(): void {
    this.#actor = this.#context.history.actor(this.#seat.home);
  }

  #randomTimeout(): number {
    return this.#random.chance(0.25) ? 0 : this.#random.int(5, 1_200);
  }

  #inAnyOrder(pair: string): readonly string[] {
    const [one, other] = bothOf(pair);
    return this.#random.chance(0.5) ? [one, other] : [other, one];
  }
}
