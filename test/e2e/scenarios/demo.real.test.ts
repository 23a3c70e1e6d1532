import { readdirSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../support/cli.ts';
import { temporaryDirectory } from '../../support/directory.ts';

it('the demo survives the loss of its leader, finds no violation, and cleans up', async () => {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;

  const { code, out } = await run(['demo', '--json', '--seconds', '5'], { TMPDIR: folder });

  const summary = JSON.parse(out.split('\n').at(-1) ?? '');
  expect(summary).toMatchObject({ ok: true, overlaps: 0, tokensMonotonic: true, broken: [] });
  expect(summary.counted).toBe(summary.increments);
  expect(summary.grants).toBeGreaterThan(100);
  expect(summary.staleRefused).toBeGreaterThan(0);
  expect(summary.newLeader).not.toBe(summary.killedLeader);
  expect(summary.longestGapMs).toBeLessThan(10_000);
  expect(code).toBe(0);
  expect(readdirSync(folder)).toEqual([]);
});
