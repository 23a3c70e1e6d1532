import { wrongType } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';

/** A method of any class. */
export type AnyMethod = (this: object, ...args: unknown[]) => unknown;

/**
 * Makes a method decorator that replaces the method. The new method has the name, the number of parameters and the metadata
 * of the original, so the order of decorators does not matter. Throws a TypeError at any other place than a method.
 */
export const methodDecorator =
  (decorator: string, replace: (method: AnyMethod, target: object, name: string) => AnyMethod): MethodDecorator =>
  (target, key, descriptor) => {
    const method = fieldOf(descriptor, 'value');
    if (!isMethod(method)) {
      throw wrongType(
        `@${decorator} is for methods, and needs the compiler option experimentalDecorators, as NestJS does`,
      );
    }
    const replaced = replace(method, target, String(key));
    for (const property of ['name', 'length']) {
      Object.defineProperty(replaced, property, { value: Reflect.get(method, property), configurable: true });
    }
    for (const metadata of Reflect.getMetadataKeys(method)) {
      Reflect.defineMetadata(metadata, Reflect.getMetadata(metadata, method), replaced);
    }
    Object.assign(descriptor, { value: replaced });
  };

const isMethod = (value: unknown): value is AnyMethod => typeof value === 'function';
