import * as fc from 'fast-check';
import type { Action, Extras, Request, Role } from './steps.ts';
import type { Theme } from './themes.ts';

export const weighted = <T>(...choices: readonly (readonly [number, fc.Arbitrary<T>])[]): fc.Arbitrary<T> =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));

export const oneOf = <const T>(...values: readonly T[]): fc.Arbitrary<T> => fc.constantFrom(...values);

const role = oneOf<Role>(0, 0, 0, 0, 0, 1, 1, 2);
const rival = oneOf<Role>(0, 1, 1, 2, 2, 2);
const pick = oneOf(0, 0, 0, 1, 1, 2);
const timeout = oneOf(0, 1, 3, 40, 600);

/** `failure-steps.ts` adds the other extras. */
type DrawnExtra = Exclude<keyof Extras, 'fails' | 'hangs' | 'shareErrors'>;

const extraValues: { readonly [Name in DrawnExtra]: fc.Arbitrary<Extras[Name]> } = {
  owner: oneOf('ann', 'ann', 'ann', 'ann', 'ann', 'ann', 'ann', 'ann', 'bob', 'shared'),
  isScoped: oneOf(true),
  reentrant: oneOf(true),
  localHandOff: oneOf(true),
  maxHold: oneOf(1_000, 1_000, 1_800),
  lockDelay: oneOf(300, 700),
  transfer: oneOf('transferable', 'sticky', 'sticky'),
  timeout,
  endsWithHold: oneOf(true),
  watches: oneOf(true),
  isBrief: oneOf(true),
  onLost: oneOf('request again', 'request again', 'request again', 'release', 'close'),
};

/** The share of requests with an extra of the theme, in percent. Requests that differ in their terms matter too. */
const percentInTheme: Partial<Record<string, number>> = {
  owner: 95,
  reentrant: 90,
  localHandOff: 90,
  transfer: 45,
  isBrief: 25,
  timeout: 35,
  onLost: 50,
};

export function requests({ ways, targets, extras }: Theme): fc.Arbitrary<Request> {
  const optional = Object.entries(extraValues).map(([name, values]) => {
    const percent = extras.some((each) => each === name) ? (percentInTheme[name] ?? 60) : 6;
    return weighted<Extras>([percent, values.map((value) => ({ [name]: value }))], [100 - percent, fc.constant({})]);
  });
  const required = fc.record({ kind: oneOf('request'), role, way: oneOf(...ways), target: oneOf(...targets) });
  return fc.tuple(required, ...optional).map(([request, ...others]) => Object.assign({ ...request }, ...others));
}

export function actionsOf(kind: Theme['actions'][number], { targets }: Theme): fc.Arbitrary<Action> {
  switch (kind) {
    case 'upgrade':
    case 'attach':
      return weighted<Action>(
        [kind === 'attach' ? 1 : 3, fc.record({ kind: oneOf(kind), role, pick })],
        [1, fc.record({ kind: oneOf(kind), role, pick, timeout: oneOf(0, 1, 1, 1, 3, 600) })],
      );
    case 'force release':
    case 'steal':
    case 'request revoke':
      return fc.record({ kind: oneOf(kind), role: rival, target: oneOf(...targets) });
    case 'close session':
      return fc.record({ kind: oneOf(kind), role: oneOf<Role>(1, 2), of: oneOf<Role>(0) });
    case 'close':
      return fc.record({ kind: oneOf(kind), role, gracePeriod: oneOf(0, 300, 6_000, 6_000) });
    case 'extend':
      return fc.record({ kind: oneOf(kind), role, pick, ms: oneOf(1_000, 1_800, 3_000) });
    case 'lease':
      return fc.record({
        kind: oneOf(kind),
        role,
        call: oneOf('tryAcquire', 'tryAcquire', 'extend', 'extend', 'release'),
        id: oneOf('ann', 'ann', 'ann', 'bob'),
        ttl: oneOf(100, 1_000, 3_000),
        timeout: oneOf(0, 0, 0, 1, 600),
      });
    default:
      return fc.record({ kind: oneOf(kind), role, pick });
  }
}
