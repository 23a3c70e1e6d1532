import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { testSeed } from '../../seed.ts';
import { withoutSlowStarts } from '../../slow-starts.ts';
import { type Ending, runToEnd } from '../../support/subprocess.ts';

const root = new URL('../../../', import.meta.url);
const calls = Number(process.env['HOLDFAST_TEST_CALLS'] ?? 200);

/** Runs the program to its end. */
async function storm(
  count: number,
  ...more: readonly string[]
): Promise<{ readonly code: Ending; readonly out: string; readonly errors: string }> {
  const args = ['examples/no-deadlock.mjs', String(testSeed), String(count), ...more];
  const { code, stdout, stderr } = await runToEnd(args, { cwd: fileURLToPath(root) });
  return { code, out: stdout, errors: withoutSlowStarts(stderr) };
}

describe('hundreds of random acquireAll calls over twenty names from three processes', () => {
  it('finish without a deadlock, and conflicting holds never overlap', async () => {
    const { code, out, errors } = await storm(calls);

    expect({ code, errors }, `node examples/no-deadlock.mjs ${testSeed}: ${out}`).toEqual({ code: 0, errors: '' });
    const [, finished] = /^(\d+) of \d+ calls finished in [\d.]+ s: \d+ grants, 0 wrong$/m.exec(out) ?? [];
    expect(Number(finished)).toBe(calls);
  });

  it('would deadlock if they acquired their locks one by one', async () => {
    const { code, out } = await storm(100, 'one-by-one');

    expect(code, `node examples/no-deadlock.mjs ${testSeed} 100 one-by-one: ${out}`).toBe(0);
    const [, refused] = /^(\d+) calls were refused/m.exec(out) ?? [];
    expect(Number(refused)).toBeGreaterThan(0);
  });
});
