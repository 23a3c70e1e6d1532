import type { Binding } from './bindings.ts';
import type { DisconnectPeriod } from './disconnect-periods.ts';
import type { GroupSettings } from './group.ts';
import { type Holder, type Operation, only } from './history.ts';
import type { Lifetimes } from './lifetimes.ts';
import type { LockRequest } from './model.ts';
import { type QueueState, type Queues, queueStateAt, waitersIn } from './queue-states.ts';
import { type Acquire, acquiresIn, ownerOf, partsOf, type Request, reenters, waits } from './requests.ts';
import { cyclesOf, type WaitCycle } from './wait-cycles.ts';

interface OfHold {
  readonly name: string;
  readonly client: string;
  readonly token: number;
}

/** A change that a hold may have had. */
export type Change =
  | (OfHold & { readonly kind: 'release'; readonly permits: number | undefined })
  | (OfHold & { readonly kind: 'convert'; readonly becomes: number | undefined })
  | (OfHold & { readonly kind: 'weaken'; readonly to: 'u' | 'r' });

/** A change of a lock that does not depend on its holder. */
export type LockChange =
  | { readonly kind: 'clear'; readonly name: string }
  | { readonly kind: 'limit'; readonly name: string; readonly permits: number; readonly doneBy: number };

/** An event or an observation at one moment. */
export type Step =
  | {
      readonly kind: 'grant';
      readonly wants: readonly LockRequest[];
      readonly token: number;
      readonly isLoose: boolean;
    }
  | { readonly kind: 'refused'; readonly wants: readonly (LockRequest & { readonly queue: QueueState })[] }
  | Change
  | LockChange
  | (OfHold & { readonly kind: 'absent'; readonly permits: number | undefined })
  | (OfHold & { readonly kind: 'present' })
  /** An upgrade without waiting was refused because of other readers. */
  | (OfHold & { readonly kind: 'accompanied' })
  | {
      readonly kind: 'read';
      readonly name: string;
      readonly holders: readonly Holder[];
      readonly limit?: number | undefined;
    }
  | {
      readonly kind: 'wrongLimit';
      readonly wants: readonly LockRequest[];
      readonly limit: number;
      readonly isCrowded: boolean;
    }
  | { readonly kind: 'cycle'; readonly cycle: WaitCycle }
  | { readonly kind: 'death'; readonly client: string };

/** A step with its earliest and latest time, in nanoseconds since the start. */
export interface Placed<S = Step> {
  readonly step: S;
  readonly from: number;
  /** Infinity if it may never have happened. */
  readonly until: number;
  readonly operation: Operation | undefined;
}

/** A grant that no answer and no read shows. */
export interface HiddenGrant {
  readonly kind: 'hidden-grant';
  readonly wants: readonly LockRequest[];
  readonly client: string;
}

/** The history of a group of locks, prepared for the search. */
export interface Plan {
  readonly settings: GroupSettings;
  /** Steps that certainly happened, by their earliest times. */
  readonly required: readonly Placed[];
  /** Steps that may have happened once. */
  readonly changes: readonly Placed<Change>[];
  readonly lockChanges: readonly Placed<LockChange>[];
  readonly deaths: readonly Placed<Step & { readonly kind: 'death' }>[];
  /** Possible grants that nothing shows. Their tokens are unknown. */
  readonly hiddenGrants: readonly Placed<HiddenGrant>[];
  /** The history has reentrant acquires, so that a hidden grant may be one, too. */
  readonly isReentered: boolean;
  /**
   * Hidden grants of several locks are tried at every moment, not only before a refusal. One of their locks may have gone
   * to another client by then, while the rest is still held.
   */
  readonly triesEarlyGrants: boolean;
  /** Holds may end at any time. */
  readonly holdsMayEnd: boolean;
}

/** What is known of a group besides its operations. */
export interface GroupContext {
  readonly settings: GroupSettings;
  readonly lifetimes: Lifetimes;
  readonly disconnects: readonly DisconnectPeriod[];
  readonly holdsMayEnd: boolean;
  readonly binding: Binding;
  readonly triesEarlyGrants?: boolean;
}

export function planOf(operations: readonly Operation[], around: GroupContext): Plan {
  const { settings, holdsMayEnd, binding, triesEarlyGrants = false } = around;
  const origin = operations[0]?.invokedAt ?? 0n;
  const frame: Frame = {
    ...around,
    waiters: waitersIn(operations),
    cycles: cyclesOf(operations),
    ns: (at) => Number(at - origin),
  };
  const { ns } = frame;
  const required = operations.flatMap((operation) => requiredStepsOf(operation, frame));
  for (const [request, { token, at }] of binding) {
    required.push({
      step: grantStep(request, token, frame),
      from: ns(request.invokedAt),
      until: ns(at),
      operation: request,
    });
  }
  const unknown = operations.filter((operation) => operation.outcome.kind === 'unknown');
  const may = <S>(operation: Operation, step: S): Placed<S> => ({
    step,
    from: ns(operation.invokedAt),
    until: Number.POSITIVE_INFINITY,
    operation,
  });
  const hiddenGrants = acquiresIn(unknown).flatMap((operation) =>
    binding.has(operation)
      ? []
      : [
          may(operation, {
            kind: 'hidden-grant' as const,
            wants: wantsOf(operation, frame),
            client: operation.call.client,
          }),
        ],
  );
  const deaths = deathsOf(operations, around, ns);
  return {
    settings,
    holdsMayEnd,
    hiddenGrants,
    triesEarlyGrants,
    isReentered: acquiresIn(operations).some((request) => isReentry(request, settings)),
    required: [...required, ...deaths.filter(({ until }) => until < Number.POSITIVE_INFINITY)].sort(
      (a, b) => a.from - b.from,
    ),
    deaths: deaths.filter(({ until }) => until === Number.POSITIVE_INFINITY),
    changes: [
      ...only(unknown, 'release').map((one) => may(one, { kind: 'release' as const, ...givenOf(one) })),
      ...only(unknown, 'downgrade').map((one) => may(one, weakening(one))),
      ...only(unknown, 'upgrade').flatMap((one) =>
        binding.has(one) ? [] : [may(one, { kind: 'convert' as const, ...holdOf(one), becomes: undefined })],
      ),
    ],
    lockChanges: [
      ...only(unknown, 'forceRelease').map((one) => may(one, { kind: 'clear' as const, name: one.call.name })),
      ...only(unknown, 'setLimit').map((one) => may(one, limiting(one))),
    ],
  };
}

const isReentry = (request: Acquire, { of }: GroupSettings): boolean =>
  reenters(request) || partsOf(request).some(({ name }) => of(name).reentrant !== 'no');

interface Frame extends Queues {
  readonly cycles: (request: Request) => WaitCycle | undefined;
  readonly ns: (at: bigint) => number;
}

function requiredStepsOf(operation: Operation, frame: Frame): Placed[] {
  const { outcome } = operation;
  if (outcome.kind !== 'ok') return [];
  const step = stepOf(operation, frame);
  return step === undefined
    ? []
    : [{ step, from: frame.ns(operation.invokedAt), until: frame.ns(outcome.at), operation }];
}

function stepOf(operation: Operation, frame: Frame): Step | undefined {
  if (operation.outcome.kind !== 'ok') return undefined;
  switch (operation.f) {
    case 'acquire':
    case 'tryAcquire':
    case 'acquireAll':
    case 'tryAcquireAll':
    case 'upgrade':
      return answered(operation, frame);
    case 'downgrade': {
      const { done, reason } = operation.outcome.result;
      if (done) return weakening(operation);
      return reason === 'gone' ? { kind: 'absent', ...holdOf(operation), permits: undefined } : undefined;
    }
    case 'setLimit':
      return operation.outcome.result.done ? limiting(operation, frame.ns(operation.outcome.at)) : undefined;
    case 'release': {
      const { released, reason } = operation.outcome.result;
      if (released) return { kind: 'release', ...givenOf(operation) };
      return reason === 'session' ? undefined : { kind: 'absent', ...givenOf(operation) };
    }
    case 'validate': {
      if (operation.outcome.result.held) return { kind: 'present', ...holdOf(operation) };
      return { kind: 'absent', ...holdOf(operation), permits: undefined };
    }
    case 'holder': {
      const { call, outcome } = operation;
      if (call.consistency === 'stale') return undefined;
      return { kind: 'read', name: call.name, holders: outcome.result.holders, limit: outcome.result.limit };
    }
    case 'forceRelease':
      return { kind: 'clear', name: operation.call.name };
    case 'open':
    case 'keepalive':
    case 'close':
    case 'guard':
      return undefined;
    default:
      return operation satisfies never;
  }
}

/** What the answer to a request shows about the locks. */
function answered(request: Request, frame: Frame): Step | undefined {
  if (request.outcome.kind !== 'ok') return undefined;
  const { result, at } = request.outcome;
  if (result.granted) return grantStep(request, result.token, frame);
  switch (result.reason) {
    case 'held':
      if (request.f === 'upgrade') return { kind: 'accompanied', ...holdOf(request) };
      return {
        kind: 'refused',
        wants: wantsOf(request, frame).map((want) => ({ ...want, queue: queueStateAt(want, { request, at }, frame) })),
      };
    case 'gone':
      if (request.f !== 'upgrade') return undefined;
      return { kind: 'absent', ...holdOf(request), permits: undefined };
    case 'deadlock': {
      const cycle = frame.cycles(request);
      return cycle === undefined ? undefined : { kind: 'cycle', cycle };
    }
    case 'wrong-limit': {
      if (request.f === 'upgrade') return undefined;
      const wants = wantsOf(request, frame);
      const isCrowded = wants.some((want) => queueStateAt(want, { request, at }, frame) !== 'none');
      return { kind: 'wrongLimit', wants, limit: result.limit, isCrowded };
    }
    // The other reasons say nothing about the lock.
    case 'timeout':
    case 'cancelled':
    case 'limit':
    case 'session':
    case 'mode':
      return undefined;
    default:
      return result satisfies never;
  }
}

function grantStep(request: Request, token: number, frame: Frame): Step {
  if (request.f === 'upgrade') return { kind: 'convert', ...holdOf(request), becomes: token };
  // No client received this grant. Only a read shows it.
  return { kind: 'grant', wants: wantsOf(request, frame), token, isLoose: request.outcome.kind !== 'ok' };
}

const wantsOf = (request: Acquire, { ns }: Pick<Frame, 'ns'>): readonly LockRequest[] =>
  partsOf(request).map(({ name, mode, permits, limit }) => ({
    name,
    mode,
    permits,
    limit,
    client: request.call.client,
    owner: ownerOf(request),
    reenters: reenters(request),
    from: ns(request.invokedAt),
    waits: waits(request),
  }));

const holdOf = ({
  call: { name, client, token },
}: Extract<Operation, { readonly f: 'release' | 'validate' | 'upgrade' | 'downgrade' }>): OfHold => ({
  name,
  client,
  token,
});

const givenOf = (release: Extract<Operation, { readonly f: 'release' }>) => ({
  ...holdOf(release),
  permits: release.call.permits,
});

const weakening = (downgrade: Extract<Operation, { readonly f: 'downgrade' }>) => ({
  kind: 'weaken' as const,
  ...holdOf(downgrade),
  to: downgrade.call.to,
});

const limiting = ({ call: { name, permits } }: Extract<Operation, { readonly f: 'setLimit' }>, doneBy = Infinity) => ({
  kind: 'limit' as const,
  name,
  permits,
  doneBy,
});

function deathsOf(
  operations: readonly Operation[],
  { lifetimes }: GroupContext,
  ns: (at: bigint) => number,
): readonly Placed<Step & { readonly kind: 'death' }>[] {
  const clients = new Set(acquiresIn(operations).map(({ call }) => call.client));
  return [...clients].flatMap((client) => {
    const { from, until } = lifetimes.of(client);
    if (from === undefined) return [];
    const latest = until === undefined ? Number.POSITIVE_INFINITY : ns(until);
    return [{ step: { kind: 'death', client }, from: ns(from), until: latest, operation: undefined }];
  });
}
