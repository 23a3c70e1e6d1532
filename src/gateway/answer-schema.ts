import { BackendError } from '../errors.ts';

/** A schema of zod. Its own types are not named, because zod is bundled, and users do not have them. */
interface Schema<T> {
  safeParse(value: unknown): { success: true; data: T } | { success: false; data?: never; error: unknown };
}

/**
 * Ties a schema to the type that it reads, as in `schemaOf<NodeStatus>()(z.object({ ... }))`. A schema drops the fields that it
 * does not name, so the compiler demands all of them: also optional and nested ones, and those of each `kind`.
 * `Unsent`: the paths of fields that the reader adds itself.
 */
export const schemaOf =
  <T, Unsent extends string = never>() =>
  <Parsed>(schema: Schema<Parsed> & Demand<Exclude<PathsOf<T>, PathsOf<Parsed> | Unsent>>): Schema<Parsed> =>
    schema;

/** Validates the answer of a node. Throws a `BackendError` if it has a form that only another version knows. */
export const decode = <T>(schema: Schema<T>, value: unknown): T => {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  throw new BackendError('the node answered in a form that this version does not know', { cause: result.error });
};

/** No schema has this property, so the compiler's error names the paths. */
type Demand<Missing> = [Missing] extends [never] ? unknown : { readonly lacksFields: Missing };

/** The paths of all fields, such as `members.levels.min`. A `kind` is part of the path, as in `events.lost:by.actor`. */
type PathsOf<T> = T extends readonly (infer Element)[]
  ? PathsOf<Element>
  : T extends object
    ? { [Key in keyof T & string]: `${KindOf<T>}${Key | `${Key}.${PathsOf<T[Key]>}`}` }[keyof T & string]
    : never;

type KindOf<T> = T extends { readonly kind: infer Kind extends string } ? `${Kind}:` : '';
