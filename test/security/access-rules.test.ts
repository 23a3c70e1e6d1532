import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AccessControl } from '../../src/access/index.ts';
import { silentLogger, systemClock } from '../../src/platform/index.ts';
import { ClientPermissions } from '../../src/server/client-permissions.ts';
import { temporaryDirectory } from '../support/directory.ts';

const hash = (token: string) => `sha256:${createHash('sha256').update(token).digest('hex')}`;

const access = new AccessControl({
  tokens: { billing: hash('t1'), ops: hash('t2') },
  rules: [
    { who: ['billing', 'spiffe://prod/billing'], acquire: ['invoices/*', 'ledger'], inspect: ['*'] },
    { who: 'billing', acquire: ['app/*'] },
    { who: 'ops', operate: ['*'], admin: true },
    { who: '*', inspect: ['public/*'] },
  ],
});

describe('Permissions', () => {
  it('are the union of all rules that match a client', () => {
    const billing = access.permissionsOf('billing');
    expect(billing.may('acquire', 'invoices/7')).toBe(true);
    expect(billing.may('acquire', 'app/x')).toBe(true);
    expect(billing.may('acquire', 'ledger')).toBe(true);
    expect(billing.may('operate', 'ledger')).toBe(false);
    expect(billing.may('admin', undefined)).toBe(false);
    expect(access.permissionsOf('ops').may('admin', undefined)).toBe(true);
    expect(access.permissionsOf('spiffe://prod/billing').may('acquire', 'app/x')).toBe(false);
  });

  it('for everyone also apply to unauthenticated clients', () => {
    expect(access.permissionsOf(undefined).may('inspect', 'public/x')).toBe(true);
    expect(access.permissionsOf(undefined).may('inspect', 'x')).toBe(false);
    expect(access.permissionsOf('constructor').may('acquire', 'ledger')).toBe(false);
  });

  it('match a prefix only up to and including its separator', async () => {
    const permissions = access.permissionsOf('billing');
    const near = fc.constantFrom(
      'invoices',
      'invoices/',
      'invoicesx',
      'Invoices/',
      'app',
      'apple',
      'app/',
      'ledgers',
      'ledge',
    );
    await fc.assert(
      fc.property(near, fc.string({ unit: 'grapheme', maxLength: 3 }), (start, end) => {
        const name = `${start}${end}`;
        const isCovered = name.startsWith('invoices/') || name.startsWith('app/') || name === 'ledger';
        expect(permissions.may('acquire', name)).toBe(isCovered);
      }),
      { numRuns: 2_000 },
    );
  });

  it('identify a client by its token, or else by its certificate', () => {
    expect(access.identify({ token: 't1', certificate: 'x' })).toBe('billing');
    expect(access.identify({ token: 'wrong', certificate: 'x' })).toBe('x');
    expect(access.identify({ token: 'wrong' })).toBeUndefined();
    expect(access.identify({})).toBeUndefined();
  });

  const allowed = { rules: [{ who: 'a', acquire: ['x'] }] };
  it.each([
    [
      'a prefix without a separator',
      { rules: [{ who: 'a', acquire: ['app*'] }] },
      'expected * after a separator, as in "app/*"',
    ],
    ['a * in the middle', { rules: [{ who: 'a', acquire: ['a*/b'] }] }, 'expected * only at the end'],
    ['an invalid lock name', { rules: [{ who: 'a', acquire: ['a\nb'] }] }, 'expected a lock name, got "a\\nb"'],
    ['a rule that allows nothing', { rules: [{ who: 'a' }] }, 'the rule allows nothing'],
    ['an unknown permission', { rules: [{ who: 'a', write: ['x'] }] }, 'unknown setting write'],
    ['a rule without who', { rules: [{ admin: true }] }, 'auth.rules.0: the rule has no "who"'],
    ['a number as who', { rules: [{ who: 7, admin: true }] }, 'who: expected a name or a list of names'],
    ['nobody', { rules: [{ who: [], acquire: ['x'] }] }, 'expected at least one name'],
    ['a token in plain text', { ...allowed, tokens: { a: 'secret' } }, 'auth.tokens.a: expected sha256: and 64'],
    ['no rules', {}, 'auth.rules: expected a list of rules'],
  ])('are refused with %s', (_name, rules, message) => {
    expect(() => Reflect.construct(AccessControl, [rules])).toThrow(message);
  });

  it.each([
    ['is empty', '', 'expected a value, got the end of the file'],
    ['has a rule without who', '{ "rules": [\n  { "admin": true }] }', 'line 2, column 3: the rule has no "who"'],
    ['has a name twice', '{ "rules": [], "rules": [] }', 'line 1, column 16: "rules" is there twice'],
  ])('are refused if their file %s', async (_name, text, message) => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'auth.json');
    writeFileSync(path, text);
    expect(() => new AccessControl(path)).toThrow(message);
  });

  it('allow nothing to a name with blanks around it, and warn once of each version that has one', async () => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'auth.json');
    const write = (...names: readonly string[]) =>
      writeFileSync(path, JSON.stringify({ rules: names.map((who) => ({ who, admin: true })) }));
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (_: object, text: string) => warnings.push(text) };
    write('ann', ' ops');
    const control = new AccessControl(path);

    control.watch({ clock: systemClock, logger })?.cancel();
    expect(warnings).toEqual([expect.stringMatching(/^rule 2 of the permissions has blanks around a name/)]);
    await control.reload({ logger });
    write('* ');
    await control.reload({ logger });

    expect(warnings.slice(1)).toEqual([expect.stringMatching(/^rule 1 /)]);
    expect(control.permissionsOf('ops').may('admin', undefined)).toBe(false);
  });

  it('are revoked on open connections when a token is replaced', async () => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'auth.json');
    const write = (token: string) =>
      writeFileSync(path, JSON.stringify({ tokens: { a: hash(token) }, rules: [{ who: ['a', '*'], admin: true }] }));
    write('old');
    const control = new AccessControl(path);
    const client = new ClientPermissions({ access: control, credentials: { token: 'old' }, denied: () => undefined });
    const message = { kind: 'replace', id: 1, nodeId: 'b' } as const;
    expect(client.refusalOf(message)).toBeUndefined();

    write('new');
    await control.reload({ logger: silentLogger });
    expect(client.refusalOf(message)).toContain('may not change');
  });

  it('are reloaded from their file, where a mistake changes nothing and is reported with its location', async () => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'auth.json');
    const errors: unknown[] = [];
    const logger = { ...silentLogger, error: (fields: object) => errors.push(Reflect.get(fields, 'reason')) };
    const may = (control: AccessControl) => control.permissionsOf('a').may('acquire', 'y');

    writeFileSync(path, '\ufeff{ // rules\r\n "rules": [{ "who": "a", "acquire": ["x"] },] }');
    const control = new AccessControl(path);
    expect(may(control)).toBe(false);

    writeFileSync(path, '{ "rules": [\n  { "who": "a", "acquire": ["x", "y*"] }] }');
    await control.reload({ logger });
    await control.reload({ logger });
    expect(may(control)).toBe(false);
    expect(errors).toEqual([`${path}: line 2, column 34: expected * after a separator, as in "y/*", got "y*"`]);

    writeFileSync(path, '{ "rules": [{ "who": "a", "acquire": ["x", "y"] }] }');
    await control.reload({ logger });
    expect(may(control)).toBe(true);
  });
});
