import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { readJournal } from '../../../bench/journal.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { runToEnd } from '../../support/subprocess.ts';
import { needsLinux } from '../../systems.ts';

const program = fileURLToPath(new URL('../../../bench/main.ts', import.meta.url));

it('the benchmark of the features compares the rows of each interface with a plain pair, at two sizes', async () => {
  needsLinux('the benchmark');
  using folder = temporaryDirectory();
  const out = join(folder.path, 'samples.jsonl');

  const { code, stdout } = await runToEnd([program, 'features', '--quick', '--out', out]);

  expect(code).toBe(0);
  expect(stdout).toMatch(/a lease and its release: plain pairs( +\| +[\d.]*[1-9][\d.]*){3}/);
  const multiples = readJournal(out).flatMap((line) =>
    line.line === 'figure' && line.figure === 'plain pairs' ? [line] : [],
  );
  const sizesOf = (subject: string): number =>
    new Set(multiples.filter((each) => each.subject === subject).map(({ part }) => part)).size;
  const subjects = ['client', 'node', 'thread', 'express', 'fastify', 'fetch', 'nestjs', 'cron', 'sidecar', 'command'];
  expect(subjects.filter((subject) => sizesOf(subject) !== 2)).toEqual([]);
});
