import { setTimeout as pause } from 'node:timers/promises';
import { isOnIn, type SlotReport, slotAt } from '../alternation/slots.ts';
import { nowMs, sleepUntil } from '../clock.ts';
import { FailureCounter } from './failure-counter.ts';
import type { LockClient } from './lock-client.ts';
import type { AlternationReport, Commands } from './messages.ts';

declare global {
  /** Whether the change under test is on. Only the benchmark sets it, and only code under test reads it. */
  var experiment: boolean | undefined;
}

const failurePauseMs = 20;

/**
 * Turns the change on and off in this process, at the same time as in all others, and acquires and releases meanwhile.
 * If the process serves only one of the two, its workers pause in the slots of the other.
 */
export async function alternatingLoop(client: LockClient, command: Commands['alternate']): Promise<AlternationReport> {
  const loop = new AlternatingLoop(client, command);
  const workers = Array.from({ length: command.workers }, (_, worker) =>
    loop.work(command.naming === 'shared' ? command.name : `${command.name}/${worker}`),
  );
  await Promise.all([loop.turn(), ...workers]);
  return loop.report();
}

class AlternatingLoop {
  readonly #client: LockClient;
  readonly #command: Commands['alternate'];
  readonly #slots: SlotReport[] = [];
  readonly #failures = new FailureCounter();
  #pairs: number[] = [];
  #grants = 0;
  #slot = -1;

  constructor(client: LockClient, command: Commands['alternate']) {
    this.#client = client;
    this.#command = command;
  }

  /** Begins each slot on time, and counts the processor time of the last one. */
  async turn(): Promise<void> {
    const { fromMs, untilMs, serves, slotMs } = this.#command;
    let before = process.cpuUsage();
    while (nowMs() < untilMs) {
      const slot = slotAt(nowMs(), slotMs);
      this.#slot = slot;
      this.#pairs = [];
      this.#grants = 0;
      globalThis.experiment = isOnIn(slot);
      await sleepUntil((slot + 1) * slotMs);
      const now = process.cpuUsage();
      const cpuUs = now.user + now.system - before.user - before.system;
      before = now;
      const isWhole = slot * slotMs >= fromMs && (slot + 1) * slotMs <= untilMs;
      if (isWhole && isServed(serves, slot))
        this.#slots.push({ slot, cpuUs, grants: this.#grants, pairs: this.#pairs });
    }
    globalThis.experiment = false;
  }

  async work(name: string): Promise<void> {
    const { untilMs, serves, slotMs } = this.#command;
    while (nowMs() < untilMs) {
      const slot = slotAt(nowMs(), slotMs);
      if (!isServed(serves, slot)) await sleepUntil((slot + 1) * slotMs);
      else await this.#pair(name);
    }
  }

  report(): AlternationReport {
    return { slots: this.#slots, failures: this.#failures.count, firstFailure: this.#failures.first };
  }

  async #pair(name: string): Promise<void> {
    const slot = this.#slot;
    const askedAt = nowMs();
    try {
      const held = await this.#client.acquire(name);
      this.#grants += 1;
      await held.release();
      if (slot === this.#slot) this.#pairs.push(nowMs() - askedAt);
    } catch (error) {
      this.#failures.add(error);
      await pause(failurePauseMs);
    }
  }
}

const isServed = (serves: Commands['alternate']['serves'], slot: number): boolean =>
  serves === 'both' || isOnIn(slot) === (serves === 'on');
