import { z } from 'zod';
import { type NameRange, validateName } from '../commands/index.ts';

/**
 * - `acquire`: take locks, queue for them, and write registers under them.
 * - `inspect`: see locks, registers and events.
 * - `operate`: end or take over the holds of others, and change semaphore limits.
 * - `admin`: change the cluster itself.
 */
export type Permission = 'acquire' | 'inspect' | 'operate' | 'admin';

/** Who may do what. Rules only allow: a client has the combined rights of all rules that name it. */
export interface AccessRules {
  /** The SHA-256 of each token, as `holdfast token` prints it, by the name of its owner. */
  readonly tokens?: Readonly<Record<string, string>> | undefined;
  /** A client may do what any rule for it allows. */
  readonly rules: readonly AccessRule[];
}

/** What some clients may do, and with which locks. See docs/security.md. */
export interface AccessRule {
  /** Names of tokens, names in certificates, or `*` for everybody who may connect. */
  readonly who: string | readonly string[];
  /**
   * The locks and elections that they may acquire, and the registers that they may write: names, or prefixes such as
   * `invoices/*`. `*` means all.
   */
  readonly acquire?: readonly string[] | undefined;
  /** The locks and registers that they may read, written like `acquire`. */
  readonly inspect?: readonly string[] | undefined;
  /**
   * The locks that they may release by force, and the semaphores whose limit they may change, written like `acquire`.
   */
  readonly operate?: readonly string[] | undefined;
  /** Whether they may change the cluster itself, such as its members, and make backups. Default false. */
  readonly admin?: boolean | undefined;
}

const patterns = z
  .array(z.string('expected a lock name'), 'expected a list of lock names')
  .min(1, 'expected at least one lock name')
  .superRefine((given, context) => {
    for (const [at, pattern] of given.entries()) {
      const wrong = patternMistake(pattern);
      if (wrong !== undefined) context.addIssue({ code: 'custom', path: [at], message: wrong });
    }
  });

const who = z.string('expected a name').min(1, 'expected a name');

const rule = z
  .strictObject({
    who: z.union([who, z.array(who).min(1, 'expected at least one name')], 'who: expected a name or a list of names'),
    acquire: patterns.optional(),
    inspect: patterns.optional(),
    operate: patterns.optional(),
    admin: z.boolean('expected true or false').optional(),
  })
  .refine(({ who: _, ...rights }) => Object.values(rights).some(Boolean), {
    message: 'the rule allows nothing: expected acquire, inspect, operate or admin',
  });

const hash = z.string('expected a hash').regex(/^sha256:[0-9a-f]{64}$/, 'expected sha256: and 64 hexadecimal digits');

const accessRules = z.strictObject({
  tokens: z.record(who, hash, 'expected hashes by name').optional(),
  rules: z.array(rule, 'expected a list of rules'),
});

/** A mistake in rules, and where it is. */
export interface RulesMistake {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

/** Checks rules from a file or an option. Returns the first mistake, if there is one. */
export function parseAccessRules(value: unknown): { readonly rules: AccessRules } | RulesMistake {
  const result = accessRules.safeParse(value, { reportInput: true });
  if (result.success) return { rules: result.data };
  const [issue] = result.error.issues;
  const path = (issue?.path ?? []).filter((key) => typeof key !== 'symbol');
  // A key that is missing has no place in a file, so the mistake is that of its rule.
  if (path.at(-1) === 'who' && path[0] === 'rules' && issue?.input === undefined) {
    return { path: path.slice(0, -1), message: 'the rule has no "who": expected a name, a list of names, or "*"' };
  }
  const message = issue?.code === 'unrecognized_keys' ? `unknown setting ${issue.keys.join(', ')}` : issue?.message;
  return { path, message: message ?? 'not valid' };
}

/**
 * Describes the first rule with blanks around a name, which probably matches nobody. Removing them would grant rights that
 * the rule has never granted, and refusing them would keep a node from starting. The name is not shown: it may be a token.
 */
export function paddedNameWarning({ rules, tokens = {} }: AccessRules): string | undefined {
  const isPadded = (name: string): boolean => name !== name.trim() && !Object.hasOwn(tokens, name);
  const at = rules.findIndex((each) => [each.who].flat().some(isPadded));
  if (at === -1) return undefined;
  return `rule ${at + 1} of the permissions has blanks around a name in "who", so it allows that client nothing: remove them`;
}

/** A prefix ends at a separator, so that `app*` does not cover `apple` by mistake. */
function patternMistake(pattern: string): string | undefined {
  const name = pattern.endsWith('*') ? pattern.slice(0, -1) : pattern;
  if (name === '' && pattern === '*') return undefined;
  const invalid = validateName(name);
  if (invalid !== undefined) return `expected a lock name, got ${JSON.stringify(pattern)}, which is ${invalid}`;
  if (name.includes('*')) return `expected * only at the end, got ${JSON.stringify(pattern)}`;
  if (name === pattern || /[^\p{L}\p{N}]$/u.test(name)) return undefined;
  return `expected * after a separator, as in "${name}/*", got ${JSON.stringify(pattern)}`;
}

/** What one client may do. */
export class Permissions {
  readonly #rules: readonly AccessRule[];

  constructor(rules: readonly AccessRule[]) {
    this.#rules = rules;
  }

  /** `name`: undefined if the request concerns no single lock. It then needs the right for all of them. */
  may(permission: Permission, name: string | undefined): boolean {
    if (permission === 'admin') return this.#rules.some(({ admin }) => admin === true);
    return this.#rules.some((rule) => rule[permission]?.some((pattern) => covers(pattern, name)));
  }

  /** Whether there is anything that it may see. */
  get mayInspectAny(): boolean {
    return this.#patterns('inspect').length > 0;
  }

  /** The names that it may inspect. */
  get visibleNames(): readonly NameRange[] {
    return this.#patterns('inspect').map((pattern) =>
      pattern.endsWith('*') ? { name: pattern.slice(0, -1), isPrefix: true } : { name: pattern, isPrefix: false },
    );
  }

  /** Whether it may acquire or operate on a lock, or hold the feature level. Everything else needs no session. */
  get mayOpenSessions(): boolean {
    return this.#patterns('acquire').length > 0 || this.#patterns('operate').length > 0 || this.may('admin', undefined);
  }

  /** The rights for this permission, for messages. */
  shown(permission: Permission): string {
    return (permission === 'admin' ? [] : this.#patterns(permission)).join(', ') || 'nothing';
  }

  #patterns(permission: Exclude<Permission, 'admin'>): readonly string[] {
    return this.#rules.flatMap((each) => each[permission] ?? []);
  }
}

const covers = (pattern: string, name: string | undefined): boolean => {
  if (pattern === '*') return true;
  if (name === undefined) return false;
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
};
