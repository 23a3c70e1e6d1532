import { beforeAll, expect, test } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import { DamageResults } from '../consistency/damage-results.ts';
import { onClasses, onEveryByte, type PlannedDamage } from '../consistency/plan.ts';
import { makeSampleDirectories, type SampleDirectory } from '../consistency/sample-directories.ts';

/** `HOLDFAST_TEST_BYTES=all` damages every byte of the small directories, and all chosen bytes of the large ones. */
const isExhaustive = process.env['HOLDFAST_TEST_BYTES'] === 'all';
const smallBytes = 12_000;
const hour = 3_600_000;

let samples: readonly SampleDirectory[];
beforeAll(async () => {
  samples = await makeSampleDirectories();
});

const sizeOf = ({ image }: SampleDirectory): number =>
  [...image].reduce((sum, [path, bytes]) => sum + (path.startsWith('lock/') ? 0 : bytes.length), 0);

/**
 * One of this many damages is tested, a different part for each sample, and at least this many operations on each class.
 */
const [oneIn, operationsPerClass] = withRepetitions ? [29, 100] : [61, 3];

function planFor(sample: SampleDirectory, turn: number, seen: Map<string, Set<string>>): readonly PlannedDamage[] {
  if (isExhaustive) return sizeOf(sample) <= smallBytes ? onEveryByte(sample) : onClasses(sample);
  return onClasses(sample).filter(({ name, damage }, place) => {
    const operation = `${damage.kind}/${'bytes' in damage ? damage.bytes : ''}`;
    const operations = seen.get(name) ?? new Set();
    const isNew = !operations.has(operation) && operations.size < operationsPerClass;
    if (isNew) seen.set(name, operations.add(operation));
    return isNew || (place + turn) % oneIn === 0;
  });
}

test('a damaged byte of any class loses no acknowledged data, or the directory is refused (S95, S96, S98, S105)', {
  timeout: hour,
}, async () => {
  const results = new DamageResults();
  const seen = new Map<string, Set<string>>();

  for (const [turn, sample] of samples.entries()) await results.run(sample, planFor(sample, turn, seen));

  if (isExhaustive) console.log(results.report);
  expect(results.violations).toEqual([]);
  expect(results.total).toBeGreaterThan(400);
  for (const [file, names] of Object.entries(classes)) {
    for (const name of names) {
      const matches = new RegExp(`^${file}: ${name}$`);
      expect(results.count('refused', matches), `${file}: ${name}`).toBeGreaterThan(0);
    }
  }
});

const headers = ['checksum of a fragment', 'length of a fragment', 'type of a fragment'];
const batches = [...headers, 'sequence', 'count', 'operation', 'length of a key', 'key', 'length of a value'];
const sealed = (what: string): readonly string[] =>
  ['version', 'tag', 'checksum', 'body'].map((part) => `${part} of ${what}`);
const entry = ['version', 'kind', 'spare', 'tag', 'term', 'index', 'length', 'chain', 'checksum'];
const blocks = ['rows', 'filter', 'index of the rest', 'index'];

/** Classes of bytes in which some damage must be detected. Otherwise nothing checks them. */
const classes: Readonly<Record<string, readonly string[]>> = {
  'log/write-ahead log': [
    ...batches,
    ...sealed('bounds'),
    ...sealed('hard state'),
    ...entry.map((field) => `${field} of entry`),
    'payload',
    'base of the bounds',
    'last of the bounds',
    'term of hard state',
    'key of a deletion',
    'padding of a block',
  ],
  'table/write-ahead log': [
    ...batches,
    ...sealed('row'),
    ...sealed('head of the table'),
    'key of a deletion',
    'padding of a block',
  ],
  'log/MANIFEST': [...headers, 'log number', 'new file', 'size of a file'],
  'table/MANIFEST': [...headers, 'log number', 'new file', 'size of a file'],
  '(log|table)/table file': [
    ...blocks.flatMap((block) => [block, `type of ${block}`, `checksum of ${block}`]),
    'place of the index of the rest',
    'size of the index of the rest',
    'place of the index',
    'size of the index',
    'padding of the footer',
    'magic number',
  ],
  '(log|table)/CURRENT': ['text'],
  'identity.json': ['format', 'clusterId', 'nodeId', 'incarnation', 'run', 'check'].flatMap((name) => [
    name,
    `name of ${name}`,
  ]),
};
