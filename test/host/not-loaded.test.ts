import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';
import { notLoaded } from '../../src/host/modes/index.ts';
import { temporaryDirectory } from '../support/directory.ts';

/** The loader of the native module, as LevelDB finds it. */
const loadNative: (folder: string) => unknown = createRequire(createRequire(import.meta.url).resolve('classic-level'))(
  'node-gyp-build',
);

describe('the error for a store that cannot be loaded', () => {
  it('says to mark the package as external if the folder has no native build, like that of a bundle', async () => {
    using bundle = temporaryDirectory();

    const loading = Promise.resolve(bundle.path).then(loadNative).catch(notLoaded);

    await expect(loading).rejects.toThrow(
      /^the store cannot be loaded: No native build was found .*\nIf you use a bundler, mark the package holdfast as external/s,
    );
  });

  it('does not blame a bundler for another cause', () => {
    expect(() => notLoaded(new Error('invalid ELF header'))).toThrow(
      /^the store cannot be loaded: invalid ELF header$/,
    );
  });
});
