/** Files that people write: text in any Unicode encoding, and JSON with comments. Errors name the position. */

export { type JsonFile, jsonFileAt, jsonIn } from './json-file.ts';
export { decodedChunks, FileError, textFileAt, textIn } from './text-file.ts';
