import { createRequire } from 'node:module';
import { join } from 'node:path';

// The package finds itself by name, because the file that this module is bundled into may be in any folder.

const require = createRequire(import.meta.url);
const manifest = 'holdfast/package.json';

export const packageVersion = (): string => {
  const { version }: { readonly version: string } = require(manifest);
  return version;
};

/** The path of a program of this package that runs in a process of its own. `path` is relative to `src/cli`. */
export const programFile = (path: 'watchdog/main.js' | 'demo/node/main.js'): string =>
  join(require.resolve(manifest), '../dist/src/cli', path);
