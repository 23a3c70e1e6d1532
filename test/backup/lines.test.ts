import { describe, expect, it } from 'vitest';
import { backupLines, readBackup, restoreParts } from '../../src/backup/index.ts';
import { defaultTableLimits, type Fact, factText, type HoldFact, tokenFloor } from '../../src/commands/index.ts';
import { secretOf } from '../table/choices.ts';
import { nonceOf } from '../table/table-harness.ts';

const head = {
  level: 2,
  clusterId: nonceOf(3),
  term: 2,
  index: 9,
  time: '2026-01-01T00:00:00.000Z',
  sessionTtlMax: 10_000,
};

const counters: Fact = { kind: 'counters', tokens: 9, versions: 4, succeeds: [nonceOf(2)] };
const register = (name: string, value = 'v'): Fact => ({ kind: 'register', name, value, version: 3, token: 4 });
const limit: Fact = { kind: 'limit', name: 's', limit: 3 };
const hold: HoldFact = {
  kind: 'hold',
  name: 'x',
  token: 5,
  mode: 'X',
  permits: 1,
  limit: 0,
  owner: null,
  hasBegun: false,
  options: { metadata: 'line\nfeed', secret: secretOf(0), sticky: true },
};

const linesOf = (facts: readonly Fact[], given: object = {}): string[] => [
  ...backupLines({ ...head, ...given }, facts.map(factText)),
];

const lines = linesOf([counters, limit, register('a'), register('é 🔒'), hold]);

/** The lines with a valid end, as after a deliberate edit. */
const sealedAgain = (body: readonly string[]): readonly string[] => {
  const [first = '', ...facts] = body;
  return [...backupLines(JSON.parse(first), facts)].map((line, at) => (at === 0 ? first : line));
};

const refused = (given: readonly string[]): Promise<string> =>
  readBackup(given).then(
    () => 'accepted',
    (error: unknown) => (error instanceof RangeError ? error.message : String(error)),
  );

const withSortedKeys = (line: string): string =>
  JSON.stringify(Object.fromEntries(Object.entries(JSON.parse(line)).sort()));

it('a backup is read as it was written', async () => {
  const backup = await readBackup(lines);

  expect(backup).toMatchObject({ head, facts: [counters, limit, register('a'), register('é 🔒'), hold] });
});

describe('a damaged backup is refused with the line number:', () => {
  it.each(lines.map((_, at) => at))('truncated after %i lines', async (count) => {
    expect(await refused(lines.slice(0, count))).toMatch(new RegExp(`^line ${count + 1} of the backup is missing`));
  });

  it.each(lines.map((_, at) => at))('line %i (from 0) is missing, repeated, or has a changed character', async (at) => {
    const line = lines[at] ?? '';
    const middle = Math.floor(line.length / 2);
    const changed = `${line.slice(0, middle)}${line[middle] === 'a' ? 'b' : 'a'}${line.slice(middle + 1)}`;

    for (const wrong of [[], [line, line], [changed]]) {
      expect(await refused(lines.toSpliced(at, 1, ...wrong))).toMatch(/^line \d+ of the backup/);
    }
  });

  it.each<[string, readonly string[], RegExp]>([
    ['a newer format', [lines[0]?.replace('"format":1', '"format":2') ?? '', ...lines.slice(1)], /^line 1 .*newer/],
    ['a newer level', linesOf([counters], { level: 99 }), /^line 1 .*newer version/],
    ['another file', ['{"name":"holdfast"}'], /^line 1 .*not the first line of a backup/],
    ['no JSON', [...lines.slice(0, 2), 'nothing'], /^line 3 .*not valid JSON/],
    ['a repeated register', sealedAgain([...lines.slice(0, 5), lines[4] ?? '']), /^line 6 .*already/],
    ['a kind of a newer version', sealedAgain([...lines.slice(0, 3), '{"kind":"x"}']), /^line 4 .*does not know/],
    [
      'a key of a newer version',
      sealedAgain([...lines.slice(0, 2), '{"kind":"limit","name":"s","limit":1,"z":1}']),
      /"z"/,
    ],
    [
      'a value that is too long',
      sealedAgain([...lines.slice(0, 2), factText(register('r', 'x'.repeat(4_097)))]),
      /^line 3/,
    ],
    ['sorted keys', lines.map(withSortedKeys), /hash does not match: .* the order of its keys/],
    ['a line without end', [...lines.slice(0, 2), 'x'.repeat(100_000)], /^line 3 .*longer than/],
  ])('%s', async (_what, given, message) => {
    expect(await refused(given)).toMatch(message);
  });

  it.each([
    ['registers', { registersMax: 2 }, 7],
    ['bytes of registers', { registerBytesMax: 3 }, 6],
    ['locks', { locksMax: 1 }, 4],
    ['sticky holds', { stickyMax: 1 }, 9],
  ])('more %s than a cluster can have', async (_what, limits, line) => {
    const other: Fact = { ...hold, kind: 'hold', name: 's', token: 6, mode: 'S', limit: 3 };
    const full = linesOf([
      counters,
      limit,
      { ...limit, name: 't' },
      register('a'),
      register('b'),
      register('c'),
      hold,
      other,
    ]);
    const error = await readBackup(full, { ...defaultTableLimits, ...limits }).catch((thrown: unknown) => thrown);

    expect(error).toMatchObject({ name: 'RangeError', message: expect.stringMatching(`^line ${line} .* more than`) });
  });
});

it('a restore is split into parts of limited size, and names the old cluster as predecessor', async () => {
  const many = Array.from({ length: 2_500 }, (_, at) => register(`r${at}`));
  const backup = await readBackup(linesOf([counters, ...many]));
  const nowMs = Date.parse(head.time);
  const parts = restoreParts(backup, { restore: nonceOf(1), nowMs });

  expect(parts.map(({ part, parts: all, facts }) => [part, all, facts.length])).toEqual([
    [0, 3, 1_000],
    [1, 3, 1_000],
    [2, 3, 501],
  ]);
  expect(parts[0]?.facts[0]).toMatchObject({ kind: 'counters', succeeds: [nonceOf(3), nonceOf(2)] });
});

it('a later restore of the same backup starts above any token that an earlier one can have granted', async () => {
  const backup = await readBackup(linesOf([counters]));
  const first = (ms: number): Fact | undefined =>
    restoreParts(backup, { restore: nonceOf(1), nowMs: Date.parse(head.time) + ms })[0]?.facts[0];

  const floor = tokenFloor(Date.parse(head.time));
  expect(first(-60_000)).toMatchObject({ tokens: floor - 60 * 2 ** 20, versions: floor - 60 * 2 ** 20 });
  expect(first(125)).toMatchObject({ tokens: floor + 2 ** 17, versions: floor + 2 ** 17 });
  expect(first(60_000)).toMatchObject({ tokens: floor + 60 * 2 ** 20, versions: floor + 60 * 2 ** 20 });
});

it('a restore starts above tokens that an administrator has raised', async () => {
  const backup = await readBackup(
    linesOf([{ ...counters, kind: 'counters', tokens: 2 ** 50, versions: 4, succeeds: [] }]),
  );
  const nowMs = Date.parse(head.time) + 1_000;

  expect(restoreParts(backup, { restore: nonceOf(1), nowMs })[0]?.facts[0]).toMatchObject({
    tokens: 2 ** 50 + 2 ** 20,
  });
});

it.each([
  ['its time is centuries ago', '0202-04-01T00:00:00.000Z', {}],
  ['its tokens are nearly used up', head.time, { tokens: Number.MAX_SAFE_INTEGER }],
  ['its versions are nearly used up', head.time, { versions: Number.MAX_SAFE_INTEGER }],
])('a restore is refused if the counters would overflow because %s', (_, time, raised) => {
  const backup = { head: { ...head, time }, facts: [{ ...counters, ...raised }] };
  const restore = () => restoreParts(backup, { restore: nonceOf(1), nowMs: Date.parse(head.time) + 1_000 });

  expect(restore).toThrow(RangeError);
  expect(restore).toThrow(/^line 2 of the backup: its counters/);
});
