import { stopped } from '../../api/partitions/crew.ts';
import type { World } from '../world/world.ts';
import type { Handle } from './hold-oracle.ts';
import { type JobEvent, violationsOfJobs } from './job-oracle.ts';
import type { Feature, Round } from './rounds.ts';

/** The features of the public interface beside locks and leases, by the names that their counts have. */
export const features: Readonly<Record<string, (world: World) => Feature>> = {
  campaigns: () => (round) =>
    keepRole(round, (lead) => round.provider.createElection('role').run({ lead, signal: round.signal })),
  'workers of partitions': () => (round) =>
    keepRole(round, (own) => round.provider.createPartitions('parts', 2).run({ own, signal: round.signal })),
  'shared holds': () => holdShares,
  'guarded writes': guardedWrites,
  jobs,
  flights,
};

type RoleWork = (handle: Handle, stop: AbortSignal) => Promise<void>;

/** Runs until it has had the role for a while. */
async function keepRole(round: Round, run: (work: RoleWork) => Promise<void>): Promise<boolean> {
  let wasChosen = false;
  await run((handle, stop) => {
    wasChosen = true;
    round.holds(handle);
    void round.work().then(round.end);
    return stopped(stop);
  });
  return wasChosen;
}

/** Takes permits, a reader-writer lock, or both at once. */
async function holdShares({ provider, stream, signal, holds, work }: Round): Promise<boolean> {
  const [permits, mode] = [stream.int(1, 4), stream.pick(['read', 'write'] as const)];
  const [pool, page] = [
    { semaphore: provider.createSemaphore('pool', 4), permits },
    { lock: 'page', mode },
  ];
  const all = await provider.acquireAll(stream.pick([[pool], [page], [pool, page]]), { signal });
  for (const part of all.parts) holds(part, part.name === 'pool' ? permits / 4 : mode === 'read' ? 0.01 : 1);
  await work();
  await all.release();
  return true;
}

/** E4: holders count in a register, also after they have lost the lock. Each cluster has a count of its own. */
function guardedWrites({ journal }: World): Feature {
  const confirmed = new Map<string, number[]>();
  return ({ provider, signal, clusterId, holds, work }) =>
    provider.createLock('counter').use({ signal }, async (guard) => {
      holds(guard);
      const [register, cluster] = [provider.createRegister('counter'), clusterId()];
      const counts = confirmed.get(cluster) ?? [];
      confirmed.set(cluster, counts);
      const known = Math.max(0, ...counts);
      const count = Number((await register.get())?.value ?? 0);
      if (count < known && clusterId() === cluster) journal.violate('E4', `${count} is read after ${known}`);
      await work();
      await register.set(`${count + 1}`, { guard });
      if (counts.includes(count + 1)) journal.violate('E4', `${count + 1} is written twice`);
      counts.push(count + 1);
      return true;
    });
}

/** K1 to K4. Each cluster has its own slots, but a restored one knows of work that has ended before it. */
function jobs(world: World): Feature {
  const events: (JobEvent & { readonly cluster: string })[] = [];
  const periodMs = 3 * world.ttlMs;
  // No machine's time of day is a day behind.
  const firstSlot = world.time.wallAtStart - 86_400_000;
  return async ({ provider, signal, clusterId, holds, work }) => {
    const tick = Math.floor(world.now / periodMs);
    const [job, slot] = [tick % 2 === 0 ? 'start' : 'end', firstSlot + 1_000 * tick] as const;
    const saw = (kind: JobEvent['kind'], cluster: string, token?: number): void => {
      events.push({ kind, job, slot, token, cluster, time: world.now });
      const known = events.filter(
        (each) => each.cluster === cluster || (each.kind === 'ended' && world.has('disasters')),
      );
      const [violation] = violationsOfJobs(known);
      if (violation !== undefined) world.journal.violate(violation.slice(0, 2), violation.slice(4));
    };
    let hasRun = false;
    const run = async (handle: Handle): Promise<void> => {
      const cluster = clusterId();
      saw('began', cluster, holds(handle) ? handle.fencingToken : undefined);
      await work();
      saw('ended', cluster);
      world.count(`jobs that ran with at: ${job}`);
      hasRun = true;
    };
    const { ran } = await provider.oncePerTick(`job/${job}`, slot, run, { at: job, signal });
    if (ran !== hasRun) world.journal.violate('K2', `a job wrongly reports ran: ${ran}`);
    saw('returned', clusterId());
    return true;
  };
}

/** E5: a caller gets the result of recent work, and no work begins while its cluster must keep a result. */
function flights(world: World): Feature {
  const keepFor = Math.round(world.ttlMs);
  /** Clocks can be fast. */
  const keptMsMin = keepFor / 1.05;
  /** The runs whose work has ended. The result of each is its token. */
  const runs: { readonly token: number; readonly cluster: string; readonly at: number; isReturned: boolean }[] = [];
  const violate = (text: string): void => world.journal.violate('E5', text);
  return async ({ provider, signal, clusterId, holds, work }) => {
    const run = async (handle: Handle): Promise<number> => {
      const [cluster, token] = [clusterId(), handle.fencingToken];
      const isKept = runs.some(
        (each) => each.isReturned && each.cluster === cluster && world.now < each.at + keptMsMin,
      );
      if (holds(handle) && isKept) violate(`work with the token ${token} begins while a result is kept`);
      await work();
      runs.push({ token, cluster, at: world.now, isReturned: false });
      return token;
    };
    const [calledAt, returned] = [world.now, runs.filter(({ isReturned }) => isReturned)];
    const { value } = await provider.singleFlight('flight', run, { keepFor, signal });
    const origin = runs.find(({ token }) => token === value);
    if (origin === undefined) violate(`no work has returned ${value}`);
    else origin.isReturned = true;
    if (returned.some(({ cluster, token }) => cluster === origin?.cluster && token > value))
      violate(`${value} is returned after a newer result`);
    // A result that was kept for ever would serve nobody.
    return origin !== undefined && origin.at > calledAt - 2 * keepFor;
  };
}
