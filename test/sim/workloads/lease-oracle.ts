/** A call about a lock that is also leased. All times are milliseconds of one clock. */
export interface LeaseCall {
  /** `lock` is an ordinary acquire, and `force` a forced release or a steal. */
  readonly kind: 'tryAcquire' | 'extend' | 'release' | 'lock' | 'force';
  readonly name: string;
  readonly id: string | undefined;
  readonly from: number;
  /** Infinite as long as its outcome is unknown. */
  until: number;
  /** `refused`: null or false. `failed`: an error with the outcome `not-applied`. */
  outcome: 'unknown' | 'done' | 'refused' | 'failed';
  /** That of its term or handle; otherwise 0. */
  token: number;
  /** Until when its `remaining()` was above zero. */
  reliedUntil: number;
  /** The cluster that has answered, if a run can have several. */
  clusterId?: string | undefined;
}

/** What a call has resolved to. */
export type LeaseResult = { readonly fencingToken: number; remaining(): number } | boolean | null;

/**
 * Checks what the callers of leases see. While `remaining()` of a term is above zero and nobody has ended its lease, nobody
 * else is granted the lock, and its id is not told that it holds nothing. Tokens rise, and each belongs to one id.
 */
export class LeaseOracle {
  readonly #calls: LeaseCall[] = [];

  begin(call: Pick<LeaseCall, 'kind' | 'name' | 'id' | 'from'>): LeaseCall {
    const begun: LeaseCall = { ...call, until: Number.POSITIVE_INFINITY, outcome: 'unknown', token: 0, reliedUntil: 0 };
    this.#calls.push(begun);
    return begun;
  }

  resolved(call: LeaseCall, now: number, result: LeaseResult): void {
    call.until = now;
    call.outcome = result === null || result === false ? 'refused' : 'done';
    if (typeof result === 'boolean' || result === null) return;
    const remainingMs = result.remaining();
    call.token = result.fencingToken;
    call.reliedUntil = remainingMs > 0 ? now + remainingMs : 0;
  }

  rejected(call: LeaseCall, now: number, outcome: unknown): void {
    if (outcome === 'not-applied') call.outcome = 'failed';
    // A release that is still under way cannot end a lease that is taken or extended later.
    if (outcome === 'not-applied' || call.kind === 'release') call.until = now;
  }

  /** The tokens of the leases on which a caller may rely at this time. */
  reliedOn(now: number): ReadonlySet<number> {
    const terms = this.#calls.filter((call) => call.kind !== 'lock' && call.reliedUntil > now);
    return new Set(terms.filter((term) => sureUntilOf(term, this.#calls) > now).map(({ token }) => token));
  }

  /** `areUnrelated`: whether an exception of the guarantees applies to the tokens of two clusters. */
  violations(areUnrelated: (one: string, other: string) => boolean = () => false): readonly string[] {
    return [...new Set(this.#calls.map(({ name }) => name))].flatMap((name) => {
      const calls = this.#calls.filter((call) => call.name === name);
      return calls.flatMap((call) =>
        call.token === 0 || call.kind === 'lock'
          ? []
          : violationsOf(
              call,
              calls.filter((other) => !areUnrelated(call.clusterId ?? '', other.clusterId ?? '')),
            ),
      );
    });
  }
}

function violationsOf(term: LeaseCall, calls: readonly LeaseCall[]): readonly string[] {
  const sureUntil = sureUntilOf(term, calls);
  return calls.flatMap((other) => {
    const why = other === term ? undefined : contradiction(term, other, sureUntil);
    return why === undefined ? [] : [`${why}: ${JSON.stringify(term)} and ${JSON.stringify(other)}`];
  });
}

function sureUntilOf(term: LeaseCall, calls: readonly LeaseCall[]): number {
  const endings = calls.filter(
    ({ kind, name, id, outcome, until }) =>
      name === term.name &&
      (kind === 'force' || (kind === 'release' && id === term.id)) &&
      (outcome === 'done' || outcome === 'unknown') &&
      until >= term.from,
  );
  return Math.min(term.reliedUntil, ...endings.map(({ from }) => from));
}

/** G21 protects a lease only within its cluster, and a restored or returning cluster can extend one with an old token. */
function contradiction(term: LeaseCall, other: LeaseCall, sureUntil: number): string | undefined {
  const isOneCluster = other.clusterId === term.clusterId;
  if (isOneCluster && other.token > term.token && other.until < sureUntil) return 'a lock was granted during a lease';
  const mustBeNewest = isOneCluster || term.kind === 'tryAcquire';
  if (mustBeNewest && other.token > term.token && other.until < term.from)
    return 'a lease has a token that was superseded';
  const isTakenTwice = term.kind === 'tryAcquire' && other.kind === 'tryAcquire';
  if (other.token === term.token && (other.id !== term.id || isTakenTwice)) return 'a token was granted twice';
  const isDenied = other.outcome === 'refused' && other.kind !== 'tryAcquire' && other.id === term.id;
  return isOneCluster && isDenied && other.from > term.until && other.until < sureUntil
    ? 'a lease ended early'
    : undefined;
}
