import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { type Ending, runToEnd } from '../support/subprocess.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** The program behind `npm run chaos`. */
async function chaos(
  args: readonly string[],
  env = process.env,
): Promise<{ readonly code: Ending; readonly stderr: string }> {
  const { code, stderr } = await runToEnd([`${root}test/chaos/main.ts`, ...args], { env });
  return { code, stderr };
}

describe('the chaos program', () => {
  it.each([
    ['an unknown fault', ['--faults', 'flood'], 'no fault "flood"'],
    ['a number of nodes that proves little', ['--nodes', '2'], '--nodes takes 3 or 5'],
    ['a count without faults', ['--faults', 'none', '--count', '3'], '--count needs faults'],
    ['a part of a fault', ['--count', '1.5'], '--count takes a whole number'],
    ['an unknown use of threads', ['--threads', 'two'], '--threads takes none, some, all'],
    ['an unknown mutant', ['--mutant', 'nonsense'], 'no mutant nonsense'],
  ])('refuses %s', async (_what, args, words) => {
    const { code, stderr } = await chaos(args);

    expect(stderr).toContain(words);
    expect(code).toBe(64);
  });

  it.each([
    ['power losses', ['--faults', 'kill,power']],
    ['a mutant that needs them', ['--mutant', 'segment-unsynced']],
  ])('refuses %s on a machine that cannot make a disk image', async (_what, args) => {
    const { code, stderr } = await chaos(args, { ...process.env, PATH: '/nowhere' });

    expect(stderr).toMatch(/^power losses need (Linux|root|loop devices)/);
    expect(code).toBe(69);
  });
});
