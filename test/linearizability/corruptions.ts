import {
  acquired,
  acquireRefused,
  type Event,
  holdersRead,
  releasedLock,
  releaseRefused,
  validated,
} from './events.ts';
import type { GeneratedHistory, KnownHold } from './generated-histories.ts';

/** Makes a valid history invalid. Returns undefined if the history has no suitable event. */
export type Corruption = (generated: GeneratedHistory) => readonly Event[] | undefined;

const later = 1_000_000_000;

/** Each makes a history that no correct lock can have. */
export const corruptions: Readonly<Record<string, Corruption>> = {
  'a read shows a holder that never acquired': ({ events, end }) => [
    ...events,
    holdersRead([end, end + 1], ['Z', later]),
  ],
  'a request is refused before any other acquire': ({ events }) => [...events, acquireRefused('Z', [3, 4])],
  'one token is granted to two clients': ({ events, knownHolds, end, kind }) => {
    const [first] = knownHolds.filter(({ heardAt }) => heardAt !== undefined);
    return first === undefined ? undefined : [...events, acquired('Z', [end, end + 1], first.token, requestOf(kind))];
  },
  'a token is lower than an earlier one': ({ events, knownHolds, end, kind }) => {
    const [first] = knownHolds.filter(({ heardAt }) => heardAt !== undefined);
    return first === undefined
      ? undefined
      : [...events, acquired('Z', [end, end + 1], first.token - 1, requestOf(kind))];
  },
  'the lock is granted while another client holds it': (generated) => {
    const hold = unreleasedHold(generated);
    if (hold?.heardAt === undefined) return undefined;
    return [
      ...generated.events,
      acquired('Z', [hold.heardAt + 0.1, hold.heardAt + 0.2], later, requestOf(generated.kind)),
    ];
  },
  'a release is refused during the hold': (generated) => {
    const hold = unreleasedHold(generated);
    if (hold?.heardAt === undefined) return undefined;
    return [...generated.events, releaseRefused(hold.client, [hold.heardAt + 0.1, hold.heardAt + 0.2], hold.token)];
  },
  'a read misses a hold': (generated) => {
    const hold = unreleasedHold(generated);
    if (hold?.heardAt === undefined) return undefined;
    return [...generated.events, holdersRead([hold.heardAt + 0.1, hold.heardAt + 0.2])];
  },
  'another client releases the hold': (generated) => {
    const hold = generated.knownHolds.find(({ heardAt }) => heardAt !== undefined);
    return hold === undefined
      ? undefined
      : [...generated.events, releasedLock('Z', [generated.end, generated.end + 1], hold.token)];
  },
  'a released hold is read again': ({ events, knownHolds, end }) => {
    const hold = released(knownHolds);
    return hold === undefined ? undefined : [...events, holdersRead([end, end + 1], [hold.client, hold.token])];
  },
  'a released hold is still valid': ({ events, knownHolds, end }) => {
    const hold = released(knownHolds);
    return hold === undefined ? undefined : [...events, validated(hold.client, [end, end + 1], [hold.token, true])];
  },
  'a hold is released twice': ({ events, knownHolds, end }) => {
    const hold = released(knownHolds);
    return hold === undefined ? undefined : [...events, releasedLock(hold.client, [end, end + 1], hold.token)];
  },
};

/** A hold that certainly existed for some time after its grant was received. */
const unreleasedHold = ({ knownHolds }: GeneratedHistory): KnownHold | undefined =>
  knownHolds.find(({ heardAt, mayEndAt }) => heardAt !== undefined && mayEndAt > heardAt + 1);

const released = (holds: readonly KnownHold[]): KnownHold | undefined =>
  holds.find(({ releasedAt, heardAt }) => releasedAt !== undefined && heardAt !== undefined);

/** A request that is incompatible with all holds. */
const requestOf = (kind: GeneratedHistory['kind']) => (kind === 'semaphore' ? { permits: 3 } : {});
