import { type Codec, cell, checked, record, repeated } from './codec.ts';
import { type Fact, factField, factText } from './fact.ts';
import * as field from './fields.ts';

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

type PartContent = Omit<RestorePart, 'kind'>;

/** A part in a command or in the request of an administrator. Each fact is a text. */
export const restorePartCodec: Codec<PartContent> = checked(
  record<PartContent>({
    restore: field.nonce,
    part: field.nonNegative,
    parts: field.positive,
    facts: repeated(cell(factField, factText)),
  }),
  faultOfPart,
);

function faultOfPart({ part, parts, facts }: PartContent): string | undefined {
  if (part >= parts) return `it is part ${part} of ${parts}, counted from 0`;
  const isMisplaced = facts.some(({ kind }, at) => (kind === 'counters') !== (part === 0 && at === 0));
  return isMisplaced || (part === 0 && facts.length === 0)
    ? 'the counters are not the first fact of the first part alone'
    : undefined;
}
