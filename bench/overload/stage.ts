import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { nowMs, sleepUntil } from '../clock.ts';
import type { ArrivalReport } from '../load-generator/arrivals.ts';
import type { Answers, Commands } from '../load-generator/messages.ts';
import { freezeUntil } from '../processes/freeze.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { pinApart } from '../processes/pinning.ts';
import { sum } from '../statistics.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import { share } from '../workloads/contended.ts';
import type { EmbeddedPlace, OverloadRun } from './settings.ts';
import { merged } from './timeline.ts';

const capacityCallers = 512;

/** Clients open their spare connections, and move to the leader, over a time that grows with their number. */
const warmMsPerClient = 30;

/** Time for a command to reach all generators. */
const leadMs = 100;

const drainMsMax = 20_000;

/** Where calls come from. Other services always have one process with one client of their leader. */
export type Callers =
  | { readonly kind: 'clients'; readonly count: number }
  | { readonly kind: 'embedded'; readonly place: EmbeddedPlace; readonly thread: boolean };

/** Load for some seconds. */
export interface Offer {
  /** For each second, as a multiple of the capacity. */
  readonly loads: readonly number[];
  readonly limit: Commands['arrive']['limit'];
  /** The seconds in which the servers are frozen. */
  readonly frozen?: { readonly from: number; readonly until: number } | undefined;
}

interface Cast {
  readonly deployment: Deployment;
  readonly callers: readonly LoadProcess[];
  /** In each process of `callers`. */
  readonly clients: number;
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
    const folder = await mkdtemp(join(run.folder, 'cluster-'));
    const cast = await start(subject, folder, callers);
    const { deployment } = cast;
    try {
      const { serverPids } = deployment;
      const others = processesOf(cast).flatMap(({ pid }) => (serverPids.includes(pid) ? [] : [pid]));
      if (callers.kind === 'clients' && !run.settings.unpinned) await pinApart(serverPids, others);
      await Promise.all(
        processesOf(cast).map((each, at) =>
          each.ask('keep', { name: `kept/${at}`, count: cast.callers.includes(each) ? cast.clients : 1 }),
        ),
      );
      return await work(new Stage(cast, await capacityOf(run, subject, cast), run.settings.timeoutMs));
    } finally {
      // A process with a backlog would take long to close.
      await Promise.all(processesOf(cast).map((each) => each.kill()));
      await deployment.close();
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    }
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

const processesOf = ({ deployment, callers }: Cast): readonly LoadProcess[] => [
  ...new Set([...deployment.generators, ...callers]),
];

async function start(subject: Subject, folder: string, callers: Callers): Promise<Cast> {
  const options = { thread: callers.kind === 'embedded' && callers.thread };
  const ours = await subject.startWith?.(folder, { options });
  const deployment = ours ?? (await subject.start(folder));
  try {
    const leader = await deployment.at('leader');
    if (ours === undefined) return { deployment, callers: [leader], clients: 1 };
    if (callers.kind === 'clients') {
      return { deployment, callers: [await ours.clients(callers.count)], clients: callers.count };
    }
    return { deployment, callers: callers.place === 'all' ? ours.three : [await ours.at(callers.place)], clients: 1 };
  } catch (error) {
    await deployment.close();
    throw error;
  }
}

async function capacityOf({ settings }: OverloadRun, subject: Subject, { callers, clients }: Cast): Promise<number> {
  const width = Math.min(capacityCallers, subject.widthMax ?? capacityCallers);
  const saturate = async (name: string, forMs: number): Promise<number> => {
    const untilMs = nowMs() + forMs;
    const all = await Promise.all(
      callers.map((caller, at) =>
        caller.ask('saturate', { untilMs, workers: share(width, callers.length, at), name: `${name}/${at}` }),
      ),
    );
    return sum(all.map(({ perSecond }) => perSecond));
  };
  await saturate('warm', settings.warmMs + warmMsPerClient * clients);
  return await saturate('row/0', settings.windowMs);
}
