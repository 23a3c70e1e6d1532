// An `import()` of the store itself would load all of it before the file threads start.
export { ThreadFiles } from '../../../../storage/index.ts';
