import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Judge, type TestedCopy } from './judge.ts';
import type { Mutant } from './mutant.ts';
import type { TestName } from './runner/messages.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const mutant: Mutant = { id: 'x', guard: 'a guard', in: 'f', find: 'a', plant: 'b', killer: { tests: ['test/raft'] } };

const [passes, fails, timesOut] = [undefined, 'expected 1 to be 2', 'Test timed out in 90000ms.'];

/** The verdict if the runs with and without the mutant end with these messages, in this order. */
async function verdictAfter(
  withMutant: (string | undefined)[],
  without: (string | undefined)[],
  isTriedFirst = false,
): Promise<string> {
  const test = { path: 'test/raft/a.test.ts', name: 'a test' };
  let messages = without;
  const copy: TestedCopy = {
    path: root,
    tests: {
      run: async () => {
        if (messages.length === 0) throw new Error('one run too many');
        const message = messages.shift();
        const failed = message === undefined ? undefined : { ...test, message };
        return { passed: failed === undefined ? [test] : [], failed, broken: [] };
      },
    },
    with: (_mutant, work) => {
      messages = withMutant;
      return work().finally(() => {
        messages = without;
      });
    },
    withBuild: (work) => work(),
  };
  const judge = new Judge(copy, new Map());
  if (isTriedFirst) await judge.tryWithoutMutant([test]);
  const verdict = await judge.verdictOn(mutant, 0).then(
    ({ isDead }) => (isDead ? 'dead' : 'lives'),
    (error: Error) => error.message,
  );
  expect([...withMutant, ...without]).toEqual([]);
  return verdict;
}

describe('a mutant', () => {
  it('lives if its tests pass', async () => {
    expect(await verdictAfter([passes], [])).toBe('lives');
  });

  it('is dead if a test fails with it and passes without it', async () => {
    expect(await verdictAfter([fails], [passes])).toBe('dead');
  });

  it('is not judged by a test that fails without it too', async () => {
    expect(await verdictAfter([fails], [fails])).toContain('without the mutant, this does not pass');
  });

  it('needs no further run without it only if its killer has passed before', async () => {
    expect(await verdictAfter([fails], [passes], true)).toBe('dead');
    expect(await verdictAfter([fails], [fails, fails], true)).toContain('without the mutant, this does not pass');
  });

  it('is dead if a test times out twice with it, and passes without it in between', async () => {
    expect(await verdictAfter([timesOut, timesOut], [passes])).toBe('dead');
  });

  it('is not killed by a single timeout, after which all its tests run again', async () => {
    expect(await verdictAfter([timesOut, passes, passes], [passes])).toBe('lives');
    expect(await verdictAfter([timesOut, passes, fails], [passes])).toBe('dead');
  });
});

describe('a recorded killer', () => {
  const recorded = { path: 'test/raft/a.test.ts', name: 'a test (S01)' };
  const alone = 'test/raft/a.test.ts ^a test \\(S01\\)$';

  /** What runs with the mutant, and what the record says afterwards, if only `killer` fails. */
  async function judged(killer: TestName | undefined) {
    const record = new Map([[mutant.id, recorded]]);
    const runs: string[] = [];
    let isPlanted = false;
    const copy: TestedCopy = {
      path: root,
      tests: {
        run: async (paths, { only = '.*' } = {}) => {
          if (isPlanted) runs.push(`${paths} ${only}`);
          const isKilled = isPlanted && killer !== undefined && new RegExp(only).test(killer.name);
          return { passed: [recorded], failed: isKilled ? { ...killer, message: fails } : undefined, broken: [] };
        },
      },
      with: (_mutant, work) => {
        isPlanted = true;
        return work().finally(() => {
          isPlanted = false;
        });
      },
      withBuild: (work) => work(),
    };
    const { isDead } = await new Judge(copy, record).verdictOn(mutant, 0);
    return { isDead, runs, killer: record.get(mutant.id) };
  }

  it('is the only test that runs if it still fails', async () => {
    expect(await judged(recorded)).toMatchObject({ isDead: true, runs: [alone], killer: recorded });
  });

  it('is replaced if it passes and another test fails', async () => {
    const other = { path: 'test/raft/b.test.ts', name: 'another' };

    expect(await judged(other)).toMatchObject({ isDead: true, runs: [alone, 'test/raft .*'], killer: other });
  });

  it('is removed if the mutant lives', async () => {
    expect(await judged(undefined)).toMatchObject({ isDead: false, killer: undefined });
  });
});
