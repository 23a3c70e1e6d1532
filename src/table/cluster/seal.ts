import { clusterIdsField, FieldError, field } from '../../commands/index.ts';
import type { RowTuple } from '../row-format/changed-rows.ts';

/**
 * `none`: the cluster was never sealed. `sealed`: it waits for a restore, and opens no session. `restoring`: some parts
 * of a restore are missing. `restored`: all are there, and it is still sealed. `open`: it was unsealed for good.
 */
export type SealPhase = (typeof phases)[number];

const phases = ['none', 'sealed', 'restoring', 'restored', 'open'] as const;

/** Whether the cluster is sealed, and how far a restore has come. */
export interface Seal {
  phase: SealPhase;
  /** The id of the latest restore; empty before the first. */
  restore: string;
  /** How many parts of it were applied, of how many. */
  part: number;
  parts: number;
  /** Why the latest restore was refused, in words. */
  refusal: string | null;
  /** The ids of the clusters that this one succeeds, the latest first. */
  succeeds: readonly string[];
  /** Whether the next checkpoint must write it. */
  isChanged: boolean;
}

export const noSeal = (): Seal => ({
  phase: 'none',
  restore: '',
  part: 0,
  parts: 0,
  refusal: null,
  succeeds: [],
  isChanged: false,
});

const sealLetter = 'r';

/** A cluster that was never sealed has no such row. */
export const sealRow = ({ phase, restore, part, parts, refusal, succeeds }: Seal): RowTuple => ({
  key: sealLetter,
  value: [phase, restore, part, parts, refusal, [...succeeds]],
});

/** Restores the row of `sealRow`. */
export function restoreSeal(seal: Seal, value: unknown): void {
  const [phase, restore, part, parts, refusal, succeeds] = field.tupleOf(value, 'it', 6);
  const known = phases.find((each) => each === phase);
  if (known === undefined || known === 'none') {
    throw new FieldError(`its phase is ${field.shown(phase)}, expected one of a sealed cluster`);
  }
  if (refusal !== null && typeof refusal !== 'string') throw new FieldError('its refusal is not a string');
  seal.phase = known;
  seal.restore = restore === '' ? '' : field.nonce(restore, 'its restore');
  seal.part = field.nonNegative(part, 'its part');
  seal.parts = field.nonNegative(parts, 'its parts');
  seal.refusal = refusal;
  seal.succeeds = clusterIdsField(succeeds, 'its predecessors');
}
