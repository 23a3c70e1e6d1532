import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { readJournal } from '../../../bench/journal.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { runToEnd } from '../../support/subprocess.ts';
import { needsLinux } from '../../systems.ts';

const program = fileURLToPath(new URL('../../../bench/main.ts', import.meta.url));

it('the benchmark of crowds has a ratio for each of its parts', async () => {
  needsLinux('/proc');
  using folder = temporaryDirectory();
  const out = join(folder.path, 'samples.jsonl');
  const short = ['--scale', '0.01', '--rounds', '1', '--warm-rounds', '0'];

  const { code } = await runToEnd([program, 'crowds', ...short, '--out', out]);

  const parts = readJournal(out).flatMap((line) =>
    line.line === 'figure' && line.figure === 'ratio' && line.median > 0 ? [line.part] : [],
  );
  expect([code, [...new Set(parts)]]).toEqual([0, ['flight', 'timeout', 'list', 'owners', 'sessions']]);
});
