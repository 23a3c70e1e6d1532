import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const root = new URL('../../', import.meta.url);

/** Searches for words, by a literal or by a regular expression. Words that are kept in a variable are not found. */
const searches = [
  /(?:\.(?:includes|startsWith|endsWith|indexOf|split)\(|(?:text|message|reason) [!=]== )['`][^'`]*(?:[a-z]{2} | [a-z]{2})/,
  /\/[^/ *][^/]*[a-z]{2} [a-z]{2}[^/]*\/[a-z]*\.(?:test|exec)\(/,
];

const searchesForWords = (path: string): boolean =>
  readFileSync(new URL(path, root), 'utf8')
    .split('\n')
    .some((line) => searches.some((search) => search.test(line)));

it('only the texts of other releases and of runtimes are searched for words', () => {
  const paths = ['raft', 'src', 'storage', 'web'].flatMap((folder) =>
    readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .map((path) => `${folder}/${path.replaceAll('\\', '/')}`),
  );

  expect(paths.filter(searchesForWords).sort()).toEqual([
    // SQLite has no code for an open transaction. Other words fail the fence, and admit nothing.
    'src/fencing/transaction-steps.ts',
    'src/gateway/frozen-texts.ts',
    // These two only choose the advice for an error of Node.js or of its loader of native modules.
    'src/host/modes/modes.ts',
    'src/host/thread/start-worker.ts',
  ]);
});
