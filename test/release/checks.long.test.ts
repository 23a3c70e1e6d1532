import { globSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isLinux } from '../systems.ts';
import { checks } from './checks.ts';
import { variablesOfTests } from './variants.ts';

const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
const commands = checks.map(({ command }) => command).join('\n');
const calledScripts = [...commands.matchAll(/npm run (\S+)/g)].map(([, name]) => String(name));

describe.runIf(isLinux)('the checks of a release', () => {
  it('call only scripts that exist', () => {
    expect(calledScripts.filter((name) => scripts[name] === undefined)).toEqual([]);
  });

  it('set each variable that switches on a variant of a test', () => {
    const read = new Set([...variablesOfTests().values()].flatMap((names) => [...names]));
    const isSet = (name: string): boolean =>
      checks.some(({ variables = {} }) => name in variables) ||
      calledScripts.some((script) => scripts[script].includes(`${name}=`));

    // These only choose seeds, as the search does, or what is printed.
    expect([...read].filter((name) => name.startsWith('HOLDFAST_TEST_') && !isSet(name)).sort()).toEqual([
      'HOLDFAST_TEST_COUNTS',
      'HOLDFAST_TEST_RUNS',
      'HOLDFAST_TEST_SEED',
      'HOLDFAST_TEST_SHRINK',
    ]);
  });

  it('find a test that reads a variable through its imports', () => {
    expect(commands).toContain('test/stacks/sql/recipes.test.ts');
  });

  it('include all that the workflows name', () => {
    const workflows = globSync('.github/workflows/*').map((path) => readFileSync(path, 'utf8'));
    const lists = [...workflows.join('\n').matchAll(/check:release -- --only (\S+)/g)];
    const named = lists.flatMap(([, list]) => String(list).split(','));

    expect(checks.map(({ name }) => name)).toEqual(expect.arrayContaining(named));
    expect(named).toContain('mutants');
  });
});
