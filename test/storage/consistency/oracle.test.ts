import { beforeAll, describe, expect, test } from 'vitest';
import { damaged } from './damage.ts';
import type { Image } from './image.ts';
import { makeSampleDirectories, type SampleDirectory } from './sample-directories.ts';
import type { ExpectedStates, LogState } from './store-recorder.ts';
import { checkDirectory } from './verdict.ts';

/** An undamaged directory. Each test changes the expected states. */
let sample: SampleDirectory;
beforeAll(async () => {
  const [one] = await makeSampleDirectories(['a single voter, stopped']);
  if (one === undefined) throw new Error('no sample directory');
  sample = one;
});

const whatOf = async (image: Image, expected: ExpectedStates): Promise<string> => {
  const verdict = await checkDirectory(image, { image, expected });
  return verdict.kind === 'violation' ? verdict.what : verdict.kind;
};

/** The expected states with a change in the newest state of the log. */
function promising(change: (state: LogState) => Partial<LogState>): ExpectedStates {
  const { expected } = sample;
  const newest = expected.logs.at(-1);
  if (newest === undefined) throw new Error('no state');
  return { ...expected, logs: [...expected.logs.slice(0, -1), { ...newest, ...change(newest) }] };
}

describe('the check of damaged directories', () => {
  test('accepts an undamaged one', async () => {
    expect(await whatOf(sample.image, sample.expected)).toBe('whole');
  });

  test('detects an empty node with an old identity', async () => {
    const blank = new Map([['identity.json', sample.blankIdentity]]);

    expect(await whatOf(blank, sample.expected)).toMatch(/an empty node/);
  });

  test('detects an entry that is missing, altered or of another term', async () => {
    const altered = promising(({ entries }) => ({
      entries: entries.map((entry) => ({ ...entry, payload: entry.payload.map((byte) => byte ^ 1) })),
    }));
    const longer = promising(({ entries }) => ({ entries: [...entries, ...entries.slice(-1)] }));
    const newer = promising(({ entries }) => ({ entries: entries.map((entry) => ({ ...entry, term: 2 })) }));

    for (const expected of [altered, longer, newer]) {
      expect(await whatOf(sample.image, expected)).toMatch(/a log that never was/);
    }
  });

  test('detects a vote and a term that are older than acknowledged', async () => {
    const { acknowledged } = sample.expected;
    const voted = promising(() => ({ hardState: { term: 1, votedFor: 'b/1' } }));
    const next = {
      ...voted,
      logs: [...sample.expected.logs, ...voted.logs.slice(-1)],
      acknowledged: acknowledged + 1,
    };

    expect(await whatOf(sample.image, { ...next, floor: 0 })).toMatch(/a vote or term is gone/);
    expect(await whatOf(sample.image, { ...next, floor: next.acknowledged })).toMatch(/the watermark vouches for/);
  });

  test('detects rows that were never in a checkpoint', async () => {
    const { expected } = sample;
    const tables = expected.tables.map((table) => ({ ...table, rows: { ...table.rows, a: 'other' } }));

    expect(await whatOf(sample.image, { ...expected, tables })).toMatch(/rows that never were/);
  });

  test('detects an older copy of the whole directory, which no store can (S104)', async () => {
    const old = new Map(sample.earlier);

    expect(await whatOf(old, sample.expected)).toMatch(/the watermark vouches for/);
  });

  test('reports a refusal with its reason', async () => {
    const image = damaged(sample.image, { kind: 'drop', path: 'log' }, sample);

    const verdict = await checkDirectory(image, { image, expected: sample.expected });

    expect(verdict).toMatchObject({ kind: 'refused', reason: expect.stringContaining('log is missing') });
  });
});
