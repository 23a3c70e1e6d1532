/** Answers in messages to clients: the name of the kind, and then one value for each field of `answerFormats`. */

import { type Cell, type Codec, nested, type Part, record, repeated, trailing } from '../commands/codec.ts';
import {
  type Answer,
  type AnswerFieldType,
  type AnswerValues,
  answerFormats,
  byAnswerKind,
  type CycleStep,
  cycleStepsMax,
  field,
  kindField,
  modeField,
  reportedTokensMax,
  termsCodec,
} from '../commands/index.ts';
import { count, finite, oneOf, shortText, text, tuples } from '../transport/codec/message-fields.ts';

/** The inverse is `readAnswer`. */
export function answerTuple(answer: Answer): readonly Cell[] {
  const { kind } = answer;
  // Each acquire comes here, and reading fields by name would take several times as long.
  if (kind === 'granted' && answer.terms === undefined) return [kind, answer.token, answer.grantedAt];
  const { constant, bare, codec } = formats[kind];
  return constant === undefined ? [kind, ...codec.cells(answer)] : bare;
}

/** Values after the known fields are ignored, except in an answer without fields. */
export const readAnswer: field.Field<Answer> = (value, what) => {
  const cells = field.tuple(value, what);
  const { constant, codec } = formats[answerKind(cells[0], 'the kind of its answer')];
  if (constant === undefined) return codec.read({ cells, at: 1 }, what);
  field.tupleOf(cells, what, 1);
  return constant;
};

const types: { readonly [Type in AnswerFieldType]: Part<AnswerValues[Type]> } = {
  positive: count,
  nonNegative: count,
  time: finite,
  label: shortText,
  lockName: shortText,
  text: text(),
  mode: modeField,
  lockKind: kindField,
  why: oneOf(['unknown', 'own']),
  tokens: nested(repeated(count, 0, reportedTokensMax)),
  cycle: tuples(record<CycleStep>({ owner: field.orNull(shortText), lock: shortText }), cycleStepsMax),
  terms: trailing(nested(termsCodec)),
};

const answerKind = oneOf(answerFormats.map(({ kind }) => kind));

const formats = byAnswerKind(({ kind, fields, constant }) => {
  // The type of `answerFormats` ensures that these are the fields of the kind.
  const parts = Object.fromEntries(fields.map(({ name, type }) => [name, types[type]]));
  return { constant, bare: [kind], codec: record<object>(parts, kind) as Codec<Answer> };
});
