import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

// The package finds itself by name, because the file that this module is bundled into may be in any folder.
const manifest = 'holdfast/package.json';

const ownRequire = (): NodeJS.Require => createRequire(import.meta.url);

/** The version of this package. Undefined if an application was bundled without the manifest of the package. */
export function packageVersion(): string | undefined {
  try {
    const { version }: { readonly version: string } = ownRequire()(manifest);
    return version;
  } catch {
    return undefined;
  }
}

/**
 * The full path of a file or folder of this package, such as `dist/web`. Throws if an application was bundled without
 * the package.
 */
export const packageFile = (path: string): string => join(dirname(ownRequire().resolve(manifest)), path);
