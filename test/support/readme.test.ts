import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const read = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8');

it('the README shows the example that runs', () => {
  expect(read('README.md')).toContain(`\`\`\`ts\n${read('example.real.test.ts')}\`\`\``);
});

it('no part imports Vitest, because programs outside of it use them', () => {
  const parts = readdirSync(new URL('.', import.meta.url)).filter((name) => /(?<!\.test)\.ts$/.test(name));

  expect(parts.filter((name) => read(name).includes("from 'vitest"))).toEqual([]);
});
