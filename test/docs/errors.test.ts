import { describe, expect, it } from 'vitest';
import * as holdfast from '../../src/index.ts';
import { start } from '../testing/start.ts';
import { document, rowsOf, sectionOf, textAt } from './markdown.ts';

const unticked = (cell: string | undefined): string => (cell ?? '').replaceAll('`', '');

/** What the package exports: each class of error with its code. */
const exported = Object.entries(holdfast).flatMap(([name, value]) => {
  const isClass = typeof value === 'function' && value.prototype instanceof holdfast.LockError;
  if (!isClass) return [];
  const error: unknown = Reflect.construct(value, ['text', { reason: 'session', firstIndex: 1 }]);
  if (!(error instanceof holdfast.LockError)) throw new Error(`${name} is no LockError`);
  return [{ code: error.code, name, retryable: error.retryable ? 'yes' : 'no' }];
});

const rows = rowsOf(document('docs/errors.md'));

const documented = rows
  .filter(([code]) => /^`[A-Z_]+`$/.test(code ?? ''))
  .map(([code, name, , retryable]) => ({ code: unticked(code), name: unticked(name), retryable }));

const outcomes = ['applied', 'not-applied', 'unknown'];

const byCode = (a: { readonly code: string }, b: { readonly code: string }): number => (a.code < b.code ? -1 : 1);

describe('the table of errors', () => {
  it('has a row for every code of the package, and no other', () => {
    expect(exported.length).toBeGreaterThan(10);
    expect([...documented].sort(byCode)).toEqual([...exported].sort(byCode));
  });

  it('lists the possible outcomes of each code', () => {
    const cells = rows.filter(([code]) => /^`[A-Z_]+`$/.test(code ?? '')).map((row) => row[2] ?? '');

    for (const cell of cells) {
      const words = [...cell.matchAll(/`([a-z-]+)`/g)].map((match) => match[1] ?? '');
      expect(cell === 'all three' || (words.length > 0 && words.every((word) => outcomes.includes(word))), cell).toBe(
        true,
      );
    }
  });

  it('lists every exit code of the command line', () => {
    const { text } = document('docs/cli.md');
    const codes = [...textAt('src/cli/output/exit-codes.ts').matchAll(/^ {2}\w+: (\d+),$/gm)].map(
      (match) => match[1] ?? '',
    );

    expect(codes.length).toBeGreaterThan(5);
    for (const code of codes) expect(text).toMatch(new RegExp(`^\\| [^|]*\\b${code}\\b`, 'm'));
  });
});

it('each call in the table of wrong arguments throws at once or rejects, as its row says', async () => {
  const node = (await start({ nodes: 1, time: 'virtual' })).node('a');
  const election = node.createElection('election');
  const owners: readonly object[] = [
    holdfast.Holdfast,
    node,
    node.createLock('lock'),
    node.createRegister('register'),
    election,
    await node.acquireWriteLock('write'),
    await election.campaign(''),
  ];
  const wrong = { signal: 1, gracePeriod: -1 };
  const endOf = async (call: string, ...args: readonly unknown[]): Promise<string> => {
    const owner = owners.find((each) => call in each) ?? {};
    const isArgumentError = (error: unknown): boolean => /^INVALID_/.test(Reflect.get(Object(error), 'code'));
    try {
      const result: Promise<unknown> = Reflect.apply(Reflect.get(owner, call), owner, args);
      return result.then(String, (error) => (isArgumentError(error) ? 'reject' : String(error)));
    } catch (error) {
      return isArgumentError(error) ? 'throw at once' : String(error);
    }
  };
  const table = rowsOf(sectionOf(document('docs/errors.md'), '## Wrong arguments'));
  const stated = table.flatMap(([calls = '', end]) =>
    [...calls.matchAll(/`(\w+)`/g)].map(([, call = '']) => ({ call, end })),
  );

  expect(stated.length).toBeGreaterThan(30);
  for (const { call, end } of stated.filter(({ call }) => call !== 'oncePerTick')) {
    expect(await endOf(call, wrong, wrong), call).toBe(end);
  }
  expect([await endOf('oncePerTick', ''), await endOf('oncePerTick', 'job')]).toEqual(['throw at once', 'reject']);
});
