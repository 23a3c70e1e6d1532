import { checkName } from '../arguments/index.ts';
import { wrongType } from '../errors.ts';

/**
 * A lock name with placeholders, as in a route: `invoices/:id`. A placeholder is at the beginning or after a slash, and
 * can name a field of a value, as in `invoices/:invoice.id`.
 */
export class NameTemplate {
  readonly #text: string;

  /** Throws an `InvalidNameError` if it can never become a valid name. */
  constructor(text: string) {
    this.#text = checkName(text);
  }

  /** `find` finds the value for the first part of a placeholder. Throws a TypeError if there is none. */
  fill(find: (name: string) => unknown): string {
    const name = this.#text.replace(placeholder, (_all, before: string, path: string) => {
      const [first = '', ...fields] = path.split('.');
      const value = fields.reduce<unknown>(fieldOf, find(first));
      if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint')
        return `${before}${value}`;
      const given = value === null ? 'null' : typeof value;
      throw wrongType(`the lock name ${JSON.stringify(this.#text)} needs a text or number for :${path}, not ${given}`);
    });
    return checkName(name);
  }
}

const placeholder = /(^|\/):([A-Za-z_$][\w$]*(?:\.[A-Za-z_$][\w$]*)*)/g;

/** A field of an object; undefined for anything else. */
export const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
