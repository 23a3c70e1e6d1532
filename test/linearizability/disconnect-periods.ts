import type { History, Nemesis, Operation } from './history.ts';

/** A time in which a free lock may wait for a disconnected process. Without `until`, it lasts to the end of the history. */
export interface DisconnectPeriod {
  readonly from: bigint;
  readonly until: bigint | undefined;
}

/** A second each for the waiter's turn, for a roll call with a silent member, and for a change of the leader. */
const aftermathNs = 3_000_000_000n;

/** Faults whose end has a name of its own. */
const remedies: Readonly<Record<string, readonly string[]>> = {
  cut: ['heal'],
  isolate: ['heal'],
  pause: ['resume', 'restart'],
};

/** Each period begins with a fault, and ends shortly after the cluster has decided a request that was made after its end. */
export function disconnectPeriodsOf({ nemeses, operations }: History): readonly DisconnectPeriod[] {
  const decided = operations.filter(isDecidedRequest);
  return nemeses.map((fault) => {
    const end = endOf(fault, nemeses);
    const outcome = end === undefined ? undefined : decided.find(({ invokedAt }) => invokedAt >= end)?.outcome;
    return { from: fault.at, until: outcome?.kind === 'ok' ? outcome.at + aftermathNs : undefined };
  });
}

/** A process that stays dead disconnects nobody else, and neither does a disk that stays slow. A restart begins another period. */
function endOf(fault: Nemesis, all: readonly Nemesis[]): bigint | undefined {
  if (fault.phase === 'stop' || fault.f === 'kill' || fault.f === 'slow-disk') return fault.at;
  const ends = ({ f, node }: Nemesis): boolean =>
    (f === fault.f || remedies[fault.f]?.includes(f) === true) && (f === 'heal' || node === fault.node);
  return all.find((later) => later.at >= fault.at && later.phase === 'stop' && ends(later))?.at;
}

function isDecidedRequest({ outcome }: Operation): boolean {
  if (outcome.kind !== 'ok' || !('granted' in outcome.result)) return false;
  return outcome.result.granted || outcome.result.reason === 'held';
}
