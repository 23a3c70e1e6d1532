import { type Fact, factField, factText } from './fact.ts';
import * as field from './fields.ts';
import { FieldError } from './fields.ts';

/**
 * Seals a cluster that has never had a session: no session opens until `Unseal`. Both the counter of tokens and that of
 * versions are raised above `above`. Ignored for any other cluster. Needs level 2.
 */
export interface Seal {
  readonly kind: 'seal';
  readonly above: number;
}

/** Opens a sealed cluster for good. Ignored while a restore is incomplete. Needs level 2. */
export interface Unseal {
  readonly kind: 'unseal';
  /** The restore that has ended with this. Ignored if another one has begun since. */
  readonly restore?: string | undefined;
}

/**
 * One part of a restore into a sealed cluster. The first part begins the restore and removes what an earlier one has
 * left. A repeated part is ignored, and so is one that does not come next. Needs level 2.
 */
export interface RestorePart {
  readonly kind: 'restore';
  /** Identifies the restore: 128 random bits in hex. */
  readonly restore: string;
  /** The number of the part, from 0. */
  readonly part: number;
  /** The number of all parts. */
  readonly parts: number;
  /** The first fact of the first part has the counters. */
  readonly facts: readonly Fact[];
}

/** The cells of a part: its numbers, and each fact as a text. */
export const partCells = ({ restore, part, parts, facts }: Omit<RestorePart, 'kind'>): readonly (string | number)[] => [
  restore,
  part,
  parts,
  ...facts.map(factText),
];

/** The inverse of `partCells`. */
export function partField(cells: readonly unknown[]): RestorePart {
  const [restore, part, parts, ...texts] = cells;
  const read: RestorePart = {
    kind: 'restore',
    restore: field.nonce(restore, 'the id of the restore'),
    part: field.nonNegative(part, 'the number of the part'),
    parts: field.positive(parts, 'the number of all parts'),
    facts: texts.map((text) => factField(text, 'a fact')),
  };
  if (read.part >= read.parts) throw new FieldError(`it is part ${read.part} of ${read.parts}, counted from 0`);
  const wrong = read.facts.findIndex(({ kind }, at) => (kind === 'counters') !== (read.part === 0 && at === 0));
  if (wrong >= 0 || (read.part === 0 && read.facts.length === 0)) {
    throw new FieldError('the counters are not the first fact of the first part alone');
  }
  return read;
}
