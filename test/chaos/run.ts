import { setMaxListeners } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { RandomStream } from '../../src/testing/index.ts';
import { checkHistory, describeVerdict, parseHistory } from '../linearizability/index.ts';
import { within } from '../support/waiting.ts';
import { ContentionTracker } from './contention-tracker.ts';
import { countDisconnectedWaiters } from './disconnected-waiters.ts';
import type { FaultKind } from './faults/fault.ts';
import { foundAtLevel5 } from './feature-level.ts';
import { FencedResource } from './fenced-resource.ts';
import { HistoryWriter } from './history-writer.ts';
import { closeHosts, type Hosts, homeOf, prepareHosts, repository, ttls } from './hosts.ts';
import { LeaseWork } from './lease-work.ts';
import { LockKindNames } from './lock-kind-names.ts';
import { LockKindsWorker } from './lock-kinds-worker.ts';
import { LockNames } from './lock-names.ts';
import { LoopBlocks } from './loop-blocks.ts';
import { Nemesis } from './nemesis.ts';
import { compareJournals } from './node-journals.ts';
import { Problems } from './problems.ts';
import { FaultCounts, type RunOptions, type RunResult } from './run-result.ts';
import { SharedWork } from './shared-work.ts';
import { Shim } from './shim.ts';
import { Tally } from './tally.ts';
import { Worker, type WorkerContext } from './worker.ts';

const locksAtOnce = 4;

/** How long the workers continue after the last fault. */
const healthyMs = 2_000;

/**
 * The maximum time after the faults until all processes are ready, all calls have ended, and each lock can be acquired.
 */
const joinMs = 30_000;
const endMs = 30_000;
const acquirableMs = 10_000;

const closeMs = 10_000;

/**
 * Runs a cluster with faults, and checks its history. It leaves no process behind and, if the run passes, no file
 * except a history with its own path.
 */
export async function run(options: RunOptions): Promise<RunResult> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-chaos-'));
  const problems = new Problems();
  const shim = await shimFor(options, folder);
  const kinds = options.kinds.filter((kind) => shim !== undefined || !needsShim(kind));
  const startedAt = performance.now();
  const { root, nodes, network } = options;
  const losesPower = kinds.includes('power');
  const cluster = await prepareHosts({
    folder,
    root,
    nodes,
    network,
    threads: options.threads,
    shim,
    losesPower,
    problems,
  });
  const history = new HistoryWriter(options.history ?? join(folder, 'history.jsonl'), ttls.node);
  const phases = new RunPhases({ ...options, kinds }, { cluster, history, problems, folder });
  try {
    await phases.run();
  } finally {
    await closeHosts(cluster);
    await phases.stopped();
    history.close();
  }
  const seconds = (performance.now() - startedAt) / 1_000;
  const checked = checkHistoryFile(history.path, problems);
  phases.leases.check(problems);
  const counts = { journals: compareJournals(folder, problems), sharedWork: phases.sharedWork.check() };
  const isWrong = problems.list.length > 0 || checked.report !== undefined;
  const keeps = options.keep === 'always' || (options.keep === 'on-failure' && isWrong);
  if (!keeps) rmSync(folder, { recursive: true, force: true });
  const { tally, faults, locks, minutes } = phases;
  const { seed, count, gates } = options;
  const found = { ...checked, problems: problems.list, historyPath: history.path, folder: keeps ? folder : undefined };
  const threads = cluster.hosts.filter(({ hasThread }) => hasThread).length;
  return { seed, nodes, threads, minutes, count, gates, seconds, tally, faults, kinds, locks, ...counts, ...found };
}

const needsShim = (kind: FaultKind): boolean => kind === 'disk' || kind === 'clock';

async function shimFor({ kinds, allowMissing, say }: RunOptions, folder: string): Promise<Shim | undefined> {
  if (!kinds.some(needsShim)) return undefined;
  try {
    return await Shim.compile(join(repository, 'test/chaos/faults/faults.c'), folder);
  } catch (cause) {
    if (!allowMissing)
      throw new Error('disk and clock faults need cc and glibc; --allow-missing leaves them out', { cause });
    say('no disk and clock faults: faults.c could not be compiled');
    return undefined;
  }
}

interface HistoryResult {
  readonly verdict: string;
  readonly outcomes: Readonly<Record<string, number>>;
  readonly report: string | undefined;
}

function checkHistoryFile(path: string, problems: Problems): HistoryResult {
  const verdict = checkHistory(parseHistory(readFileSync(path, 'utf8')));
  const { outcomes } = verdict.counts;
  if (verdict.passed) return { verdict: verdict.verdict, outcomes, report: undefined };
  for (const { rule, lock, text } of verdict.violations) {
    problems.add('the history is not linearizable', `${rule}${lock === undefined ? '' : `, ${lock}`}: ${text}`);
  }
  return { verdict: verdict.verdict, outcomes, report: describeVerdict(verdict) };
}

interface RunParts {
  readonly cluster: Hosts;
  readonly history: HistoryWriter;
  readonly problems: Problems;
  readonly folder: string;
}

/** The phases of a run. */
class RunPhases {
  readonly tally: Tally = new Tally();
  readonly faults: FaultCounts = new FaultCounts();
  readonly leases: LeaseWork = new LeaseWork(this.tally);
  readonly sharedWork: SharedWork;
  /** The duration of the faults. */
  minutes: number;
  readonly #options: RunOptions;
  readonly #parts: RunParts;
  readonly #names: LockNames = new LockNames(locksAtOnce);
  readonly #blocks: LoopBlocks;
  readonly #context: WorkerContext;
  readonly #workers: readonly Worker[];
  readonly #stopping: AbortController = new AbortController();
  #work: Promise<unknown> = Promise.resolve();

  constructor(options: RunOptions, parts: RunParts) {
    this.minutes = options.minutes;
    this.#options = options;
    this.#parts = parts;
    const { history, cluster } = parts;
    const { tally } = this;
    this.sharedWork = new SharedWork(cluster.hosts, parts.problems, parts.folder);
    this.#blocks = new LoopBlocks(parts.folder, new RandomStream(options.seed, 'blocks'));
    this.#context = {
      blocks: this.#blocks,
      history,
      names: this.#names,
      resource: new FencedResource(),
      contention: new ContentionTracker(),
      tally,
      kindNames: new LockKindNames(),
    };
    this.#workers = cluster.hosts.flatMap((host) =>
      Array.from({ length: host.seats }, (_, seat) => {
        const home = homeOf(host.name, host.isNode, seat);
        return new Worker(
          { host, seat, home },
          this.#context,
          new RandomStream(options.seed, `worker ${host.name} ${seat}`),
        );
      }),
    );
  }

  /** The number of lock names that were used. */
  get locks(): number {
    return this.#names.all.length;
  }

  async run(): Promise<void> {
    const { cluster, history, problems } = this.#parts;
    if (new RandomStream(this.#options.seed, 'feature level').chance(0.35))
      this.#options.say(await foundAtLevel5(cluster));
    for (const host of cluster.hosts) host.start();
    if (!(await this.#allJoin('at the start'))) return;
    const { signal } = this.#stopping;
    setMaxListeners(this.#workers.length + 2, signal);
    const leasing = cluster.hosts.map((host) => this.leases.work(host, this.#options.seed, signal));
    this.#work = Promise.all([...this.#workers.map((worker) => worker.work(signal)), ...leasing]);
    this.sharedWork.start();
    void countDisconnectedWaiters(cluster.hosts, this.#context, signal);
    await this.#injectFaults();
    if (this.#options.endsEarly && problems.list.length > 0) return;
    const isWhole = await this.#allJoin('after the faults');
    history.healed();
    if (isWhole) await pause(healthyMs);
    this.#stopping.abort();
    if ((await within(endMs, this.#work)) === undefined) this.#reportUnfinished();
    if (isWhole) await Promise.all([this.#checkLocks(), this.sharedWork.end()]);
    await this.#stopAll();
  }

  /** Resolves when all workers have stopped. Call it after all processes have ended. */
  async stopped(): Promise<void> {
    this.#stopping.abort();
    await this.#work;
  }

  async #injectFaults(): Promise<void> {
    const { cluster, history, problems } = this.#parts;
    const { seed, kinds, minutes, count, say, endsEarly } = this.#options;
    const end = new AbortController();
    const stopping = end.signal;
    const timer = setTimeout(() => end.abort(), minutes * 60_000);
    // After a problem, the count may be out of reach.
    if (endsEarly || count !== undefined) void problems.first.then(() => end.abort());
    const startedAt = performance.now();
    const nemesis = new Nemesis({
      cluster,
      history,
      problems,
      tally: this.tally,
      seed,
      kinds,
      onFault: (kind, result) => {
        this.faults.add(kind, result);
        const at = ((performance.now() - startedAt) / 1_000).toFixed(1).padStart(6);
        say(`${at} s  ${result.what}${result.acted ? '' : ' (no effect)'}; ${this.tally.acquires} acquires`);
        if (this.faults.acted === count) end.abort();
      },
    });
    this.#blocks.allowFor(minutes * 60_000);
    await nemesis.run(stopping);
    // Without any kinds of faults, the nemesis returns at once.
    if (!stopping.aborted) await new Promise((resolve) => stopping.addEventListener('abort', resolve, { once: true }));
    clearTimeout(timer);
    this.#blocks.allowFor(0);
    if (count !== undefined) this.minutes = Math.min(minutes, (performance.now() - startedAt) / 60_000);
  }

  /** Returns whether all processes were ready in time. */
  async #allJoin(when: string): Promise<boolean> {
    const { cluster, problems } = this.#parts;
    const joined = cluster.hosts.map(async (host) => ({
      host,
      isIn: await within(
        joinMs,
        host.joined().then(() => true),
      ),
    }));
    const late = (await Promise.all(joined)).filter(({ isIn }) => isIn === undefined);
    for (const { host } of late) problems.add('an operation never ended', `${host.name} did not join ${when}`);
    return late.length === 0;
  }

  #reportUnfinished(): void {
    for (const worker of this.#workers) {
      if (worker.activity !== 'done') {
        this.#parts.problems.add('an operation never ended', `a worker of ${worker.home}: ${worker.activity}`);
      }
    }
  }

  /** After the faults, each lock must be free, so that another process can acquire it. */
  async #checkLocks(): Promise<void> {
    const { cluster, problems } = this.#parts;
    await Promise.all(
      this.#names.all.map(async (name, at) => {
        const host = cluster.hosts[at % cluster.hosts.length];
        if (host === undefined) return;
        const seat = { host, seat: 0, home: homeOf(host.name, host.isNode, 0) };
        const worker = new Worker(seat, this.#context, new RandomStream(this.#options.seed, `prover ${name}`));
        if (await worker.acquireOnce(name, acquirableMs)) return;
        problems.add('a lock cannot be acquired', `${name}, within ${acquirableMs} ms after the faults`);
      }),
    );
    const [host] = cluster.hosts;
    if (host === undefined) return;
    const seat = { host, seat: 0, home: homeOf(host.name, host.isNode, 0) };
    const worker = new LockKindsWorker(seat, this.#context, new RandomStream(this.#options.seed, 'prover of kinds'));
    for (const name of await worker.acquireEach(acquirableMs)) {
      problems.add('a lock cannot be acquired', `${name}, within ${acquirableMs} ms after the faults`);
    }
  }

  async #stopAll(): Promise<void> {
    const { cluster, problems } = this.#parts;
    const stopped = cluster.hosts.map(async (host) => ({ host, isWell: await host.stop(closeMs) }));
    for (const { host, isWell } of await Promise.all(stopped)) {
      if (!isWell) problems.add('a process did not close', host.name);
    }
  }
}
