import { expect, it } from 'vitest';
import { z } from 'zod';
import { decode, schemaOf } from '../../src/gateway/index.ts';

interface Answer {
  readonly note?: string;
  readonly rows: readonly (
    | { readonly kind: 'a'; readonly by?: number }
    | { readonly kind: 'b'; readonly by?: number }
  )[];
}

const by = z.number().optional();
const a = z.object({ kind: z.literal('a'), by });
const b = z.object({ kind: z.literal('b'), by });
const whole = z.object({ note: z.string().optional(), rows: z.array(z.union([a, b])) });

it('only a schema that keeps every field of its type compiles', () => {
  const answer: Answer = { note: 'n', rows: [{ kind: 'b', by: 1 }] };
  const ofAnswer = schemaOf<Answer>();
  const withoutNote = whole.omit({ note: true });
  const withoutBy = whole.extend({ rows: z.array(z.union([a, b.omit({ by: true })])) });

  expect(decode(ofAnswer(whole), answer)).toEqual(answer);
  // @ts-expect-error: it lacks an optional field.
  expect(decode(ofAnswer(withoutNote), answer)).not.toEqual(answer);
  // @ts-expect-error: it lacks a nested field of one kind.
  expect(decode(ofAnswer(withoutBy), answer)).not.toEqual(answer);
});
