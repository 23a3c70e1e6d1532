import { checkName } from '../../api/arguments.ts';
import { wrongType } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';
import { warn } from './warning.ts';

/** Where the placeholders of a template get their values: the parameters of a route, or the arguments of a call. */
export interface TemplateValues {
  has(name: string): boolean;
  /** The value for the first part of a placeholder. `hasFields`: further parts follow, so the value must be an object. */
  get(name: string, hasFields: boolean): unknown;
}

/** The end of every message about a template that does not work. */
export const functionAdvice = 'pass a function that returns the lock name';

/**
 * A lock name with placeholders, as in a route: `invoices/:id`. A placeholder is at the beginning or after a slash, and
 * can name a field of a value, as in `invoices/:invoice.id`. Elsewhere, as in `invoice-:id`, it is text. That must not
 * change: during an upgrade, the new name would not exclude processes that lock the old one.
 */
export class NameTemplate {
  readonly #text: string;
  /** Names that look like placeholders but are text, until there was a warning. */
  #lookalikes: readonly string[];

  /** Throws an `InvalidNameError` if it can never become a valid name. */
  constructor(text: string) {
    this.#text = checkName(text);
    this.#lookalikes = text.replace(placeholder, '$1').match(lookalike) ?? [];
  }

  /** Throws a TypeError if a value is missing. */
  fill(values: TemplateValues): string {
    this.#warnOfLookalike(values);
    const name = this.#text.replace(placeholder, (_all, before: string, path: string) => {
      const [first = '', ...fields] = path.split('.');
      const value = fields.reduce<unknown>(fieldOf, values.get(first, fields.length > 0));
      if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint')
        return `${before}${value}`;
      const given = value === null ? 'null' : typeof value;
      const needs = `the lock name ${JSON.stringify(this.#text)} needs a text or number for :${path}, not ${given}`;
      throw wrongType(fields.length === 0 ? needs : `${needs}. A dot names a field; if it is text, ${functionAdvice}`);
    });
    return checkName(name);
  }

  /** Like `fill`, with the parameters of a route. */
  fillFrom(params: unknown): string {
    return this.fill({ has: (name) => fieldOf(params, name) !== undefined, get: (name) => fieldOf(params, name) });
  }

  #warnOfLookalike(values: TemplateValues): void {
    const name = this.#lookalikes.find((each) => values.has(each));
    if (name === undefined) return;
    this.#lookalikes = [];
    const text = `:${name} is not filled in, because it does not follow a slash, so its values share one lock`;
    warn(`${text}; ${functionAdvice}`, { lock: this.#text });
  }
}

const placeholder = /(^|\/):([A-Za-z_$][\w$]*(?:\.[A-Za-z_$][\w$]*)*)/g;

const lookalike = /(?<=:)[A-Za-z_$][\w$]*/g;
