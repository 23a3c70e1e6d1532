import type { Command, RestorePart } from '../../commands/index.ts';
import type { Failure, SealRequest } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';

/** What a request needs next: a command, or nothing because it is complete, or it cannot be executed. */
export type Step = Command | Failure | undefined;

export const isFailure = (step: Step): step is Failure => step !== undefined && 'code' in step;

/** The next step of a request that seals a cluster, unseals it or restores it. `above`: see `Seal`. */
export function sealStep(request: SealRequest | { readonly kind: 'seal' }, table: Table, above: () => number): Step {
  const { phase, restore } = table.seal;
  const seal: Step = phase === 'none' && !table.hasHadSessions ? { kind: 'seal', above: above() } : undefined;
  switch (request.kind) {
    case 'seal':
      return seal;
    case 'unseal':
      if (request.restore !== undefined && request.restore !== restore) return interrupted;
      // A cluster that is about to be sealed must be sealed first, or it would be after this request.
      if (phase === 'none' || phase === 'open') return seal;
      return phase === 'restoring' ? incomplete : { kind: 'unseal', restore: request.restore };
    case 'restore':
      return restoreStep(request, table, above);
    default:
      return request satisfies never;
  }
}

function restoreStep(part: RestorePart, table: Table, above: () => number): Step {
  const { phase, restore, refusal, part: applied, parts } = table.seal;
  const isSame = restore === part.restore;
  if (isSame && refusal !== null) return { code: 'INVALID_ARGUMENT', text: `the backup was refused: ${refusal}` };
  if (isSame && applied > part.part) return undefined;
  if (phase === 'open') return { code: 'INVALID_ARGUMENT', text: `this cluster is open already: ${startNew}` };
  if (phase === 'none' && table.hasHadSessions) {
    return { code: 'INVALID_ARGUMENT', text: `this cluster has granted locks already: ${startNew}` };
  }
  if (phase === 'none') return { kind: 'seal', above: above() };
  if (!isSame && part.part === 0) return part;
  return isSame && applied === part.part && parts === part.parts ? part : interrupted;
}

const startNew = 'restore into a new one, whose nodes were started with --sealed and empty data directories';

const incomplete: Failure = {
  code: 'NOT_READY',
  text: 'a restore is incomplete: run "holdfast restore" again, and the cluster opens at its end',
};

const interrupted: Failure = { code: 'NOT_READY', text: 'another restore has begun since, so this one has ended' };
