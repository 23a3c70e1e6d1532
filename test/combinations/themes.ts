import * as fc from 'fast-check';
import type { Action, Extras, Request, Target, Way } from './steps.ts';

/** The kinds of episodes; see episodes.ts. */
export type Episode =
  | 'calls'
  | 'race'
  | 'reconnection'
  | 'deadline'
  | 'clock jump'
  | 'lost report'
  | 'late answer'
  | 'blocked loop'
  | 'outage'
  | 'crash'
  | 'lagging follower'
  | 'closing'
  | 'finishing';

/** The features that a scenario combines. With all features at once, no two calls would meet on one hold. */
export interface Theme {
  readonly targets: readonly Target[];
  readonly ways: readonly Way[];
  /** About half of the requests have each of these. Other extras are rare. */
  readonly extras: readonly (keyof Extras)[];
  /** What processes do besides requesting, releasing and aborting. */
  readonly actions: readonly Exclude<Action['kind'], 'request'>[];
  /** The first steps, which set the scene. Requests are random in all else. */
  readonly opening: readonly (Partial<Omit<Request, 'kind'>> | Action)[];
  /** These make up half of the episodes. */
  readonly favours: readonly Episode[];
}

const exclusive = {
  targets: ['x', 'x', 'x', 'x', 'x', 'y'],
  ways: ['acquire', 'acquire', 'acquire', 'acquire', 'use', 'use', 'try'],
  actions: [],
  opening: [{ role: 0, target: 'x' }],
} as const;

const readerWriter = {
  ...exclusive,
  targets: ['upgradeable', 'upgradeable', 'upgradeable', 'read', 'read', 'write'],
  extras: [],
  actions: ['upgrade', 'upgrade', 'upgrade', 'try upgrade', 'downgrade'],
  opening: [{ role: 0, target: 'upgradeable' }],
} as const;

const twoEntries = [...exclusive.opening, ...exclusive.opening];

const themes: readonly Theme[] = [
  { ...exclusive, extras: ['owner', 'reentrant', 'maxHold', 'endsWithHold'], favours: ['deadline', 'clock jump'] },
  { ...exclusive, extras: ['owner', 'reentrant', 'maxHold', 'lockDelay'], favours: ['race', 'deadline', 'closing'] },
  {
    ...exclusive,
    extras: ['owner', 'reentrant'],
    actions: ['force release', 'force release', 'steal'],
    opening: twoEntries,
    favours: ['reconnection', 'reconnection', 'lagging follower'],
  },
  {
    ...exclusive,
    extras: ['owner', 'reentrant', 'transfer', 'maxHold'],
    actions: ['attach', 'attach', 'abort'],
    opening: [{ target: 'x', transfer: 'transferable' }],
    favours: ['race', 'reconnection'],
  },
  { ...exclusive, extras: ['owner', 'maxHold', 'lockDelay', 'onLost'], favours: ['outage', 'blocked loop'] },
  {
    ...exclusive,
    extras: ['transfer', 'lockDelay'],
    actions: ['attach'],
    favours: ['outage'],
    opening: [
      { role: 1, target: 'x', way: 'acquire' },
      { role: 0, target: 'y' },
      { role: 0, target: 'x', way: 'acquire', transfer: 'sticky' },
    ],
  },
  { ...exclusive, extras: ['localHandOff'], actions: ['release'], opening: twoEntries, favours: ['race', 'closing'] },
  { ...readerWriter, favours: ['race', 'late answer', 'late answer'] },
  { ...readerWriter, extras: ['maxHold', 'lockDelay'], favours: ['lost report', 'deadline'] },
  {
    ...readerWriter,
    actions: ['upgrade', 'downgrade', 'force release'],
    favours: ['race'],
    opening: [{ role: 1, target: 'read' }, ...readerWriter.opening, { kind: 'upgrade', role: 0, pick: 0 }],
  },
  { ...readerWriter, ways: ['acquire', 'web lock'], actions: ['force release', 'steal'], favours: ['blocked loop'] },
  {
    ...exclusive,
    ways: ['lead', 'lead', 'campaign', 'acquire'],
    extras: ['owner'],
    actions: ['close session'],
    opening: [{ target: 'x' }, { role: 0, target: 'x', way: 'lead' }],
    favours: ['outage', 'closing'],
  },
  {
    ...exclusive,
    targets: ['x', 'y'],
    ways: ['tick', 'tick', 'tick', 'acquire'],
    extras: ['timeout'],
    opening: twoEntries,
    favours: ['outage', 'outage', 'closing'],
  },
  {
    ...exclusive,
    targets: ['x', 'x', 'y'],
    ways: ['flight', 'flight', 'flight', 'flight', 'acquire'],
    extras: ['timeout', 'isBrief'],
    actions: ['force release'],
    opening: twoEntries,
    favours: ['race', 'outage', 'crash', 'crash'],
  },
  {
    ...exclusive,
    ways: ['partitions', 'partitions', 'acquire'],
    extras: [],
    actions: ['abort'],
    opening: [
      { role: 0, way: 'partitions' },
      { role: 1, way: 'partitions' },
    ],
    favours: ['race', 'outage', 'crash', 'crash', 'closing'],
  },
  {
    ...exclusive,
    extras: ['owner', 'reentrant', 'maxHold'],
    actions: ['extend', 'extend', 'extend'],
    opening: [
      { role: 0, target: 'x', maxHold: 1_800 },
      { kind: 'extend', role: 0, pick: 0, ms: 3_000 },
    ],
    favours: ['race', 'deadline'],
  },
  { ...readerWriter, extras: ['maxHold'], actions: ['upgrade', 'extend', 'extend'], favours: ['race', 'lost report'] },
  {
    ...exclusive,
    extras: ['isBrief', 'timeout'],
    actions: ['lease', 'lease', 'lease', 'lease', 'lease'],
    opening: [
      { kind: 'lease', role: 0, call: 'tryAcquire', id: 'ann', ttl: 1_000, timeout: 0 },
      { kind: 'lease', role: 1, call: 'extend', id: 'ann', ttl: 3_000, timeout: 0 },
    ],
    favours: ['calls', 'race', 'crash'],
  },
  { ...exclusive, ways: ['mutex', 'mutex', 'use'], extras: [], favours: ['clock jump', 'blocked loop'] },
  {
    ...exclusive,
    targets: ['x and rw', 'x and rw', 'x', 'write', 'one permit', 'two permits'],
    extras: ['owner'],
    actions: ['upgrade'],
    opening: [{ role: 0, target: 'x and rw' }],
    favours: ['race'],
  },
];

const extras = ['owner', 'isScoped', 'maxHold', 'lockDelay', 'transfer', 'timeout', 'endsWithHold'] as const;
const actions = ['force release', 'steal', 'request revoke', 'close session'] as const;

/** One of the themes, with a few further features. */
export const mixedThemes: fc.Arbitrary<Theme> = fc
  .tuple(
    fc.constantFrom(...themes),
    fc.subarray<keyof Extras>([...extras, 'watches', 'isBrief', 'onLost'], { maxLength: 3 }),
    fc.subarray([...actions, 'extend' as const, 'lease' as const], { maxLength: 1 }),
  )
  .map(([theme, moreExtras, moreActions]) => ({
    ...theme,
    extras: [...theme.extras, ...moreExtras],
    actions: [...theme.actions, ...moreActions],
  }));
