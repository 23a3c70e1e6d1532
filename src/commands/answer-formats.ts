/**
 * The fields of each kind of answer. Both encodings follow from this table: stored rows (`answer-cells.ts`) and messages
 * to clients (`src/protocol/answer-tuple.ts`). They know only the types of fields, and have one shortcut for a plain grant.
 */

import type { Answer } from './answers.ts';
import * as answers from './answers.ts';
import type { CycleStep, HoldTerms } from './command.ts';
import type { LockKind, Mode } from './lock-mode.ts';

/** The types of fields, and their values. The last three have a variable length, so they come last in an answer. */
export interface AnswerValues {
  readonly positive: number;
  readonly nonNegative: number;
  readonly time: number;
  readonly label: string;
  readonly lockName: string;
  readonly text: string;
  readonly mode: Mode;
  readonly lockKind: LockKind;
  readonly why: 'unknown' | 'own';
  readonly tokens: readonly number[];
  readonly cycle: readonly CycleStep[];
  readonly terms: HoldTerms | undefined;
}

export type AnswerFieldType = keyof AnswerValues;

/** The types that are read as a `Value`. */
type TypeOf<Value> = { [Type in AnswerFieldType]: AnswerValues[Type] extends Value ? Type : never }[AnswerFieldType];

interface Declaration<Of extends Answer> {
  /** The first cell of the stored answer. It is in checkpoints, so it must not change. 0: never stored. */
  readonly number: number;
  /** The number instead, if the answer has its optional last field. */
  readonly longNumber?: number;
  /** The feature level that introduced it. */
  readonly level: number;
  /** The fields in the order in which they are encoded, or the answer itself if it has none. */
  readonly fields: [keyof Of] extends ['kind']
    ? Answer
    : { readonly [Name in Exclude<keyof Of, 'kind'>]: TypeOf<Of[Name]> };
}

const declarations: { readonly [Of in Answer as Of['kind']]: Declaration<Of> } = {
  queued: { number: 1, level: 1, fields: answers.queued },
  granted: { number: 2, longNumber: 20, level: 1, fields: { token: 'positive', grantedAt: 'time', terms: 'terms' } },
  busy: { number: 3, level: 1, fields: answers.busy },
  cancelled: { number: 4, level: 1, fields: answers.cancelled },
  'already-granted': { number: 5, level: 1, fields: { token: 'positive' } },
  released: { number: 6, level: 1, fields: answers.released },
  'not-held': { number: 7, level: 1, fields: answers.notHeld },
  stale: { number: 8, level: 1, fields: answers.stale },
  mismatch: { number: 9, level: 1, fields: answers.mismatch },
  'session-expired': { number: 10, level: 1, fields: answers.sessionExpired },
  'limit-exceeded': { number: 11, level: 1, fields: { limit: 'label', max: 'nonNegative' } },
  'wrong-mode': { number: 12, level: 1, fields: { mode: 'mode' } },
  'kind-mismatch': { number: 13, level: 1, fields: { name: 'lockName', is: 'lockKind' } },
  'semaphore-limit': { number: 14, level: 1, fields: { name: 'lockName', limit: 'positive' } },
  downgraded: { number: 15, level: 1, fields: answers.downgraded },
  'limit-changed': { number: 16, level: 1, fields: answers.limitChanged },
  deadlock: { number: 17, level: 1, fields: { cycle: 'cycle' } },
  'queue-full': { number: 18, level: 1, fields: { name: 'lockName', max: 'nonNegative' } },
  begun: { number: 19, level: 1, fields: answers.begun },
  'force-released': { number: 25, level: 1, fields: { count: 'positive', tokens: 'tokens' } },
  'session-closed': { number: 26, level: 1, fields: answers.sessionClosed },
  'not-closed': { number: 27, level: 1, fields: { why: 'why' } },
  'revoke-requested': { number: 28, level: 1, fields: { count: 'positive', tokens: 'tokens' } },
  proclaimed: { number: 35, level: 1, fields: answers.proclaimed },
  fenced: { number: 45, level: 1, fields: { highest: 'nonNegative' } },
  written: { number: 46, level: 1, fields: { version: 'nonNegative' } },
  'version-mismatch': { number: 47, level: 1, fields: { version: 'nonNegative' } },
  published: { number: 50, level: 5, fields: { keepMs: 'nonNegative' } },
  extended: { number: 60, level: 6, fields: answers.extended },
  unbounded: { number: 61, level: 6, fields: answers.unbounded },
  leased: { number: 62, level: 6, fields: { token: 'positive', extensions: 'nonNegative' } },
  confirmed: { number: 0, level: 7, fields: answers.confirmed },
  denied: { number: 0, level: 2, fields: { text: 'text' } },
};

/** A line of the table, in the form that encoders and decoders walk through. */
export interface AnswerFormat {
  readonly kind: Answer['kind'];
  readonly number: number;
  readonly longNumber: number | undefined;
  readonly level: number;
  readonly fields: readonly { readonly name: string; readonly type: AnswerFieldType }[];
  /** The only answer of a kind without fields. */
  readonly constant: Answer | undefined;
}

export const answerFormats: readonly AnswerFormat[] = Object.entries(declarations).map(
  ([kind, { number, longNumber, level, fields }]) => ({
    kind: kind as Answer['kind'],
    number,
    longNumber,
    level,
    fields: 'kind' in fields ? [] : Object.entries(fields).map(([name, type]) => ({ name, type })),
    constant: 'kind' in fields ? fields : undefined,
  }),
);

/** Prepares an encoder or decoder for each kind, so that no call has to interpret the table. */
export const byAnswerKind = <T>(prepare: (format: AnswerFormat) => T): Readonly<Record<Answer['kind'], T>> =>
  Object.fromEntries(answerFormats.map((format) => [format.kind, prepare(format)])) as Record<Answer['kind'], T>;

/** An answer with its fields by name. The type of the table ensures that each has a value of its declared type. */
export type AnswerFields = Readonly<Record<string, never>>;
