import { wrongType } from '../errors.ts';
import { FileError, jsonBytesMax, jsonIn, secretBytesAt } from '../platform/files/index.ts';
import { messageOf } from '../platform/index.ts';

/** The settings of a configuration file, with their positions. */
export interface ConfigFile {
  readonly values: ReadonlyMap<string, unknown>;
  /** Says where a name is first repeated in an object, if any does. */
  readonly repetition: string | undefined;
  /** The same for one setting, and the names within its value. */
  repetitionIn(key: string): string | undefined;
  /** Returns `FILE: line 3, column 5`, the start of a setting's value. */
  whereIs(key: string): string;
}

/**
 * Reads a JSON object. Comments and a trailing comma are allowed. People also pass the JSON itself, with a private key in
 * it, so an error names the path only if it clearly is one.
 */
export function configFileAt(path: string): ConfigFile {
  try {
    const file = jsonIn(secretBytesAt(path, jsonBytesMax), path, 'configuration file');
    // For editors: see holdfast.schema.json.
    const { $schema, ...values } = file.value;
    return {
      values: new Map(Object.entries(values)),
      repetition: file.repetition,
      repetitionIn: (key) => file.repetitionIn(key),
      whereIs: (key) => file.whereIs([key]),
    };
  } catch (error) {
    const text = messageOf(error);
    if (!(error instanceof FileError)) throw wrongType(`${path}: cannot be read as a JSON configuration file: ${text}`);
    throw wrongType(text.startsWith(`${path}: `) ? text : `configuration file: ${text}`);
  }
}
