import { readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';

/**
 * Keeps declarations out of the package that no entry refers to, with `dist/.npmignore`. The compiler needs them to compile
 * only what has changed, so they are not deleted. Their maps stay out, too, because they lead to sources that are not packed.
 */
export const packOnlyPublicDeclarations = () => {
  const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));
  const needed = new Set();
  const add = (file) => {
    if (needed.has(file)) return;
    needed.add(file);
    for (const [, path] of readFileSync(file, 'utf8').matchAll(/\b(?:from|import)\s*\(?\s*'(\.[^']+)'/g)) {
      add(posix.join(posix.dirname(file), path.replace(/\.[jt]s$/, '.d.ts')));
    }
  };
  for (const { types } of Object.values(exports)) if (types !== undefined) add(posix.normalize(types));
  const kept = [...needed].map((file) => `!${file.replace(/^dist/, '')}`);
  writeFileSync('dist/.npmignore', ['*.d.ts', '*.d.ts.map', ...kept.sort()].join('\n'));
};
