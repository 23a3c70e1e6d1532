import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import type { JournalLine } from '../../bench/journal.ts';
import { temporaryDirectory } from '../support/directory.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const run = promisify(execFile);
const folder = temporaryDirectory({ removedBy: afterAll }).path;

describe('the benchmark', () => {
  it('turns a change on and off, and compares both', async () => {
    const short = [
      '--window-ms',
      '1600',
      '--warm-ms',
      '10',
      '--warm-pairs',
      '10',
      '--places',
      'leader',
      '--widths',
      '16',
    ];

    const { stdout } = await run(
      process.execPath,
      [join(root, 'bench/main.ts'), '--alternate', ...short, '--out', join(folder, 'alternate.jsonl')],
      {
        env: { ...process.env, TMPDIR: folder },
      },
    );

    // Counts, because on a busy machine few pairs begin and end within 100 ms.
    const [, on, off] = /leader x 16: pairs in 100 ms +\| +([\d.]+) \| +([\d.]+)/.exec(stdout) ?? [];
    expect(Number(on)).toBeGreaterThan(0);
    expect(Number(off)).toBeGreaterThan(0);
  });

  it('measures real processes, prints a table and saves every sample to a file', async () => {
    const out = join(folder, 'results.jsonl');
    const short = [
      '--rounds',
      '1',
      '--window-ms',
      '200',
      '--warm-ms',
      '100',
      '--warm-pairs',
      '10',
      '--widths',
      '4',
      '--crowds',
      '4',
      '--steady-ms',
      '100',
    ];
    const parts = 'pairs,contended,failover';
    const what = ['--only', parts, '--places', 'leader,remote', '--kills', '1', '--out', out];

    const { stdout } = await run(process.execPath, [join(root, 'bench/main.ts'), ...short, ...what], {
      env: { ...process.env, TMPDIR: folder },
    });

    const lines: readonly JournalLine[] = (await readFile(out, 'utf8'))
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const figures = lines.filter((line) => line.line === 'figure').map(({ point, figure }) => `${point}: ${figure}`);
    expect(stdout).toContain('4 waiters: Jain index');
    expect(lines.find((line) => line.line === 'warmth')?.rates).toHaveLength(12);
    expect(figures).toContain('leader x 4: pairs/s');
    expect(figures).toContain('remote x 4: pair p50');
    expect(figures).toContain('SIGKILL: kill -> next acquire');
  });

  it('profiles waiters and idle nodes', async () => {
    const short = ['--window-ms', '100', '--warm-ms', '10', '--warm-pairs', '10', '--crowds', '4'];
    const what = ['--only', 'profile-contended,profile-idle', '--out', join(folder, 'profiles.jsonl')];

    const { stderr } = await run(process.execPath, [join(root, 'bench/main.ts'), ...short, ...what], {
      env: { ...process.env, TMPDIR: folder },
    });

    for (const title of ['contended-x4-.-leader-with-the-load', 'idle-.-leader']) {
      expect(stderr).toMatch(new RegExp(`${title} +\\| +self \\|\\n(.*\\n)?.* [\\d.]+ %`));
    }
  });
});
