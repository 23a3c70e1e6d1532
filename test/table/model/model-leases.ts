import type { Answer, ExtendHold, LeaseRequest, TableLimits, TakeLease } from '../../../src/commands/index.ts';
import type { ModelClaim, ModelClaims } from './model-claims.ts';

export function extendHold(model: ModelClaims, { session, name, token, ms }: ExtendHold): Answer {
  const hold = model.held({ id: session }, name, token);
  if (hold === undefined) return { kind: 'not-held' };
  if (hold.options?.holdMsMax === undefined) return { kind: 'unbounded' };
  extend(hold, ms);
  return { kind: 'extended' };
}

export function answerToLease(model: ModelClaims, limits: TableLimits, request: LeaseRequest): Answer {
  if (request.kind === 'take-lease') return take(model, limits, request);
  const { name, id } = request;
  const lease = model.holdersOf(name).find(({ leaseId }) => leaseId === id);
  if (lease?.token === undefined) return { kind: 'not-held' };
  const { token } = lease;
  if (request.kind === 'extend-lease') {
    if (request.ttlMs > 0) extend(lease, withMargin(request.ttlMs));
    return { kind: 'leased', token, extensions: lease.extensions?.length ?? 0 };
  }
  if (token !== request.token) return { kind: 'not-held' };
  const extensions = lease.extensions?.length ?? 0;
  if (extensions !== request.extensions) return { kind: 'leased', token, extensions };
  model.leave(lease, { kind: 'released', name, session: 0, token });
  return { kind: 'released' };
}

/** A lease that has no token yet. */
export const leaseClaim = (name: string, leaseId: string, holdMsMax: number, since: number): ModelClaim => ({
  name,
  mode: 'X',
  permits: 1,
  limit: 0,
  session: 0,
  sequence: 1,
  token: undefined,
  upgrades: undefined,
  owner: undefined,
  entries: 1,
  options: { holdMsMax },
  hasBegun: true,
  since,
  leaseId,
});

function take(model: ModelClaims, { locksMax, leasesMax }: TableLimits, { name, id, ttlMs }: TakeLease): Answer {
  const is = model.kindAt(name);
  if (is !== undefined && is !== 'exclusive') return { kind: 'kind-mismatch', name, is };
  const lease = leaseClaim(name, id, withMargin(ttlMs), model.time);
  if (model.mustWait([lease], false)) return { kind: 'busy' };
  if (is === undefined && model.known.size >= locksMax)
    return { kind: 'limit-exceeded', limit: 'locks', max: locksMax };
  const leases = model.claims.filter(({ leaseId }) => leaseId !== undefined);
  if (leases.length >= leasesMax) return { kind: 'limit-exceeded', limit: 'leases', max: leasesMax };
  model.claims.push(lease);
  model.grant([lease]);
  return { kind: 'leased', token: model.tokens, extensions: 0 };
}

function extend(hold: ModelClaim, ms: number): void {
  hold.hasBegun = true;
  hold.extensions = [...(hold.extensions ?? []), { ms }];
}

const withMargin = (ttlMs: number): number => Math.ceil((ttlMs * 9) / 8) + 200;
