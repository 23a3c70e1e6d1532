import { randomInt } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs, sleepUntil } from '../clock.ts';
import type { Metric } from '../figures.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { summaryOf } from '../statistics.ts';
import type { Deployment } from '../subjects/deployment.ts';
import { note, type Round, type Workload } from './round.ts';

const contenders = 8;
const holdMs = 20;

/** The time between two kills. It is longer than the TTL, so each pause ends within it. */
const crashMs = 15_000;

/** How many grants are lost if the processes that contend for a lock keep crashing? */
export const crashes: Workload = {
  name: 'crashes',
  about: 'eight clients hold one lock for 20 ms in turn, and one is killed every 15 s: grants that remain',
  run: async (round) => {
    const contest = new Contest(round.deployment, `bench/crashes/${round.round}`);
    try {
      await Promise.all(Array.from({ length: contenders }, (_, at) => contest.start(at)));
      await pause(round.settings.warmMs);
      await measure(round, contest);
    } finally {
      await contest.close();
    }
  },
};

/**
 * A random victim is the holder in one of eight cases, which can cost ten times as much as a waiter. So each round kills
 * exactly one holder and seven random waiters. Otherwise the result would mostly show how many holders chance has hit.
 */
async function measure(round: Round, contest: Contest): Promise<void> {
  const before = await contest.observe(nowMs(), crashMs / 2);
  const holderAt = randomInt(contenders);
  const periods: Period[] = [];
  for (let kill = 0; kill < contenders; kill += 1) {
    const victim = await contest.choose(kill === holderAt ? 'holder' : 'waiter');
    const [period] = await Promise.all([contest.observe(nowMs(), crashMs), contest.start(victim)]);
    periods.push(period);
  }
  const after = await contest.observe(nowMs(), crashMs / 2);
  const calmGrants = before.grants + after.grants;
  const grants = periods.reduce((sum, period) => sum + period.grants, 0) / periods.length;
  const pauses = periods.map(({ pauseMs }) => pauseMs);
  const ofWaiters = summaryOf(pauses.filter((_, at) => at !== holderAt));
  const point = `SIGKILL every ${crashMs / 1_000} s`;
  const metric = (figure: string, unit: string): Metric => ({ part: 'crashes', point, figure, unit });
  note(round, metric('grants/s without kills', ''), (calmGrants / crashMs) * 1_000);
  note(round, metric('grants with kills', '%'), (100 * grants) / calmGrants);
  note(round, metric('pause after a waiter, median', 'ms'), ofWaiters.median);
  note(round, metric('pause after a waiter, longest', 'ms'), ofWaiters.max);
  note(round, metric('pause after the holder', 'ms'), pauses[holderAt] ?? Number.NaN);
}

interface Period {
  readonly grants: number;
  /** The longest time without a grant. */
  readonly pauseMs: number;
}

/** Client processes that take one lock in turn. This process tells them when, and so knows the holder. */
class Contest {
  readonly #deployment: Deployment;
  readonly #name: string;
  readonly #clients: Map<number, LoadProcess> = new Map();
  readonly #grantedAt: number[] = [];
  readonly #events: EventEmitter = new EventEmitter();
  readonly #failure: AbortController = new AbortController();

  constructor(deployment: Deployment, name: string) {
    this.#deployment = deployment;
    this.#name = name;
  }

  /** Starts the contender with this number. If it runs, it is killed first. */
  async start(at: number): Promise<void> {
    await this.#kill(at);
    const client = await this.#deployment.contender(at);
    this.#clients.set(at, client);
    this.#contend(at, client).catch((error: unknown) => {
      if (this.#clients.get(at) === client) this.#failure.abort(error);
    });
  }

  /** Resolves at a random moment of the next hold, with the number of its holder or of a random waiter. */
  async choose(role: 'holder' | 'waiter'): Promise<number> {
    const [holder] = await once(this.#events, 'granted', { signal: this.#failure.signal });
    await pause(randomInt(holdMs - 1));
    return role === 'holder' ? holder : (holder + randomInt(1, contenders)) % contenders;
  }

  /** Rejects if a call of a living contender has failed. */
  async observe(fromMs: number, ms: number): Promise<Period> {
    const untilMs = fromMs + ms;
    await sleepUntil(untilMs);
    this.#failure.signal.throwIfAborted();
    const times = this.#grantedAt.splice(0).filter((at) => at >= fromMs && at < untilMs);
    const gaps = [...times, untilMs].map((time, at) => time - (times[at - 1] ?? fromMs));
    return { grants: times.length, pauseMs: Math.max(...gaps) };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.keys()].map((at) => this.#kill(at)));
  }

  async #contend(at: number, client: LoadProcess): Promise<never> {
    for (;;) {
      const { grantedAtMs } = await client.ask('take', { name: this.#name }, unfairWaitMs);
      this.#grantedAt.push(grantedAtMs);
      this.#events.emit('granted', at);
      await pause(holdMs);
      await client.ask('drop', { name: this.#name });
    }
  }

  async #kill(at: number): Promise<void> {
    const client = this.#clients.get(at);
    this.#clients.delete(at);
    await client?.kill();
  }
}

/** A service without a queue can let one contender wait for a whole round. */
const unfairWaitMs = 180_000;
