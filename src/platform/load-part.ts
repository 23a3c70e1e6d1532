import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/**
 * Loads a part of this package that not every program needs. `importing` imports it, and `file` is the same part in the
 * built package, relative to `dist/`.
 *
 * `import()` fails in the VM contexts of Jest, unless Node.js was started with a special flag. The transforms that load
 * this package there turn its modules into CommonJS, so `module` exists and can load the others.
 */
export async function loadPart<Part>(importing: () => Promise<Part>, file: string): Promise<Part> {
  try {
    return await importing();
  } catch (error) {
    if (typeof module === 'undefined' || module.filename === undefined) throw error;
    try {
      const require = createRequire(module.filename);
      return require(join(dirname(require.resolve('holdfast/package.json')), 'dist', file));
    } catch (second) {
      // A bundle has `module`, too. There the import was possible, and its error says why the part does not load.
      throw isRefusedImport(error) ? second : error;
    }
  }
}

const isRefusedImport = (error: unknown): boolean =>
  typeof error === 'object' && error !== null && 'code' in error && /^ERR_VM_DYNAMIC_IMPORT/.test(String(error.code));
