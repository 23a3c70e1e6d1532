import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

type Target = string | { readonly [condition: string]: Target };

const manifest: { readonly exports: Readonly<Record<string, Target>> } = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
);

/** Unlike Node.js, Jest 29 tries no further condition if nothing matches inside the first one that it has entered. */
function resolveLikeJest29(target: Target | undefined, conditions: readonly string[]): string | undefined {
  if (typeof target !== 'object') return target;
  const first = Object.keys(target).find((condition) => condition === 'default' || conditions.includes(condition));
  return first === undefined ? undefined : resolveLikeJest29(target[first], conditions);
}

const entries = Object.entries(manifest.exports).filter(([path]) => path !== './package.json');

it.each(entries)('the rules of Jest 29 find an ES module to import and a copy to require: %s', (_, target) => {
  const esModule = resolveLikeJest29(target, []);

  expect(esModule).toMatch(/\.js$/);
  expect(resolveLikeJest29(target, ['node', 'node-addons', 'import'])).toBe(esModule);
  expect(resolveLikeJest29(target, ['node', 'node-addons', 'require'])).toMatch(/\.cjs$/);
});
