import { bindingsOf, type SeenToken } from './bindings.ts';
import { countsOf, type Gates, shortfallsOf } from './counts.ts';
import { directViolations } from './direct.ts';
import { disconnectPeriodsOf } from './disconnect-periods.ts';
import { type GroupSettings, lockIn } from './group.ts';
import { groupsIn } from './groups.ts';
import { type History, namesIn, type Operation, settingsOf } from './history.ts';
import { lifetimesOf } from './lifetimes.ts';
import type { Hold } from './model.ts';
import { operationText } from './operation-text.ts';
import { parseHistory } from './parse.ts';
import { type GroupContext, type Placed, planOf, type Step } from './plan.ts';
import { grantsOf, partsOf, requestsIn } from './requests.ts';
import { type Stuck, search } from './search.ts';
import type { Judgement, LockVerdict, Rule, Verdict, Violation } from './verdict.ts';

/** Options of the checker. */
export interface CheckOptions {
  /** Minimum counts. Without them, an empty history passes. */
  readonly gates?: Gates;
  /**
   * The maximum number of states in the search for one lock. Default 1,000,000. If it is exceeded, the verdict is
   * `unknown`.
   */
  readonly budget?: number;
}

const budgetDefault = 1_000_000;

/**
 * Checks a history, which can be a text, its lines, or the result of `parseHistory`. Throws a `HistoryFormatError` if
 * the format is not that of version 1.
 */
export function checkHistory(source: string | Iterable<string> | History, options: CheckOptions = {}): Verdict {
  const history = typeof source === 'object' && 'meta' in source ? source : parseHistory(source);
  const lifetimes = lifetimesOf(history);
  const direct = directViolations(history, lifetimes);
  const violations = [...direct];
  const perLock = new Map<string, LockVerdict>();
  const settings: GroupSettings = {
    of: (name) => settingsOf(history.meta, name),
    isGlobal: history.meta.tokens === 'global',
  };
  const disconnects = disconnectPeriodsOf(history);
  const around = { settings, lifetimes, disconnects, holdsMayEnd: history.meta.sessions === 'any' };
  for (const { names, operations } of groupsIn(history.operations)) {
    const isBroken = direct.some(({ lock }) => lock !== undefined && names.includes(lock));
    const found = isBroken ? broken : searchGroup(operations, { ...around, budget: options.budget ?? budgetDefault });
    for (const name of names) {
      perLock.set(name, { verdict: found.verdict, operations: operations.length, states: found.states });
    }
    if (found.violation !== undefined) violations.push(found.violation);
  }
  return summary({ history, violations, perLock, gates: options.gates ?? {} });
}

interface Found {
  readonly verdict: Judgement;
  readonly states: number;
  readonly violation?: Violation | undefined;
}

const broken: Found = { verdict: 'violation', states: 0 };

type SearchContext = Omit<GroupContext, 'binding'> & { readonly budget: number };

/** Searches an order for one group of locks. Early grants multiply the states, so they are tried only if there is no other order. */
function searchGroup(all: readonly Operation[], around: SearchContext): Found {
  const found = searchBindings(all, around);
  const mayBeEarly = requestsIn(all).some((each) => each.outcome.kind === 'unknown' && partsOf(each).length > 1);
  if (found.verdict !== 'violation' || !mayBeEarly) return found;
  const again = searchBindings(all, { ...around, triesEarlyGrants: true, budget: around.budget - found.states });
  return { ...again, states: found.states + again.states };
}

/** Tries each possible assignment of tokens to requests without a known result. */
function searchBindings(all: readonly Operation[], around: SearchContext): Found {
  const operations = all.filter(({ outcome }) => outcome.kind !== 'fail');
  const possible = bindingsOf(operations);
  if (possible.kind === 'phantom') return { ...broken, violation: phantom(possible.seen) };
  let states = 0;
  let stuck: Stuck | undefined;
  for (const binding of possible.bindings) {
    const finding = search(planOf(operations, { ...around, binding }), around.budget - states);
    // Each attempt uses at least one state, so that the number of attempts is limited, too.
    states += finding.states + 1;
    if (finding.kind === 'order') return { verdict: 'linearizable', states };
    if (finding.kind === 'exhausted' || states >= around.budget) return { verdict: 'unknown', states };
    stuck ??= finding.stuck;
  }
  return { verdict: 'violation', states, violation: stuck && violationOf(stuck, operations) };
}

const phantom = ({ name, client, token, by }: SeenToken): Violation => ({
  rule: 'phantom-holder',
  lock: name,
  text: `${client} was seen with token ${token}, but no request of it can have been granted that`,
  window: [operationText(by)],
});

function summary(found: {
  readonly history: History;
  readonly violations: readonly Violation[];
  readonly perLock: ReadonlyMap<string, LockVerdict>;
  readonly gates: Gates;
}): Verdict {
  const { history, violations, perLock, gates } = found;
  const counts = countsOf(history);
  const undecided = [...perLock].filter(([, { verdict }]) => verdict === 'unknown').map(([name]) => name);
  const shortfalls = [
    ...shortfallsOf(counts, gates),
    ...(undecided.length === 0 ? [] : [`the search came to no end for ${undecided.join(', ')}`]),
  ];
  const verdict: Judgement = violations.length > 0 ? 'violation' : shortfalls.length > 0 ? 'unknown' : 'linearizable';
  return { verdict, passed: verdict === 'linearizable', violations, shortfalls, counts, perLock };
}

const rules: Readonly<Record<Step['kind'], Rule>> = {
  grant: 'grant',
  refused: 'refusal',
  release: 'release',
  absent: 'release',
  present: 'validate',
  read: 'read',
  convert: 'conversion',
  weaken: 'conversion',
  accompanied: 'conversion',
  limit: 'semaphore-limit',
  wrongLimit: 'semaphore-limit',
  cycle: 'deadlock',
  clear: 'grant',
  death: 'session',
};

function violationOf({ state, next }: Stuck, operations: readonly Operation[]): Violation {
  const [blocked] = next;
  const rule = blocked === undefined ? 'grant' : ruleOf(blocked);
  const what = blocked?.operation === undefined ? 'the end of a session' : operationText(blocked.operation);
  const names = blocked?.operation === undefined ? [...state.locks.keys()] : namesIn(blocked.operation);
  const holds = names.flatMap((name) => lockIn(state, name).holds.map((hold) => ({ name, hold })));
  const held = holds.length === 0 ? 'nobody holds it' : `held by ${holds.map(({ hold }) => shown(hold)).join(', ')}`;
  const last = Math.max(-1, ...names.map((name) => lockIn(state, name).last));
  const above = last < 0 ? '' : `, highest token ${last}`;
  const granters = operations.filter((operation) => holds.some((each) => isGrantOf(operation, each)));
  const window = [...new Set([...granters, ...next.flatMap(({ operation }) => operation ?? [])])];
  window.sort((a, b) => (a.invokedAt < b.invokedAt ? -1 : 1));
  return {
    rule,
    lock: names[0],
    text: `no order of events allows ${what}; at best ${held}${above}`,
    window: window.map(operationText),
  };
}

function ruleOf({ step, operation }: Placed): Rule {
  if (operation?.f === 'validate') return 'validate';
  return operation?.f === 'upgrade' || operation?.f === 'downgrade' ? 'conversion' : rules[step.kind];
}

const shown = ({ client, token, count, mode }: Hold): string =>
  `${client} token ${token ?? 'unknown'}${mode === 'u' ? ' upgradeable' : ''}${count === 1 ? '' : ` x${count}`}`;

const isGrantOf = (operation: Operation, { name, hold }: { readonly name: string; readonly hold: Hold }): boolean =>
  grantsOf([operation]).some(
    (grant) => grant.name === name && grant.client === hold.client && grant.token === hold.token,
  );
