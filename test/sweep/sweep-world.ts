import { AccessControl } from '../../src/access/index.ts';
import type { HoldfastProvider } from '../../src/index.ts';
import { Call, failureOf } from '../combinations/call.ts';
import type { Process } from '../combinations/process.ts';
import { ScenarioWorld } from '../combinations/scenario-world.ts';
import type { Place } from '../combinations/steps.ts';
import { ClientLinks } from './client-links.ts';
import { History } from './history.ts';
import { PartyNames } from './party-names.ts';
import type { Attempt, Traits } from './script.ts';

/** What a seed decides. */
export interface Conditions {
  readonly seed: number;
  readonly place: Place;
  readonly hasThreads: boolean;
  /** Each message takes between these times, in milliseconds. */
  readonly delayMs: readonly [min: number, max: number];
  readonly writeMs: number;
  readonly sessionTtl: number;
  /** An outage lasts until the session has expired, and at least so long. */
  readonly outageMs: number;
}

export interface Handle {
  readonly isHeld: boolean;
  readonly signal: AbortSignal;
  release(): Promise<unknown>;
}

/** A call of the caller, and how it has ended. */
export interface Made {
  readonly attempt: Attempt;
  readonly call: Call;
  result?: { readonly value: unknown };
  /** How often it had acted when it settled. */
  effectsAtEnd?: number | undefined;
  /** Whether a grace period had to let it finish. */
  mustFinish?: boolean;
  /** Whether the rival had begun when it settled. */
  metRival?: boolean;
}

/** Two rows in each page. A register in a backup has about 100 bytes. */
const pages = { listRows: 2, sessions: 2, events: 2, backupBytes: 150, restoreFacts: 2 };

/** The name that `ScenarioWorld` gives to the first process if it is a client. */
const callerHost = 'client0';

const limitedRules = {
  rules: [
    { who: callerHost, acquire: ['*'], inspect: ['a/*', 'jobs/*'] },
    { who: 'client1', acquire: ['*'], inspect: ['*'], operate: ['*'], admin: true },
  ],
};

/** The world of the random combinations, with a caller in any place and a client as its rival. */
export class SweepWorld extends ScenarioWorld {
  readonly conditions: Conditions;
  readonly traits: Traits;
  readonly history: History;
  readonly links: ClientLinks;
  readonly made: Made[] = [];
  /** The caller releases these when its call has settled. */
  readonly owned: Handle[] = [];
  /** The rival keeps these until the ending. */
  readonly kept: Handle[] = [];
  /** Aborts at the ending, when the rival stops its work. */
  readonly ending: AbortController = new AbortController();
  /** The signals of the handles under which the caller's work has run. */
  readonly workSignals: AbortSignal[] = [];
  hasRivalBegun = false;
  /** While it is set, what the caller's node sends to other nodes goes here instead. */
  latePackets: (() => void)[] | undefined;
  /** Whether those had an order to take over, or a request for votes. */
  isElectionLate = false;
  /** How many instants there were at which the caller sent or got a message, or the cluster executed an entry. */
  moments = 0;
  readonly #partyNames: PartyNames;
  #lastMomentAt = 0;
  #callerProcess: Process | undefined;

  constructor(conditions: Conditions, traits: Traits) {
    const { seed, place, hasThreads, delayMs, writeMs, sessionTtl } = conditions;
    super({
      seed,
      sessionTtl,
      networkDelay: delayMs[1],
      places: [place, 'client', 'follower'],
      polls: false,
      steps: [],
      pages,
      ...(hasThreads && { maxEventLoopBlock: 0 }),
    });
    const { cluster } = this;
    const delays = this.stream('delays');
    this.conditions = conditions;
    this.traits = traits;
    this.history = new History(cluster);
    this.#partyNames = new PartyNames(this.history);
    this.links = new ClientLinks(cluster, callerHost);
    this.writeMs = () => writeMs;
    if (delayMs[0] < delayMs[1]) cluster.linkMs = () => delays.int(10 * delayMs[0], 10 * delayMs[1]) / 10;
    if (traits.isLimited === true) cluster.access = new AccessControl(limitedRules);
    // The simulator of nodes checks their cached values.
    cluster.checkMemo = undefined;
    // A small token could not be told from other numbers in a message.
    cluster.hasTimedTokens = true;
    cluster.isSealed = traits.isSealed === true;
    const { arriving, failed } = cluster;
    cluster.arriving = (from, to, packet, deliver) => {
      const host = this.#callerProcess?.host;
      if (from === host || to === host) this.#markMoment();
      if (from !== host || packet === undefined || this.latePackets === undefined)
        return arriving(from, to, packet, deliver);
      this.latePackets.push(deliver);
      this.isElectionLate ||= packet.kind === 'raft' && ['timeout-now', 'vote'].includes(packet.message.kind);
    };
    cluster.failed = (nodeId, failure) => failure.code === 'REMOVED' || failed(nodeId, failure);
    this.history.onEntry(() => this.#markMoment());
  }

  override async begin(): Promise<void> {
    await super.begin();
    this.#callerProcess = this.processAt(0);
    await this.until(() => this.connectingSince.size === 0, 10_000);
  }

  /** Nodes that all close at once spend a tenth of a run on looking for a leader, so they are killed. */
  override async close(): Promise<void> {
    if (this.conditions.hasThreads) return await super.close();
    this.journal.close();
    await this.settle(Promise.allSettled(this.hosts.clients.map((client) => client.close())));
    for (const process of this.processes) process.end ??= 'killed';
    for (const nodeId of this.nodeIds) this.kill(nodeId);
    await super.close();
  }

  get callerProcess(): Process {
    return this.#callerProcess ?? this.processAt(0);
  }

  get caller(): HoldfastProvider {
    return this.callerProcess.provider;
  }

  get rival(): HoldfastProvider {
    return this.processAt(1).provider;
  }

  /** Enough for a few round trips through the log. */
  get whileMs(): number {
    return 20 * (this.conditions.delayMs[1] + this.conditions.writeMs);
  }

  /** Whether a request of this process is in a queue. */
  isQueued({ host }: Process): boolean {
    const { views } = this.history.table;
    const hasHost = (name: string): boolean => views.inspect(name)?.queue.some(({ label }) => label === host) === true;
    return views.list().some(({ name, waiting }) => waiting > 0 && hasHost(name));
  }

  /** Makes a call of the caller that the rules judge. */
  async make<T>(what: string, attempt: Attempt<T>): Promise<T> {
    const { journal, callerProcess } = this;
    const call = new Call(journal, callerProcess, what, { kind: 'query', names: [] });
    const made: Made = { attempt, call };
    if (callerProcess.closingSince !== undefined) made.mustFinish = attempt.finishesInGrace?.() === true;
    this.made.push(made);
    this.calls.push(call);
    journal.note(`${callerProcess.name} calls ${what}`);
    try {
      const value = await attempt.call();
      made.result = { value };
      journal.observe(`${what} resolves`);
      return value;
    } catch (error) {
      call.failure = failureOf(error);
      this.checkNames(callerProcess, error);
      journal.observe(`${what} rejects with ${call.failure.code} (${call.failure.outcome})`);
      journal.logged(callerProcess.name, String(Object(error).stack));
      throw error;
    } finally {
      call.checkDue();
      call.ended = journal.moment();
      made.effectsAtEnd = attempt.effects?.();
      made.metRival = this.hasRivalBegun;
    }
  }

  /** Judges an error that this process has met. */
  checkNames({ name, host }: Process, error: unknown): void {
    const leak = this.#partyNames.leakIn(error, host);
    if (leak !== undefined) this.journal.violate('names-others', `in an error of ${name}, ${leak}`);
  }

  async own<H extends Handle | null>(acquired: Promise<H>): Promise<H> {
    const handle = await acquired;
    if (handle !== null) this.owned.push(handle);
    return handle;
  }

  async keep<H extends Handle | null>(acquired: Promise<H>): Promise<H> {
    const handle = await acquired;
    if (this.ending.signal.aborted) await handle?.release();
    else if (handle !== null) this.kept.push(handle);
    return handle;
  }

  /** Runs a task beside the call. Under faults, its own calls may fail. */
  beside(task: () => Promise<unknown>): void {
    const check = (error: unknown): Promise<never> => {
      this.checkNames(this.processAt(1), error);
      return Promise.reject(error);
    };
    this.spawn(() => this.call('rival', 'a call beside', task().catch(check)));
  }

  /** Returns a function that counts such events of the caller's sessions from now on. */
  timesOfCaller(kind: string, lock: string): () => number {
    const { host } = this.callerProcess;
    return this.history.timesOf(
      ({ event, label }) => label === host && event.kind === kind && 'name' in event && event.name === lock,
    );
  }

  #markMoment(): void {
    if (this.now > this.#lastMomentAt) this.moments += 1;
    this.#lastMomentAt = this.now;
  }
}
