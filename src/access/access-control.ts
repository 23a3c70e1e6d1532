import { createHash, timingSafeEqual } from 'node:crypto';
import { FileError, jsonBytesMax, jsonIn, rereadSecret, secretBytesAt } from '../platform/files/index.ts';
import {
  BoundedMap,
  type Clock,
  LoggedReasons,
  type Logger,
  messageOf,
  repeat,
  type Timer,
} from '../platform/index.ts';
import { type AccessRules, Permissions, paddedNameWarning, parseAccessRules } from './access-rules.ts';

/** How a client proves who it is. */
export interface Credentials {
  /** The name in its certificate, if that was issued by a trusted authority. */
  readonly certificate?: string | undefined;
  readonly token?: string | undefined;
}

/** How often the file is read again, in milliseconds. */
const pollMs = 10_000;

/** For clients that have lost their token or certificate. */
export const noPermissions: Permissions = new Permissions([]);

const everybody = new Permissions([{ who: '*', acquire: ['*'], inspect: ['*'], operate: ['*'], admin: true }]);

/**
 * Who may do what at this node. The file is read again regularly. Wrong rules never replace the current ones. Without
 * rules, everybody who may connect may do everything.
 */
export class AccessControl {
  readonly #path: string | undefined;
  #rules: AccessRules | undefined;
  #text: string | undefined;
  #version = 0;
  #digest: string | undefined;
  readonly #permissions = new BoundedMap<string | undefined, Permissions>(identitiesMax);
  #reloading: Promise<void> = Promise.resolve();
  readonly #loggedErrors = new LoggedReasons();
  #refusal: string | undefined;
  #reviewedRules: AccessRules | undefined;

  /** `source`: the path of a file with `AccessRules` as JSON, or the rules. Throws an Error if they are wrong. */
  constructor(source: string | AccessRules | undefined) {
    this.#path = typeof source === 'string' ? source : undefined;
    if (typeof source === 'string') this.#take(secretBytesAt(source, jsonBytesMax), source);
    else if (source !== undefined) this.#rules = checked(source, placeInOption);
  }

  /** Why the file on the disk is not in force; undefined if it is. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  get hasRules(): boolean {
    return this.#rules !== undefined;
  }

  /** Rises whenever other rules are in force. */
  get version(): number {
    return this.#version;
  }

  /** A hash of the rules, which must be the same at all nodes. Undefined without rules. */
  get digest(): string | undefined {
    this.#digest ??= this.#rules && createHash('sha256').update(JSON.stringify(this.#rules)).digest('hex').slice(0, 16);
    return this.#digest;
  }

  /** The name of the client; undefined if it has proved none. */
  identify({ certificate, token }: Credentials): string | undefined {
    if (token === undefined) return certificate;
    const given = createHash('sha256').update(token).digest();
    const owners = Object.entries(this.#rules?.tokens ?? {}).filter(([, hash]) =>
      timingSafeEqual(Buffer.from(hash.slice('sha256:'.length), 'hex'), given),
    );
    return owners[0]?.[0] ?? certificate;
  }

  /** Ask for it at each request, because the rules can change. */
  permissionsOf(identity: string | undefined): Permissions {
    if (this.#rules === undefined) return everybody;
    const known = this.#permissions.get(identity);
    if (known !== undefined) return known;
    const permissions = new Permissions(this.#rules.rules.filter(({ who }) => isNamed(who, identity)));
    this.#permissions.set(identity, permissions);
    return permissions;
  }

  /** Reads the file again from time to time, until the result is cancelled. Undefined without a file. */
  watch(deps: { readonly clock: Clock; readonly logger: Logger }): Timer | undefined {
    this.#review(deps.logger);
    return this.#path === undefined ? undefined : repeat(deps.clock, pollMs, () => this.reload(deps));
  }

  /** Reads the file at once. Never rejects: after a mistake, which is logged once, the former rules stay in force. */
  reload({ logger }: { readonly logger: Logger }): Promise<void> {
    // One after the other, or rules that were read earlier could replace those that were read later.
    this.#reloading = this.#reloading.then(() => this.#reload(logger));
    return this.#reloading;
  }

  async #reload(logger: Logger): Promise<void> {
    if (this.#path === undefined) return;
    try {
      const bytes = await rereadSecret(this.#path, jsonBytesMax);
      if (bytes !== undefined && this.#take(bytes, this.#path)) logger.info({}, 'other permissions are in force');
      this.#review(logger);
      this.#loggedErrors.clear();
      this.#refusal = undefined;
    } catch (error) {
      const text = messageOf(error);
      this.#refusal = text;
      if (this.#loggedErrors.admit(text))
        logger.error({ reason: text }, 'the new permissions are invalid: the previous ones stay in effect');
    }
  }

  /** Warns once of rules that are valid, but probably not what their author wants. */
  #review(logger: Logger): void {
    if (this.#rules === undefined || this.#rules === this.#reviewedRules) return;
    this.#reviewedRules = this.#rules;
    const warning = paddedNameWarning(this.#rules);
    if (warning !== undefined) logger.warn({}, warning);
  }

  /** Returns whether the rules have changed. */
  #take(bytes: Buffer, path: string): boolean {
    const text = bytes.toString('latin1');
    if (text === this.#text) return false;
    const file = jsonIn(bytes, path, 'file of permissions', { isStrict: true });
    this.#rules = checked(file.value, (at) => file.whereIs(at));
    this.#text = text;
    this.#version += 1;
    this.#digest = undefined;
    this.#permissions.clear();
    return true;
  }
}

/** The most identities whose permissions are cached. */
const identitiesMax = 10_000;

const isNamed = (who: string | readonly string[], identity: string | undefined): boolean => {
  const names = typeof who === 'string' ? [who] : who;
  return names.includes('*') || (identity !== undefined && names.includes(identity));
};

/** Where a mistake is in the option. A long name among the tokens may be a token that was put in the wrong place. */
const placeInOption = (path: readonly (string | number)[]): string =>
  ['auth', ...path.filter((key) => String(key).length <= shownNameMax)].join('.');

const shownNameMax = 12;

function checked(value: unknown, whereIs: (path: readonly (string | number)[]) => string): AccessRules {
  const result = parseAccessRules(value);
  if ('rules' in result) return result.rules;
  throw new FileError(`${whereIs(result.path)}: ${result.message}`);
}
