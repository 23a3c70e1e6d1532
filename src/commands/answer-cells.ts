/** Answers in stored rows: the number of the kind, and then the fields of `answer-formats.ts` in one flat list. */

import {
  type AnswerFields,
  type AnswerFieldType,
  type AnswerFormat,
  type AnswerValues,
  answerFormats,
  byAnswerKind,
} from './answer-formats.ts';
import type { Answer } from './answers.ts';
import { type Codec, nullable, record, repeated } from './codec.ts';
import type { CycleStep, HoldTerms } from './command.ts';
import * as field from './fields.ts';
import { FieldError, type RowCell } from './fields.ts';
import { optionsCodec } from './hold-options.ts';
import { cycleStepsMax, reportedTokensMax } from './limits.ts';
import { kindField, modeField } from './modes.ts';

/** Encodes an answer for a stored row. The inverse is `answerField`. */
export function answerCells(answer: Answer): readonly RowCell[] {
  const { kind } = answer;
  // Nearly all stored answers are such grants, and reading fields by name would take several times as long.
  if (kind === 'granted' && answer.terms === undefined) return [grantedNumber, answer.token, answer.grantedAt];
  const { number, longNumber, bare, steps } = encodings[kind];
  if (steps.length === 0) return bare;
  const cells: RowCell[] = [longNumber ?? number];
  for (const { name, spread } of steps) {
    const value = (answer as unknown as AnswerFields)[name];
    if (value === undefined) cells[0] = number;
    else if (spread === undefined) cells.push(value);
    else cells.push(...spread(value));
  }
  return cells;
}

export const answerField: field.Field<Answer> = (value, what) => {
  const cells = field.tuple(value, what);
  const decode = decoders.get(cells[0]);
  if (decode === undefined) {
    throw new FieldError(`${what} is of kind ${field.shown(cells[0])}, which is not a kind of answer`);
  }
  return decode(cells, what);
};

/** The terms of a hold that was taken over. */
export const termsCodec: Codec<HoldTerms> = record<HoldTerms>({
  mode: modeField,
  permits: field.permits,
  owner: nullable(field.owner),
  options: optionsCodec,
});

const cycleCodec = repeated(
  record<CycleStep>({ owner: field.orNull(field.owner), lock: field.lockName }),
  1,
  cycleStepsMax,
);

/** `count` is the number of all holds, of which only the first have their token in the answer. */
function tokensField(tokens: readonly unknown[], what: string, count: number): readonly number[] {
  if (tokens.length !== Math.min(count, reportedTokensMax)) {
    throw new FieldError(`${what} are ${tokens.length} for ${count} holds, expected up to ${reportedTokensMax}`);
  }
  return tokens.map((token) => field.positive(token, 'a token'));
}

/** A value takes one cell as it is, unless its type has `spread`. It then takes all remaining cells. */
type CellType<Value> =
  | { readonly read: field.Field<Value>; readonly spread?: undefined }
  | {
      /** `before` is the cell of the previous field, which has been validated. */
      readonly read: (rest: readonly unknown[], what: string, before: unknown) => Value;
      readonly spread: (value: NonNullable<Value>) => readonly RowCell[];
    };

const spreadOf = <Value>(codec: Codec<Value>): CellType<Value> => ({
  read: (rest: readonly unknown[], what: string) => codec.parse(rest, what),
  spread: (value) => codec.flatCells(value),
});

const types: { readonly [Type in AnswerFieldType]: CellType<AnswerValues[Type]> } = {
  positive: { read: field.positive },
  nonNegative: { read: field.nonNegative },
  time: { read: field.nonNegative },
  label: { read: field.label },
  lockName: { read: field.lockName },
  text: { read: field.label },
  mode: { read: modeField },
  lockKind: { read: kindField },
  why: { read: field.oneOf('unknown', 'own') },
  tokens: { read: (rest, what, count) => tokensField(rest, what, Number(count)), spread: (tokens) => tokens },
  cycle: spreadOf(cycleCodec),
  terms: spreadOf(termsCodec),
};

const encodings = byAnswerKind(({ number, longNumber, fields }) => ({
  number,
  longNumber,
  bare: [number],
  steps: number === 0 ? [] : fields.map(({ name, type }) => ({ name, spread: types[type].spread })),
}));

const grantedNumber = encodings.granted.number;

type Decoder = (cells: readonly unknown[], what: string) => Answer;

function decoderOf({ kind, constant }: AnswerFormat, fields: AnswerFormat['fields']): Decoder {
  const steps = fields.map(({ name, type }, at) => ({ name, what: `its ${name}`, at: at + 1, type: types[type] }));
  const hasRest = steps.some(({ type }) => type.spread !== undefined);
  return (cells, what) => {
    if (!hasRest) field.tupleOf(cells, what, 1 + steps.length);
    if (constant !== undefined) return constant;
    const answer: Record<string, unknown> = { kind };
    for (const { name, what, at, type } of steps) {
      answer[name] =
        type.spread === undefined ? type.read(cells[at], what) : type.read(cells.slice(at), what, cells[at - 1]);
    }
    return answer as Answer;
  };
}

const decoders: ReadonlyMap<unknown, Decoder> = new Map(
  answerFormats.flatMap((format): (readonly [number, Decoder])[] => {
    const { number, longNumber, fields } = format;
    if (number === 0) return [];
    if (longNumber === undefined) return [[number, decoderOf(format, fields)]];
    return [
      [number, decoderOf(format, fields.slice(0, -1))],
      [longNumber, decoderOf(format, fields)],
    ];
  }),
);
