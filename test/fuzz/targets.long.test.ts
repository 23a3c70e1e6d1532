import { expect, it } from 'vitest';
import { targetCalled, targetNames } from './targets.ts';

const parsers = targetNames.flatMap((target) =>
  Object.entries(targetCalled(target).parsers).map(([name, parser]) => ({ target, name, parser })),
);

it.each(parsers)('the fuzzer begins with valid inputs: $target, $name', async ({ parser }) => {
  const answers = new Set<boolean>();
  for (const seed of parser.seeds()) answers.add(await parser.accepts(Buffer.from(seed)));

  expect([...answers]).toEqual([true]);
});
