import { failureOf } from '../combinations/call.ts';
import { checkQuery, checkSettled } from '../combinations/leftovers.ts';
import type { Process } from '../combinations/process.ts';
import { interruptions } from './interruptions.ts';
import { checkCall, leftovers } from './rules.ts';
import type { Scenario } from './scenario.ts';
import type { Interruption, Script } from './script.ts';
import type { Handle, SweepWorld } from './sweep-world.ts';

/** An interruption, and after how many moments of the call it comes. */
export interface Moment {
  readonly interruption: Interruption;
  readonly at: number;
}

/** Without faults, every call must have ended after this time. It covers an election and the repetitions of a call. */
const endingMsMax = 30_000;

/** Longer than a late request needs after its link is back. */
const lateMs = 60;

/** One run of a scenario. */
export class Play {
  /** How many moments the call had until it settled or was interrupted. */
  moments = 0;
  readonly #world: SweepWorld;
  readonly #scenario: Scenario;
  readonly #moment: Moment | undefined;
  #isCallerDone = false;
  #rival: 'idle' | 'pending' | 'resolved' | 'rejected' = 'idle';
  /** Whether the call had acted, or could not act any more, when the rival began. */
  #isRivalLater = false;

  constructor(world: SweepWorld, scenario: Scenario, moment: Moment | undefined) {
    this.#world = world;
    this.#scenario = scenario;
    this.#moment = moment;
  }

  async run(): Promise<void> {
    const [world, moment] = [this.#world, this.#moment];
    await world.begin();
    const script = await world.settle(this.#prepare());
    const first = world.moments;
    world.spawn(() => this.#call(script));
    const isDue = (): boolean => moment !== undefined && world.moments - first >= moment.at;
    await world.until(() => isDue() || !this.#isPending, endingMsMax);
    this.moments = world.moments - first;
    if (moment === undefined) await this.#rivalActs(script);
    else await this.#interrupt(script, moment);
    await this.#end(script);
  }

  get #isPending(): boolean {
    return this.#world.made.some(({ call }) => call.isPending);
  }

  async #prepare(): Promise<Script> {
    const [world, { isAdministrative, isFirstCall, prepare }] = [this.#world, this.#scenario];
    const withSession = isAdministrative === true ? [] : [world.rival, ...(isFirstCall === true ? [] : [world.caller])];
    await Promise.all(withSession.map((provider, at) => provider.createLock(`first/${at}`).use(() => undefined)));
    return await prepare(world);
  }

  async #call(script: Script): Promise<void> {
    const world = this.#world;
    await world.make(this.#scenario.name, script).catch(() => undefined);
    await this.#releaseAll(world.callerProcess, world.owned);
    const [made] = world.made;
    if (made !== undefined && this.#moment === undefined) checkSettled(world, made.call);
    this.#isCallerDone = true;
  }

  async #interrupt(script: Script, { interruption, at }: Moment): Promise<void> {
    const world = this.#world;
    world.journal.note(`INTERRUPTION at moment ${at}: ${interruption}`);
    world.journal.count(interruption);
    world.hadFaults = true;
    await interruptions[interruption](world, {
      rival: () => this.#rivalActs(script),
      caller: () => this.#awaitCaller(this.#turnMs),
    });
    world.links.refused = [];
  }

  /** A caller that hears nothing for longer might lose its session. */
  get #turnMs(): number {
    return this.#scenario.isAdministrative === true ? 5_000 : 0.3 * this.#world.ttlMs;
  }

  async #awaitCaller(withinMs: number): Promise<void> {
    const world = this.#world;
    await world.until(() => !this.#isPending || world.isQueued(world.callerProcess), withinMs);
  }

  async #rivalActs(script: Script): Promise<void> {
    const world = this.#world;
    const { journal } = world;
    const mayAct = world.made[0]?.call.mayActAfter(journal.moment()) === true;
    this.#isRivalLater = !mayAct || (script.effects?.() ?? 1) > 0;
    this.#rival = 'pending';
    world.hasRivalBegun = true;
    journal.note(`the rival calls, ${this.#isRivalLater ? 'after' : 'before'} the call has acted`);
    script.rival().then(
      () => {
        this.#rival = 'resolved';
        journal.observe("the rival's call resolves");
      },
      (error: unknown) => {
        const { code, message } = failureOf(error);
        this.#rival = 'rejected';
        world.checkNames(world.processAt(1), error);
        journal.observe(`the rival's call rejects with ${code}`);
        if (this.#moment === undefined || !/^[A-Z_]+$/.test(code)) journal.violate('rival-fails', message);
      },
    );
    await world.until(() => this.#rival !== 'pending' || world.isQueued(world.processAt(1)), this.#turnMs);
  }

  async #end(script: Script): Promise<void> {
    const world = this.#world;
    const { journal } = world;
    const interruption = this.#moment?.interruption;
    await this.#awaitCaller(endingMsMax);
    await world.advance(lateMs + 2 * world.whileMs);
    if (this.#isRivalLater && interruption !== 'restore' && world.kept.some(({ signal }) => signal.aborted))
      journal.violate('rival-undone', 'the rival has lost a lock');
    journal.note('the end: the rival releases its locks');
    world.ending.abort();
    world.spawn(() => this.#releaseAll(world.processAt(1), world.kept));
    const open = (): readonly string[] => [
      ...world.calls.filter(({ isPending }) => isPending).map(({ name }) => name),
      ...(this.#isCallerDone ? [] : ['a release of the caller']),
      ...(this.#rival === 'pending' ? ["the rival's call"] : []),
    ];
    // Well within the grace period, which must end when nothing is held.
    if (!(await world.until(() => open().length === 0, endingMsMax / 2)))
      return journal.violate('never-settles', `${open()[0]} is still pending`);
    world.probe.onQuery = (host, query) => host === world.callerProcess.host && checkQuery(world, host, query);
    if (!(await world.until(() => leftovers(world).length === 0, 3 * world.ttlMs)))
      journal.violate('left-behind', leftovers(world).join('; '));
    if (this.#isRivalLater && this.#rival === 'resolved' && script.survives?.() === false)
      journal.violate('rival-undone', "the rival's later change is gone");
    for (const made of world.made) checkCall(world, made, interruption);
    for (const { reason } of world.workSignals) world.checkNames(world.callerProcess, reason);
  }

  /** The rules of the combinations judge releases after a loss. Here only the names in their errors count. */
  async #releaseAll(process: Process, handles: readonly Handle[]): Promise<void> {
    const check = (error: unknown): void => this.#world.checkNames(process, error);
    await Promise.all(handles.map((handle) => handle.release().catch(check)));
    for (const { signal } of handles) check(signal.reason);
  }
}
