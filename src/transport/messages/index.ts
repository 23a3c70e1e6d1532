/** The values that messages between processes consist of, and a reader that validates their fields. */

export { isList, MessageReader, reading, refuse } from './message-reader.ts';
export type { Decoded, Value } from './value.ts';
