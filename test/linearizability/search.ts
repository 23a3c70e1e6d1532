import { type GroupState, grantedAll, keyOf, lockIn, untouched, withLock, withoutClientInGroup } from './group.ts';
import { grouped } from './grouped.ts';
import {
  cleared,
  dropped,
  type Hold,
  holdOf,
  limited,
  lost,
  ownHold,
  putBack,
  released,
  upgraded,
  weakened,
} from './model.ts';
import { newTokensIn } from './new-tokens.ts';
import { isTrue } from './observations.ts';
import type { Change, HiddenGrant, LockChange, Placed, Plan, Step } from './plan.ts';
import { type Frontier, type Progress, start } from './progress.ts';

/** The result of a search. `stuck` is where it got furthest. */
export type Finding =
  | { readonly kind: 'order'; readonly states: number }
  | { readonly kind: 'none'; readonly states: number; readonly stuck: Stuck }
  | { readonly kind: 'exhausted'; readonly states: number };

/** None of the next required steps was possible. */
export interface Stuck {
  readonly state: GroupState;
  /** The steps that could have been next, with the earliest end first. */
  readonly next: readonly Placed[];
}

interface Node {
  readonly progress: Progress;
  /** The optional steps that were used, in their order. */
  readonly used: readonly number[];
  readonly state: GroupState;
}

/**
 * Searches an order of all steps, each within the time of its call, that the rules of locks allow. The algorithm is
 * that of Wing and Gong with the cache of Lowe. Observations are placed as soon as they are true, because they change
 * nothing. Optional steps are tried last, when nothing else is possible.
 */
export function search(plan: Plan, budget: number): Finding {
  return new Search(plan).run(budget);
}

class Search {
  readonly #plan: Plan;
  readonly #mustDeaths: ReadonlyMap<string, number>;
  readonly #mayDeaths: ReadonlyMap<string, number>;
  /** Hidden grants that are interchangeable, with the earliest end first. */
  readonly #hiddenGrants: readonly (readonly number[])[];
  readonly #optional: readonly Placed<Change | LockChange | (Step & { readonly kind: 'death' }) | HiddenGrant>[];
  /** Optional changes, by their hold. */
  readonly #changes: ReadonlyMap<string, readonly number[]>;
  /** The steps that create a token of the common sequence, in the order of tokens, and their positions in it. */
  readonly #newTokens: readonly number[];
  readonly #rankOf: ReadonlyMap<number, number>;
  /** For each state that was visited: the optional steps that had been used. */
  readonly #seen = new Map<string, (readonly number[])[]>();
  #states = 0;

  constructor(plan: Plan) {
    this.#plan = plan;
    const deaths = plan.required.flatMap(({ step }, at) => (step.kind === 'death' ? [[step.client, at] as const] : []));
    this.#mustDeaths = new Map(deaths);
    const { changes, lockChanges, deaths: mayDeaths, hiddenGrants } = plan;
    this.#optional = [...changes, ...lockChanges, ...mayDeaths, ...hiddenGrants];
    this.#changes = grouped(changes.keys(), (at) => holdKey(changes[at]?.step));
    const beforeDeaths = changes.length + lockChanges.length;
    this.#mayDeaths = new Map(mayDeaths.map(({ step }, at) => [step.client, beforeDeaths + at]));
    this.#hiddenGrants = this.#alike(beforeDeaths + mayDeaths.length);
    this.#newTokens = newTokensIn(plan);
    this.#rankOf = new Map(this.#newTokens.map((at, rank) => [at, rank]));
  }

  run(budget: number): Finding {
    const open: Node[] = [{ progress: start, used: [], state: untouched }];
    let stuck: Stuck = { state: untouched, next: [] };
    let furthest = -1;
    for (let node = open.pop(); node !== undefined; node = open.pop()) {
      const [settled, frontier] = this.#settle(node);
      if (frontier.next.length === 0) return { kind: 'order', states: this.#states };
      if (this.#isKnownDeadEnd(settled)) continue;
      if (this.#states >= budget) return { kind: 'exhausted', states: this.#states };
      this.#states += 1;
      if (settled.progress.done > furthest) {
        furthest = settled.progress.done;
        stuck = { state: settled.state, next: this.#byUrgency(frontier) };
      }
      open.push(...this.#successors(settled, frontier).reverse());
    }
    return { kind: 'none', states: this.#states, stuck };
  }

  /**
   * Whether the search was already in this state with the same or fewer optional steps used. Otherwise the state is
   * recorded.
   */
  #isKnownDeadEnd(node: Node): boolean {
    const key = `${node.progress.key}|${keyOf(node.state)}`;
    const before = this.#seen.get(key);
    if (before === undefined) this.#seen.set(key, [node.used]);
    else if (before.some((used) => used.every((at) => node.used.includes(at)))) return true;
    else before.push(node.used);
    return false;
  }

  /** Places all observations that are true now. */
  #settle(node: Node): readonly [Node, Frontier] {
    const { required, settings } = this.#plan;
    let { progress } = node;
    for (;;) {
      const frontier = progress.frontier(required);
      const seen = frontier.next.filter((at) => isTrue(settings, node.state, required[at]?.step));
      if (seen.length === 0) return [{ ...node, progress }, frontier];
      for (const at of seen) progress = progress.with(at);
    }
  }

  #byUrgency({ next }: Frontier): readonly Placed[] {
    const placed = next.flatMap((at) => this.#plan.required[at] ?? []);
    return placed.sort((a, b) => a.until - b.until);
  }

  #successors(node: Node, frontier: Frontier): Node[] {
    const nodes = this.#mustNext(node, frontier);
    for (const [name, { holds }] of node.state.locks) {
      for (const hold of holds) nodes.push(...this.#lapses(node, { name, hold }, frontier.limit));
    }
    return [...nodes, ...this.#lockChanges(node, frontier.limit), ...this.#hiddenGrantSteps(node, frontier)];
  }

  #mustNext(node: Node, { next }: Frontier): Node[] {
    const { required } = this.#plan;
    const byUrgency = [...next].sort((a, b) => (required[a]?.until ?? 0) - (required[b]?.until ?? 0));
    return byUrgency.flatMap((at) => {
      const step = required[at]?.step;
      const state = step === undefined || !this.#isItsTurn(node, at) ? undefined : this.#after(node, step);
      return state === undefined ? [] : [this.#node(node, state, { progress: node.progress.with(at) })];
    });
  }

  /** With a common sequence of tokens, lower tokens must come first. */
  #isItsTurn({ progress }: Node, at: number): boolean {
    const rank = this.#rankOf.get(at);
    const before = rank === undefined ? undefined : this.#newTokens[rank - 1];
    return before === undefined || progress.has(before);
  }

  #after(node: Node, step: Step): GroupState | undefined {
    const { state } = node;
    switch (step.kind) {
      case 'grant': {
        const isDead = step.wants.some(({ client }) => this.#isDead(node, client));
        return isDead ? undefined : grantedAll(this.#plan.settings, state, step);
      }
      case 'release':
      case 'convert':
      case 'weaken':
        return this.#changed(state, step);
      case 'clear':
        return withLock(state, step.name, cleared(lockIn(state, step.name)));
      case 'limit':
        return withLock(state, step.name, limited(lockIn(state, step.name), step));
      case 'death':
        return withoutClientInGroup(state, step.client);
      case 'refused':
      case 'absent':
      case 'present':
      case 'accompanied':
      case 'read':
      case 'wrongLimit':
      case 'cycle':
        return undefined;
      default:
        return step satisfies never;
    }
  }

  #changed(state: GroupState, change: Change): GroupState | undefined {
    const { settings } = this.#plan;
    const lock = lockIn(state, change.name);
    switch (change.kind) {
      case 'release':
        return withLock(state, change.name, released(settings.of(change.name), lock, change));
      case 'convert': {
        const { becomes } = change;
        if (settings.isGlobal && becomes !== undefined && becomes <= state.last) return undefined;
        return withLock(state, change.name, upgraded(lock, change), becomes);
      }
      case 'weaken':
        return withLock(state, change.name, weakened(lock, change));
      default:
        return change satisfies never;
    }
  }

  #isDead({ progress, used }: Node, client: string): boolean {
    const must = this.#mustDeaths.get(client);
    if (must !== undefined) return progress.has(must);
    const may = this.#mayDeaths.get(client);
    return may !== undefined && used.includes(may);
  }

  /** The possible ends and changes of a hold that no answer shows. */
  #lapses(node: Node, { name, hold }: { readonly name: string; readonly hold: Hold }, limit: number): Node[] {
    const { state } = node;
    const lock = lockIn(state, name);
    const nodes: Node[] = [];
    const push = (next: GroupState | undefined, uses?: number): void => {
      if (next !== undefined) nodes.push(this.#node(node, next, uses === undefined ? {} : { uses }));
    };
    if (this.#plan.holdsMayEnd) {
      push(withLock(state, name, lost(lock, hold)));
      push(withLock(state, name, putBack(lock, hold)));
    }
    if (!this.#plan.holdsMayEnd && hold.loose > 0) push(withLock(state, name, dropped(lock, hold)));
    for (const at of this.#changes.get(holdKey({ name, token: hold.token, client: hold.client })) ?? []) {
      const { step, from } = this.#plan.changes[at] ?? {};
      if (step === undefined || from === undefined || from > limit || node.used.includes(at)) continue;
      push(this.#changed(state, step), at);
    }
    const death = this.#mayDeaths.get(hold.client);
    const from = death === undefined ? undefined : this.#optional[death]?.from;
    if (death !== undefined && from !== undefined && from <= limit && !node.used.includes(death)) {
      push(withoutClientInGroup(state, hold.client), death);
    }
    return nodes;
  }

  /** Of several equal steps, only the first one is tried. */
  #lockChanges(node: Node, limit: number): Node[] {
    const { changes, lockChanges } = this.#plan;
    const tried = new Set<string>();
    return lockChanges.flatMap(({ step, from }, index) => {
      const at = changes.length + index;
      if (from > limit || node.used.includes(at)) return [];
      const lock = lockIn(node.state, step.name);
      const key = step.kind === 'limit' ? `${step.permits} ${step.name}` : `clear ${step.name}`;
      const isIdle = step.kind === 'clear' ? lock.holds.length === 0 : lock.limit?.permits === step.permits;
      if (isIdle || tried.has(key)) return [];
      tried.add(key);
      const next = this.#after(node, step);
      return next === undefined ? [] : [this.#node(node, next, { uses: at })];
    });
  }

  /** Without `triesEarlyGrants`, hidden grants are tried only if a refusal needs a holder, or if a lock can be acquired again. */
  #hiddenGrantSteps(node: Node, frontier: Frontier): Node[] {
    const { settings, hiddenGrants, isReentered, triesEarlyGrants } = this.#plan;
    const isWanted = frontier.next.some((at) => isExplainable(this.#plan.required[at]?.step));
    if (!isWanted && !isReentered && !triesEarlyGrants) return [];
    return this.#hiddenGrants.flatMap((alike) => {
      const at = alike.find((each) => !node.used.includes(each) && this.#isPossible(node, each, frontier.limit));
      const hidden = at === undefined ? undefined : hiddenGrants[at - this.#firstGhost];
      if (at === undefined || hidden === undefined) return [];
      const { wants } = hidden.step;
      const isReentry = wants.some(
        (want) => ownHold(settings.of(want.name), lockIn(node.state, want.name), want) !== undefined,
      );
      if (!isWanted && !isReentry && !(triesEarlyGrants && wants.length > 1)) return [];
      const state = grantedAll(settings, node.state, { wants, token: undefined, isLoose: true });
      return state === undefined ? [] : [this.#node(node, state, { uses: at })];
    });
  }

  #isPossible(node: Node, at: number, limit: number): boolean {
    const hidden = this.#plan.hiddenGrants[at - this.#firstGhost];
    return hidden !== undefined && hidden.from <= limit && !this.#isDead(node, hidden.step.client);
  }

  get #firstGhost(): number {
    return this.#optional.length - this.#plan.hiddenGrants.length;
  }

  #alike(first: number): readonly (readonly number[])[] {
    const { hiddenGrants, required, isReentered } = this.#plan;
    const deathOf = (client: string): number =>
      required[this.#mustDeaths.get(client) ?? -1]?.until ?? Number.POSITIVE_INFINITY;
    const groups = new Map<string, number[]>();
    hiddenGrants.forEach(({ step: { client, wants } }, at) => {
      const isNamed = isReentered || this.#mayDeaths.has(client);
      const shapes = wants.map(({ name, mode, permits, limit, owner }) => [name, mode, permits, limit, owner]);
      const key = `${JSON.stringify(shapes)} ${isNamed ? client : ''}`;
      groups.set(key, [...(groups.get(key) ?? []), first + at]);
    });
    const clientAt = (at: number): string => hiddenGrants[at - first]?.step.client ?? '';
    return [...groups.values()].map((group) => group.sort((a, b) => deathOf(clientAt(a)) - deathOf(clientAt(b))));
  }

  #node(node: Node, state: GroupState, change: { readonly progress?: Progress; readonly uses?: number } = {}): Node {
    const used = change.uses === undefined ? node.used : [...node.used, change.uses].sort((a, b) => a - b);
    return { state, progress: change.progress ?? node.progress, used: this.#relevant(used, state) };
  }

  /** Optional steps of a hold that has ended no longer matter. */
  #relevant(used: readonly number[], state: GroupState): readonly number[] {
    const { changes, settings } = this.#plan;
    return used.filter((at) => {
      const change = changes[at]?.step;
      if (change === undefined || settings.of(change.name).readTokens === 'shared') return true;
      return holdOf(lockIn(state, change.name), change) !== undefined;
    });
  }
}

/** Whether a hidden grant could make this step possible. */
const isExplainable = (step: Step | undefined): boolean =>
  step?.kind === 'refused' || step?.kind === 'accompanied' || step?.kind === 'wrongLimit' || step?.kind === 'cycle';

const holdKey = (
  of: { readonly name: string; readonly token: number | undefined; readonly client: string } | undefined,
): string => `${of?.token} ${of?.client} ${of?.name}`;
