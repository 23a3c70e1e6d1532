import { grouped } from './grouped.ts';
import type { Operation } from './history.ts';
import { grantsOf, partsOf, type Request, requestsIn } from './requests.ts';

/**
 * Requests without a known result that were granted, with their tokens and the first time at which these were seen. For
 * several locks it is the token of the first one.
 */
export type Binding = ReadonlyMap<Request, { readonly token: number; readonly at: bigint }>;

/** A token that a client was seen to hold. */
export interface SeenToken {
  readonly name: string;
  readonly client: string;
  readonly token: number;
  readonly count: number | undefined;
  readonly at: bigint;
  readonly by: Operation;
}

/** All ways to assign tokens that were seen to requests without a known result, or a token that cannot be assigned. */
export type Bindings =
  | { readonly kind: 'possible'; readonly bindings: Iterable<Binding> }
  | { readonly kind: 'phantom'; readonly seen: SeenToken };

/**
 * Among equal requests of a client only the earliest is tried. Tokens rise with grants, so exchanging two of them never
 * excludes a possible order.
 */
export function bindingsOf(operations: readonly Operation[]): Bindings {
  const requests = requestsIn(operations);
  const unknown = requests.filter(({ outcome }) => outcome.kind === 'unknown');
  const assigning = new Assigning(unexplained(operations, requests), unknown);
  if (assigning.all().next().done !== true) return { kind: 'possible', bindings: assigning.all() };
  const { unassigned } = assigning;
  return unassigned === undefined ? { kind: 'possible', bindings: [new Map()] } : { kind: 'phantom', seen: unassigned };
}

class Assigning {
  readonly #seenTokens: readonly SeenToken[];
  readonly #unknown: readonly Request[];
  /** The highest token that could not be assigned. */
  unassigned: SeenToken | undefined;

  constructor(seen: readonly SeenToken[], unknown: readonly Request[]) {
    this.#seenTokens = seen;
    this.#unknown = unknown;
  }

  *all(binding: Binding = new Map(), at = 0): Generator<Binding, void> {
    const seen = this.#seenTokens[at];
    if (seen === undefined) return yield binding;
    if (isExplained(seen, binding)) return yield* this.all(binding, at + 1);
    const choices = this.#choices(seen, binding);
    if (choices.length === 0 && seen.token > (this.unassigned?.token ?? -1)) this.unassigned = seen;
    for (const { request, token } of choices) {
      yield* this.all(new Map([...binding, [request, { token, at: seen.at }]]), at + 1);
    }
  }

  #choices(seen: SeenToken, binding: Binding): readonly { readonly request: Request; readonly token: number }[] {
    const shapes = new Set<string>();
    return this.#unknown.flatMap((request) => {
      if (request.call.client !== seen.client || request.invokedAt > seen.at || binding.has(request)) return [];
      const parts = partsOf(request);
      const place = parts.findIndex(({ name, permits }) => name === seen.name && permits >= (seen.count ?? 1));
      const ofHold = request.f === 'upgrade' ? request.call.token : '';
      const shape = JSON.stringify([ofHold, parts.map(({ name, mode, permits }) => [name, mode, permits])]);
      // Tokens begin at 1, including those of the earlier parts.
      if (place < 0 || seen.token <= place || shapes.has(shape)) return [];
      shapes.add(shape);
      return [{ request, token: seen.token - place }];
    });
  }
}

/** Whether a request for several locks explains this token, because another of its locks was assigned. */
function isExplained({ name, client, token }: SeenToken, binding: Binding): boolean {
  for (const [request, { token: first }] of binding) {
    if (request.call.client === client && partsOf(request)[token - first]?.name === name) return true;
  }
  return false;
}

/** Tokens without a known grant, in rising order. */
function unexplained(operations: readonly Operation[], requests: readonly Request[]): readonly SeenToken[] {
  const known = new Set<string>();
  const owned = new Set<string>();
  for (const { name, client, token } of grantsOf(requests)) {
    known.add(`${token} ${client} ${name}`);
    owned.add(`${token} ${name}`);
  }
  const asked = new Set(requests.filter(({ outcome }) => outcome.kind === 'unknown').map(({ call }) => call.client));
  const seen = grouped(seenTokens(operations), ({ name, client, token }) => `${token} ${client} ${name}`);
  return [...seen]
    .flatMap(([key, [first]]) => {
      if (first === undefined || known.has(key)) return [];
      // If another client was granted this token, the search gives a better explanation.
      return owned.has(`${first.token} ${first.name}`) && !asked.has(first.client) ? [] : [first];
    })
    .sort((a, b) => a.token - b.token);
}

/** All tokens that were seen, each at its earliest time. */
function seenTokens(operations: readonly Operation[]): readonly SeenToken[] {
  const seen = operations.flatMap((by): readonly SeenToken[] => {
    if (by.outcome.kind !== 'ok') return [];
    const { at } = by.outcome;
    switch (by.f) {
      case 'holder':
        return by.outcome.result.holders.map((holder) => ({ ...seenTokenOf(holder, by.call.name), at, by }));
      case 'release':
        if (!by.outcome.result.released) return [];
        return [{ ...seenTokenOf({ ...by.call, count: by.call.permits }, by.call.name), at, by }];
      case 'downgrade':
        if (!by.outcome.result.done) return [];
        return [{ ...seenTokenOf(by.call, by.call.name), at, by }];
      case 'upgrade':
        if (!by.outcome.result.granted && by.outcome.result.reason !== 'held') return [];
        return [{ ...seenTokenOf(by.call, by.call.name), at, by }];
      case 'validate':
        if (!by.outcome.result.held) return [];
        return [{ ...seenTokenOf(by.call, by.call.name), at, by }];
      default:
        return [];
    }
  });
  return [...seen].sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0));
}

const seenTokenOf = (
  { client, token, count }: { readonly client: string; readonly token: number; readonly count?: number | undefined },
  name: string,
) => ({ name, client, token, count });
