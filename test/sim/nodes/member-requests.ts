import type { AdminOutcome } from '../../../src/gateway/index.ts';
import type { Change } from './member-effects.ts';
import type { NodeSimulation } from './node-simulation.ts';

interface Recipient {
  /** The node that gets the request. */
  readonly at: string;
  readonly done?: (outcome: AdminOutcome) => void;
}

const confirmations: Readonly<Record<Exclude<Change['kind'], 'add'>, string>> = {
  remove: 'removed members',
  resize: 'resizes',
  policy: 'policies',
  leave: 'departures',
  replace: 'confirmed replacements',
};

/** Asks a node for a change of members, and checks a confirmation. */
export function requestChange(simulation: NodeSimulation, change: Change, { at, done }: Recipient): void {
  const checkConfirmation = simulation.memberChecker.requested(change);
  const answered = (outcome: AdminOutcome): void => {
    simulation.trace(at, outcome.ok ? 'confirms' : `refuses with ${outcome.failure.code}`, change);
    if (outcome.ok) {
      simulation.count(change.kind === 'add' ? `added ${change.role}s` : confirmations[change.kind]);
      simulation.checkAfterTurn(checkConfirmation);
    }
    done?.(outcome);
  };
  if (change.kind !== 'policy') simulation.count('requests for a change of members');
  simulation.trace(at, 'is asked', change);
  simulation.cluster.runtime(at).administer(change, answered);
}
