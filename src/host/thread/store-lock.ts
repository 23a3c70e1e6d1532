// The only part of the store that the application's thread loads. An `import()` of the store itself would load all of it.
export { lockDataDir } from '../../../storage/index.ts';
