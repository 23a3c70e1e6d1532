import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { nowMs } from '../clock.ts';
import type { Answers } from '../load-generator/messages.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import { pinApart } from '../processes/pinning.ts';
import { sum } from '../statistics.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import { share } from '../workloads/contended.ts';
import type { EmbeddedPlace, OverloadRun } from './settings.ts';

const capacityCallers = 512;

/** Where calls come from. Other services always have one process with one client of their leader. */
export type Callers =
  | { readonly kind: 'clients'; readonly count: number }
  | { readonly kind: 'embedded'; readonly place: EmbeddedPlace; readonly thread: boolean };

/** A deployment, and the processes that its calls come from. */
export interface Cast {
  readonly subject: Subject;
  readonly deployment: Deployment;
  readonly callers: readonly LoadProcess[];
  /** In each process of `callers`. */
  readonly clients: number;
}

/** Runs `work` with a new deployment, in which each process and each client holds a lock. */
export async function withCast<T>(
  run: OverloadRun,
  subject: Subject,
  callers: Callers,
  work: (cast: Cast) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(run.folder, 'cluster-'));
  const cast = { subject, ...(await start(subject, folder, callers)) };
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
    return await work(cast);
  } finally {
    // A process with a backlog would take long to close.
    await Promise.all(processesOf(cast).map((each) => each.kill()));
    await deployment.close();
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

export const processesOf = ({ deployment, callers }: Cast): readonly LoadProcess[] => [
  ...new Set([...deployment.generators, ...callers]),
];

/** The pairs a second of callers that wait for each call. Each call takes a new lock below `name`. */
export async function saturate({ subject, callers }: Cast, name: string, forMs: number): Promise<Answers['saturate']> {
  const width = Math.min(capacityCallers, subject.widthMax ?? capacityCallers);
  const untilMs = nowMs() + forMs;
  const all = await Promise.all(
    callers.map((caller, at) =>
      caller.ask('saturate', { untilMs, workers: share(width, callers.length, at), name: `${name}/${at}` }),
    ),
  );
  return { perSecond: sum(all.map(({ perSecond }) => perSecond)), pairs: sum(all.map(({ pairs }) => pairs)) };
}

async function start(subject: Subject, folder: string, callers: Callers): Promise<Omit<Cast, 'subject'>> {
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
