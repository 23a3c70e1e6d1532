/** Answers in messages to clients: the name of the kind, and then one value for each field of `answerFormats`. */

import {
  type Answer,
  type AnswerFields,
  type AnswerFieldType,
  type AnswerValues,
  answerFormats,
  byAnswerKind,
  type CycleStep,
  cycleStepsMax,
  FieldError,
  type HoldTerms,
  reportedTokensMax,
  termsCells,
  termsField,
} from '../commands/index.ts';
import { MessageReader, refuse } from '../transport/codec/message-reader.ts';
import type { Value } from '../transport/index.ts';

/** The inverse is `readAnswer`. */
export function answerTuple(answer: Answer): readonly Value[] {
  const { kind } = answer;
  // Each acquire comes here, and reading fields by name would take several times as long.
  if (kind === 'granted' && answer.terms === undefined) return [kind, answer.token, answer.grantedAt];
  const { bare, steps } = formats[kind];
  if (steps.length === 0) return bare;
  const tuple: Value[] = [kind];
  for (const { name, write } of steps) {
    const value = (answer as unknown as AnswerFields)[name];
    if (value !== undefined) tuple.push(write === undefined ? value : write(value));
  }
  return tuple;
}

/** Call it within `reading`, which reports an invalid answer. */
export function readAnswer(value: Value): Answer {
  const fields = new MessageReader(value, 'answer');
  const kind = fields.oneOf('kind', kinds);
  const { constant, steps } = formats[kind];
  // Values after the known fields are ignored, except in an answer without fields.
  if (constant !== undefined) {
    fields.end();
    return constant;
  }
  const answer: Record<string, unknown> = { kind };
  for (const { name, read } of steps) {
    const value = read(fields, name);
    if (value !== undefined) answer[name] = value;
  }
  return answer as Answer;
}

const nameCharsMax = 600;
const modes = ['X', 'R', 'U', 'W', 'S'] as const;
const lockKinds = ['exclusive', 'reader-writer', 'semaphore'] as const;

interface ValueType<T> {
  readonly read: (fields: MessageReader, name: string) => T;
  /** Without it, the value is sent as it is. */
  readonly write?: (value: NonNullable<T>) => Value;
}

const count: ValueType<number> = { read: (fields, name) => fields.count(name) };
const shortText: ValueType<string> = { read: (fields, name) => fields.text(name, nameCharsMax) };

const types: { readonly [Type in AnswerFieldType]: ValueType<AnswerValues[Type]> } = {
  positive: count,
  nonNegative: count,
  time: { read: (fields, name) => fields.number(name) },
  label: shortText,
  lockName: shortText,
  text: { read: (fields, name) => fields.text(name) },
  mode: { read: (fields, name) => fields.oneOf(name, modes) },
  lockKind: { read: (fields, name) => fields.oneOf(name, lockKinds) },
  why: { read: (fields, name) => fields.oneOf(name, ['unknown', 'own'] as const) },
  tokens: { read: (fields, name) => fields.list(name, reportedTokensMax).map(readToken) },
  cycle: {
    read: (fields, name) => fields.list(name, cycleStepsMax).map(readStep),
    write: (cycle) => cycle.map(({ owner, lock }) => [owner, lock]),
  },
  terms: { read: (fields) => (fields.hasMore ? readTerms(fields.any()) : undefined), write: termsCells },
};

const kinds = answerFormats.map(({ kind }) => kind);

const formats = byAnswerKind(({ kind, fields, constant }) => ({
  bare: [kind],
  constant,
  steps: fields.map(({ name, type }) => ({ name, read: types[type].read, write: types[type].write })),
}));

/** Uses the same format as the stored rows of the lock table. */
const readTerms = (value: Value): HoldTerms => {
  try {
    return termsField(value, 'the terms of a hold');
  } catch (error) {
    if (error instanceof FieldError) return refuse(error.message);
    throw error;
  }
};

const readToken = (value: Value): number => new MessageReader([value], 'tokens').count('token');

const readStep = (value: Value): CycleStep => {
  const fields = new MessageReader(value, 'step');
  const owner = fields.optionalText('owner', nameCharsMax);
  const lock = fields.text('lock', nameCharsMax);
  fields.end();
  return { owner: owner ?? null, lock };
};
