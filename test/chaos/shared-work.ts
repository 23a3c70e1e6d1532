import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { within } from '../support/waiting.ts';
import type { Host } from './host.ts';
import type { Problems } from './problems.ts';
import { checkSharedWork, type SharedWorkCounts } from './shared-work-checker.ts';
import { flightKeys, machineNow, partitions, readEvents } from './shared-work-log.ts';

/** The locks under which work is done. */
const workNames: readonly string[] = [
  ...Array.from({ length: partitions.count }, (_, index) => `${partitions.name}/partition/${index}`),
  ...Object.keys(flightKeys),
];

/** The maximum time after the faults until work goes on, and then until all calls have ended. */
const resumeMs = 45_000;
const endMs = 30_000;

/** The maximum time after that until no lock is left. */
const freeMs = 10_000;

/** Lets each process run a worker of partitions and call single flights, again after each restart. */
export class SharedWork {
  readonly #hosts: readonly Host[];
  readonly #problems: Problems;
  readonly #logPath: string;
  /** The hosts whose calls have not ended. */
  readonly #working = new Set<Host>();
  #work: Promise<unknown> = Promise.resolve();
  #isEnding = false;

  constructor(hosts: readonly Host[], problems: Problems, folder: string) {
    this.#hosts = hosts;
    this.#problems = problems;
    this.#logPath = join(folder, 'shared-work.jsonl');
  }

  start(): void {
    this.#work = Promise.all(this.#hosts.map((host) => this.#keepWorking(host)));
  }

  /** Call it after the faults. Work must go on under each lock, then all calls must end, and leave no lock behind. */
  async end(): Promise<void> {
    const healedAt = machineNow();
    for (const name of await remaining(resumeMs, async () => this.#idleSince(healedAt))) {
      this.#problems.add('work did not go on', `${name}, within ${resumeMs} ms after the faults`);
    }
    this.#isEnding = true;
    for (const host of this.#hosts) void host.ask({ kind: 'end-shared-work' });
    await within(endMs, this.#work);
    for (const { name } of this.#working) {
      this.#problems.add('an operation never ended', `partitions or a single flight of ${name}`);
    }
    for (const name of await remaining(freeMs, () => this.#held())) {
      this.#problems.add('a lock cannot be acquired', `${name} is held ${freeMs} ms after its calls have ended`);
    }
  }

  /** Call it after all processes have ended. */
  check(): SharedWorkCounts {
    const { counts, problems } = checkSharedWork(readEvents(this.#logPath));
    for (const { kind, text } of problems) this.#problems.add(kind, text);
    return counts;
  }

  async #keepWorking(host: Host): Promise<void> {
    this.#working.add(host);
    while (!this.#isEnding) {
      await host.joined();
      if (!this.#isEnding) await host.ask({ kind: 'share-work', host: host.name, logPath: this.#logPath });
      // A process that has ended answers at once, until its host has noticed that.
      await pause(10);
    }
    this.#working.delete(host);
  }

  /** The locks under which nothing was written since that time. */
  #idleSince(since: number): readonly string[] {
    const events = readEvents(this.#logPath);
    const writers = new Set(events.flatMap((event) => (event.kind === 'wrote' && event.at > since ? [event.run] : [])));
    const used = events.flatMap((event) => (event.kind === 'began' && writers.has(event.run) ? [event.name] : []));
    return workNames.filter((name) => !used.includes(name));
  }

  async #held(): Promise<readonly string[]> {
    const held: string[] = [];
    for (const name of [partitions.name, ...workNames]) {
      const answer = await this.#hosts[0]?.ask({ kind: 'inspect', seat: 0, name });
      if (answer?.kind !== 'holders' || answer.holders.length > 0) held.push(name);
    }
    return held;
  }
}

/** Asks until no name is left, or the time has passed. */
async function remaining(limitMs: number, ask: () => Promise<readonly string[]>): Promise<readonly string[]> {
  const endAt = performance.now() + limitMs;
  for (;;) {
    const names = await ask();
    if (names.length === 0 || performance.now() > endAt) return names;
    await pause(250);
  }
}
