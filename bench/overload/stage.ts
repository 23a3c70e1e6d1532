import { nowMs, sleepUntil } from '../clock.ts';
import type { ArrivalReport } from '../load-generator/arrivals.ts';
import type { Answers, Commands } from '../load-generator/messages.ts';
import { freezeUntil } from '../processes/freeze.ts';
import { sum } from '../statistics.ts';
import type { Subject } from '../subjects/subject.ts';
import { type Callers, type Cast, processesOf, saturate, withCast } from './cast.ts';
import type { OverloadRun } from './settings.ts';
import { merged } from './timeline.ts';

/** Clients open their spare connections, and move to the leader, over a time that grows with their number. */
const warmMsPerClient = 30;

/** Time for a command to reach all generators. */
const leadMs = 100;

const drainMsMax = 20_000;

/** Load for some seconds. */
export interface Offer {
  /** For each second, as a multiple of the capacity. */
  readonly loads: readonly number[];
  readonly limit: Commands['arrive']['limit'];
  /** The seconds in which the servers are frozen. */
  readonly frozen?: { readonly from: number; readonly until: number } | undefined;
}

/** A new deployment whose capacity is known, and in which each process and each client holds a lock. */
export class Stage {
  /** Pairs a second. */
  readonly capacity: number;
  readonly #cast: Cast;
  readonly #timeoutMs: number;
  #offers = 0;

  private constructor(cast: Cast, capacity: number, timeoutMs: number) {
    this.#cast = cast;
    this.capacity = capacity;
    this.#timeoutMs = timeoutMs;
  }

  static async with<T>(
    run: OverloadRun,
    subject: Subject,
    callers: Callers,
    work: (stage: Stage) => Promise<T>,
  ): Promise<T> {
    return await withCast(run, subject, callers, async (cast) =>
      work(new Stage(cast, await capacityOf(run, cast), run.settings.timeoutMs)),
    );
  }

  async offer({ loads, limit, frozen }: Offer): Promise<ArrivalReport> {
    const { callers, deployment } = this.#cast;
    this.#offers += 1;
    const fromMs = nowMs() + leadMs;
    const timeOf = (second: number): number => fromMs + 1_000 * second;
    // The process of the only embedded caller goes on, without a majority.
    const victims = deployment.serverPids.filter((pid) => callers.length > 1 || pid !== callers[0]?.pid);
    const rates = loads.map((load) => (load * this.capacity) / callers.length);
    const reports = callers.map((caller, at) => {
      const isFrozen = frozen !== undefined && victims.includes(caller.pid);
      const frozenAtMs = isFrozen ? timeOf((frozen.from + frozen.until) / 2) : undefined;
      const calls = { name: `row/${this.#offers}/${at}`, timeoutMs: this.#timeoutMs, limit };
      return caller.ask('arrive', { fromMs, rates, frozenAtMs, ...calls }, 1_000 * loads.length);
    });
    const freezing = frozen && sleepUntil(timeOf(frozen.from)).then(() => freezeUntil(victims, timeOf(frozen.until)));
    const [all] = await Promise.all([Promise.all(reports), freezing]);
    return merged(all);
  }

  /** Waits until the backlog of the last offer is gone. Returns false if that takes too long. */
  async drain(): Promise<boolean> {
    const untilMs = nowMs() + drainMsMax;
    const all = await Promise.all(
      this.#cast.callers.map((caller, at) => caller.ask('drain', { name: `drain/${this.#offers}/${at}`, untilMs })),
    );
    return all.every(({ isDrained }) => isDrained);
  }

  /** The state of all held locks, since the start. */
  async audit(): Promise<Answers['audit']> {
    const all = await Promise.all(processesOf(this.#cast).map((each) => each.ask('audit', {})));
    const total = (state: keyof Answers['audit']): number => sum(all.map((each) => each[state]));
    return { kept: total('kept'), lost: total('lost'), unknown: total('unknown') };
  }
}

async function capacityOf({ settings }: OverloadRun, cast: Cast): Promise<number> {
  await saturate(cast, 'warm', settings.warmMs + warmMsPerClient * cast.clients);
  return (await saturate(cast, 'row/0', settings.windowMs)).perSecond;
}
